using System.Globalization;
using System.Text.Json;
using NannyOrleans.Agent.Hosts;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Tests.Inventories;

public sealed class InventoryReportsTests : IDisposable
{
    private static readonly InventoryAnswer Good = new(NeedsWhole: false);
    private readonly LabHost host = new();
    private readonly SettableClock clock = new();
    private readonly InventoryReports reports;

    public InventoryReportsTests()
    {
        host.WriteFacts();
        foreach (var vmid in (int[])[100, 101, 102])
        {
            host.Container(vmid, $"hostname: c{vmid}\n");
        }

        host.Runs(100);
        reports = new(new InventoryCollector(host.Host, NodeName.Parse("pve1"), new BoundedReads(Eventually.Limit), new([new("https://x")], null, TimeSpan.FromSeconds(77), TimeSpan.FromSeconds(30)), "0", clock));
    }

    public void Dispose() => host.Dispose();

    private async Task<Inventory> Said()
    {
        var report = await reports.Next(default);
        reports.Taken(Good);
        return report;
    }

    [Fact]
    public async Task The_first_report_is_whole_and_the_next_says_nothing_new()
    {
        var first = await Said();
        Assert.Equal((3, null, null), (first.Guests!.Count, first.Since, first.Gone));
        Assert.NotNull(first.Cluster!.GuestsByNode);
        Assert.Equal(64, first.Fingerprint!.Length);
        clock.Advance(TimeSpan.FromMinutes(5)); // the uptime's rounding is another
        var next = await Said();
        Assert.Equal((0, first.Fingerprint, first.Fingerprint, 0), (next.Guests!.Count, next.Since, next.Fingerprint, next.Gone!.Count));
        Assert.Null(next.Cluster!.GuestsByNode);
        Assert.Equal(("pve1", 2, 1), (next.Hostname, next.Host!.Cores, next.Storages!.Count)); // the rest is always there
    }

    [Fact]
    public async Task Old_code_is_said_when_it_comes_and_when_it_goes_and_not_in_between()
    {
        using var service = ReplaceableProgram.Start("web");
        host.Command("lxc-info", $"echo {service.Pid}");
        await Said();
        var commands = host.PveCalls() + host.Calls("lxc-attach");

        File.Delete(service.Library); // by hand: nobody tells the agent
        clock.Advance(TimeSpan.FromSeconds(77));
        var old = Assert.Single((await Said()).Guests!).OldCode!;
        Assert.Equal(("web", null), (Assert.Single(old.Others), old.Problem));
        Assert.NotNull(old.StartedAt);

        clock.Advance(TimeSpan.FromSeconds(77));
        host.Write("proc/stat", "cpu0 1 2 3 4\ncpu1 1 2 3 4\nbtime 1767600001\n"); // the kernel's figure wavers
        Assert.Empty((await Said()).Guests!);
        Assert.Equal(commands, host.PveCalls() + host.Calls("lxc-attach"));

        host.Runs();
        Assert.Null(Assert.Single((await Said()).Guests!).OldCode);
    }

    [Fact]
    public async Task A_VM_whose_QEMU_was_replaced_is_a_reason_for_a_restart_as_long_as_it_runs()
    {
        host.Vm(200, "name: db\n");
        using (var qemu = ReplaceableProgram.Start("kvm", "-id", "200"))
        {
            host.Write("var/run/qemu-server/200.pid", $"{qemu.Pid}\n");
            Assert.False((await Said()).Host!.RebootRequired);

            File.Delete(qemu.Program);
            var seen = (await Said()).Host!;
            Assert.Equal((true, "QEMU uses outdated libraries (VM 200)"), (seen.RebootRequired, seen.RebootReason));
            Assert.Equal(new([], []), seen.OldCode);
        }

        Assert.False((await Said()).Host!.RebootRequired);
    }

    [Fact]
    public async Task Only_guests_that_changed_are_said()
    {
        var first = await Said();
        host.Container(101, "hostname: renamed\n");
        host.Container(103, "hostname: new\n");
        var next = await Said();
        Assert.Equal([101, 103], next.Guests!.Select(guest => guest.Vmid.Value));
        Assert.Equal(first.Fingerprint, next.Since);
        Assert.NotEqual(first.Fingerprint, next.Fingerprint);

        File.Delete(host.Host.At("/etc/pve/nodes/pve1/lxc/103.conf"));
        host.Container(101, "hostname: c101\n");
        var back = await Said();
        Assert.Equal((next.Fingerprint, first.Fingerprint), (back.Since, back.Fingerprint)); // what the guests are is what they were
    }

    [Fact]
    public async Task Guests_that_went_are_said_with_where_they_are_now()
    {
        host.Write("etc/pve/nodes/pve2/lxc/x", string.Empty);
        await Said();
        File.Move(host.Host.At("/etc/pve/nodes/pve1/lxc/101.conf"), host.Host.At("/etc/pve/nodes/pve2/lxc/101.conf"));
        File.Delete(host.Host.At("/etc/pve/nodes/pve1/lxc/102.conf"));
        host.ListGuests();
        Assert.Equal([new(new(101), NodeName.Parse("pve2"), Deleted: false), new GuestGone(new(102), null, Deleted: true)], (await Said()).Gone!);
    }

