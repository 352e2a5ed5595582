using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Nodes;

public sealed class DownloadTurnsTests
{
    private static readonly PatchOrder Download = new(PatchMode.DryRun, [], "admin") { Download = true };
    private static readonly PatchOrder Install = new(PatchMode.Apply, [], "admin");
    private static readonly PatchOrder Check = new(PatchMode.DryRun, [], "admin");
    private static readonly PatchOrder Routine = Check with { IsScheduledCheck = true };

    private NodeState node = NodeMachine.Enrol(new(), new(Agent, "pve1", "lab"));

    [Fact]
    public void Two_downloads_run_at_a_time_and_take_no_place_of_an_installation()
    {
        Queue((1, Download, 101), (2, Download, 102), (3, Download, 103), (4, Download, null));
        Queue((5, Install, 105), (6, Install, 106), (7, Install, 107), (8, Install, 108));
        Assert.Equal(Ids(1, 2, 5, 6, 7, 8), Sent());
        Assert.Empty(Cancelled());

        End(1);
        Assert.Equal(Ids(2, 3, 5, 6, 7, 8), Sent());
    }

    [Fact]
    public void An_installation_passes_the_waiting_download_of_its_machine_and_ends_the_running_one()
    {
        Queue((1, Download, 101), (2, Download, 102), (3, Download, 103), (4, Install, 103), (5, Install, 101));
        Assert.Equal(Ids(1, 2, 4), Sent());
        Assert.Equal(Ids(1), Cancelled());

        End(1);
        Assert.Equal(Ids(2, 4, 5), Sent());
        End(4);
        Assert.Equal(Ids(2, 3, 5), Sent());
    }

    [Fact]
    public void The_update_of_a_host_ends_all_running_downloads_and_its_check_none_of_the_guests()
    {
        Queue((1, Download, 101), (2, Download, 102), (3, Download, 103), (4, Check, null));
        Assert.Equal(Ids(1, 2, 4), Sent());
        Assert.Empty(Cancelled());

        End(4);
        Queue((5, Install, null));
        Assert.Equal(Ids(1, 2), Cancelled());
        End(1);
        Assert.Equal(Ids(2), Sent());
        End(2);
        Assert.Equal(Ids(5), Sent());
    }

    [Fact]
    public void The_download_of_a_host_holds_up_no_guest_not_even_through_a_routine_check()
    {
        Queue((1, Download, null), (2, Install, 102), (3, Routine, null));
        Assert.Equal(Ids(1, 2), Sent());
        Assert.Empty(Cancelled());

        Queue((4, Install, 104));
        Assert.Equal(Ids(1), Cancelled());
    }

    [Fact]
    public void An_automatic_check_is_refused_only_for_the_machine_that_downloads()
    {
        Queue((1, Download with { IsScheduledCheck = true }, 101), (2, Download with { IsScheduledCheck = true }, null));
        var automatic = Check with { Origin = OperationOrigin.Automatic };
        Assert.Equal(WorkConflicts.Busy, NodeMachine.Enqueue(node, At(3, automatic, 101)).Refusal?.Code);
        Assert.Null(NodeMachine.Enqueue(node, At(3, automatic, 103)).Refusal);
    }

    [Fact]
    public void Downloads_leave_room_in_the_outbox()
    {
        node = node with { Outbox = [.. Enumerable.Range(1, DownloadTurns.OutboxLimit).Select(number => At(number, Download, 101))] };
        Assert.Equal("outbox-full", NodeMachine.Enqueue(node, At(9999, Download, 102)).Refusal?.Code);
        Assert.Null(NodeMachine.Enqueue(node, At(9999, Install, 102)).Refusal);
    }

    [Fact]
    public void A_download_is_a_gentle_check_that_is_kept_for_a_week_and_no_older_agent_gets_it()
    {
        var job = (PatchJob)At(1, Download with { Plan = new(Id(2), "fingerprint") }, 101).Job;
        Assert.True(job is { Mode: PatchMode.DryRun, Gentle: true, Plan: null });
        Assert.Equal(Noon.AddDays(7), job.KeepDownloadUntil);
        Assert.Equal(JobCode.UnsupportedJob, JobNeeds.Unmet(job, Pve1, Inventory())?.Code);
        Assert.Null(JobNeeds.Unmet(job, Pve1, Inventory() with { Capabilities = [Capability.Downloads] }));
    }

    [Theory]
    [InlineData(JobOutcome.Succeeded)]
    [InlineData(JobOutcome.Failed)]
    public void A_download_leaves_no_trace_in_the_ledger(JobOutcome outcome)
    {
        var document = Findings().Replace("\"family\"", "\"fetched\":true,\"download_bytes\":7,\"family\"", StringComparison.Ordinal);
        var report = new JobReport(Id(1), outcome, null) { StartedAt = Noon, StandardOutput = document };
        var ended = OperationMachine.Report(At(1, Download, 101).Operation, report, Noon);
        Assert.True(ended.Findings is { Fetched: true, DownloadBytes: 7 });

        var known = new GuestState().Updates;
        Assert.Same(known, UpdateLedger.Take(known, ended));
        Assert.Equal(RowChange.None, UpdateLedger.ChangeOf(ended));
        Assert.NotSame(known, UpdateLedger.Take(known, ended with { Download = false }));
    }

    [Theory]
    [InlineData(JobReport.Downloading, 4)]
    [InlineData("the lock backup", 5)]
    public void An_installation_that_downloads_keeps_its_place(string waitsFor, int sent)
    {
        Queue((1, Install, 101), (2, Install, 102), (3, Install, 103), (4, Install, 104), (5, Install, 105));
        node = NodeMachine.Assign(NodeMachine.Report(node, Agent, new(Id(1), JobOutcome.Accepted, waitsFor), Noon).Value!);
        Assert.Equal(sent, Sent().Length);
    }

    private static OutboxEntry At(int number, PatchOrder order, int? vmid)
    {
        Vmid? guest = vmid is { } own ? new Vmid(own) : null;
        return order.At(Id(number), Cluster, new(Pve1, guest, "web", PlatformFamily.Debian), Script, Noon);
    }

    private static string[] Ids(params int[] numbers) => [.. numbers.Select(number => Id(number).Value)];

    private void Queue(params (int Number, PatchOrder Order, int? Vmid)[] jobs)
    {
        foreach (var (number, order, vmid) in jobs)
        {
            node = NodeMachine.Assign(NodeMachine.Enqueue(node, At(number, order, vmid)).Value!);
        }
    }

    private void End(int number) => node = NodeMachine.Assign(NodeMachine.Close(node, Id(number)));

    private string[] Sent() =>
        [.. node.Outbox.Where(entry => entry.Agent is not null).Select(entry => entry.Job.Id.Value).Order(StringComparer.Ordinal)];

    private string[] Cancelled() => [.. NodeMachine.ToCancel(node).Select(entry => entry.Job.Id.Value)];
}