    [Fact]
    public async Task Without_the_clusters_list_nobody_is_called_deleted()
    {
        await Said();
        File.Delete(host.Host.At("/etc/pve/nodes/pve1/lxc/102.conf"));
        File.Delete(host.Host.At("/etc/pve/.vmlist"));
        Assert.Equal([new GuestGone(new(102), null, Deleted: false)], (await Said()).Gone!);
    }

    [Fact]
    public async Task Guests_that_cannot_be_listed_are_nothing_to_build_on()
    {
        await Said();
        File.Move(host.Host.At("/etc/pve/.members"), host.Host.At("/members"));
        var blind = await Said();
        Assert.Equal((null, null, null, null), (blind.Guests, blind.Fingerprint, blind.Since, blind.Gone));
        File.Move(host.Host.At("/members"), host.Host.At("/etc/pve/.members"));
        Assert.Equal((3, null), await Said() is var whole ? (whole.Guests!.Count, whole.Since) : default);
    }

    [Fact]
    public async Task A_server_that_has_not_what_is_built_on_gets_all_at_once()
    {
        Assert.Null((await reports.Next(default)).Since);
        Assert.False(reports.Taken(new(NeedsWhole: true))); // it had all: asked again at once it would say the same
        await Said();
        Assert.NotNull((await reports.Next(default)).Since);
        Assert.True(reports.Taken(new(NeedsWhole: true)));
        Assert.Null((await Said()).Since);
    }

    [Fact]
    public async Task A_report_without_an_answer_is_not_built_on()
    {
        await Said();
        await reports.Next(default); // the call fails
        reports.BeginAnew();
        Assert.Null((await Said()).Since);
    }

    [Fact]
    public async Task A_server_that_answers_nothing_has_taken_it()
    {
        await reports.Next(default);
        Assert.False(reports.Taken(null));
        Assert.NotNull((await Said()).Since);
    }

    [Fact]
    public async Task What_taking_the_host_down_means_is_said_once_when_it_is_asked_for()
    {
        Assert.Equal((true, null), await Said() is var usual ? (usual.AnswersTakeDown, usual.TakeDown) : default);
        reports.Take(new(Vmid: null) { HostOnly = true, ForTakeDown = true });
        await reports.Next(default); // the call fails
        reports.BeginAnew();
        Assert.Equal([100], (await Said()).TakeDown!.Guests.Select(route => route.Vmid.Value));
        Assert.Null((await Said()).TakeDown);
    }

    [Theory]
    [InlineData("etc/pve/nodes/pve1/lxc/200.conf", "hostname: arrived\n")]
    [InlineData("etc/pve/.members", """{"nodename":"pve1","cluster":{"name":"c","quorate":1},"nodelist":{"pve1":{"online":1},"pve2":{"online":1}}}""")]
    public async Task A_guest_that_came_and_a_cluster_that_is_there_do_not_wait_for_the_next_report(string file, string text)
    {
        host.Write("etc/pve/corosync.conf", "nodelist {\n}\n");
        await Said();
        host.Write("etc/pve/nodes/pve1/lxc/100.conf", "hostname: renamed\n"); // may wait
        var (glances, looked) = (0, new TaskCompletionSource());
        var changed = reports.Changed(new HurriedClock { OnWait = () => { if (++glances is 4) { looked.SetResult(); } } }, default);
        await looked.Task.Within("some glances");
        Assert.False(changed.IsCompleted);
        host.Write(file, text);
        await changed.Within("the change to be noticed");
    }

    [Fact]
    public async Task A_report_that_is_too_long_is_sent_without_disks_and_networks()
    {
        var mounts = string.Concat(Enumerable.Range(0, 256).Select(i => string.Create(CultureInfo.InvariantCulture, $"mp{i}: local:{new string('v', 200)}{i},mp=/{new string('p', 200)},size=8G\n")));
        for (var vmid = 200; vmid < 240; vmid++)
        {
            host.Write($"etc/pve/nodes/pve1/lxc/{vmid}.conf", $"hostname: c\n{mounts}");
        }

        host.ListGuests();
        var report = await Said();
        Assert.Equal(43, report.Guests!.Count);
        Assert.DoesNotContain(report.Guests, guest => guest.Disks is not null || guest.Networks is not null);
        Assert.Contains("the inventory was too long to send: the guests' disks and networks are left out", report.Problems);
        Assert.InRange(JsonSerializer.SerializeToUtf8Bytes(report, ProtocolJson.Default.Inventory).Length, 1, 4 * 1024 * 1024 - 1);
        Assert.Empty((await Said()).Guests!);
    }

    [Fact]
    public async Task A_report_that_is_too_long_all_the_same_is_sent_without_guests()
    {
        var tags = string.Join(';', Enumerable.Range(0, 64).Select(i => string.Create(CultureInfo.InvariantCulture, $"{new string('t', 190)}{i}")));
        for (var vmid = 200; vmid < 600; vmid++)
        {
            host.Write($"etc/pve/nodes/pve1/lxc/{vmid}.conf", $"tags: {tags}\n");
        }

        host.ListGuests();
        var report = await Said();
        Assert.Equal((null, null), (report.Guests, report.Fingerprint));
        Assert.Contains("the inventory was too long to send: the guests are left out", report.Problems);
        Assert.Null((await Said()).Since);
    }
}
