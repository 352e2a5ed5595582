using System.Text.Json;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Jobs;

/// <summary>Restarts and checks from the server's word to the server's word.</summary>
public sealed class OtherKindsTests : IAsyncLifetime
{
    private readonly LabHost host = new();
    private ControlPlane server = null!;

    public async ValueTask InitializeAsync()
    {
        server = await ControlPlane.Start();
        host.WriteFacts();
        RunningAgent.Register(host, server);
    }

    public async ValueTask DisposeAsync()
    {
        await server.DisposeAsync();
        host.Dispose();
    }

    [Fact]
    public async Task A_host_reboot_is_begun_by_one_agent_and_reported_by_the_next()
    {
        host.Command("systemctl", "echo \"$*\" >> $root/systemctl.calls");
        var job = new RebootHost(Id(1), 600);
        await using (var first = RunningAgent.On(host))
        {
            await server.NextInventory();
            await server.Send(job);
            await Eventually.Until(() => host.Calls("systemctl") is 1, "systemctl");
            Assert.Equal(0, await first.Stop());
        }

        host.Write("proc/sys/kernel/random/boot_id", "5f0cbd1e-9d07-4f6c-8b6d-222222222222\n");
        await using var second = RunningAgent.On(host);
        var report = await server.NextEnd("the reboot's report");
        Assert.Equal((job.Id, JobOutcome.Succeeded, "came back with kernel 6.17.4-1-pve"), (report.Id, report.Outcome, report.Detail));

        // Until the agent has the acknowledgement, its report is the answer to a second coming too.
        var acknowledged = Path.Combine(host.Directory, "var/lib/nannyagent/jobs", job.Id.Value, "reported");
        await Eventually.Until(() => File.Exists(acknowledged), "the agent to note the acknowledgement");
        await server.Send(job); // as after an acknowledgement that got lost
        Assert.Equal(JobOutcome.AlreadyReported, (await server.NextEnd("the answer to its second coming")).Outcome);
        Assert.Equal(1, host.Calls("systemctl"));
    }

    [Fact]
    public async Task The_checks_arrive_as_the_reports_output()
    {
        await using var agent = RunningAgent.On(host);
        await server.NextInventory();
        await server.Send(new Diagnose(Id(1), 600, new Vmid(100)));
        var report = await server.NextEnd("the checks");
        Assert.Equal(JobOutcome.Succeeded, report.Outcome);
        var check = Assert.Single(JsonSerializer.Deserialize(report.StandardOutput, ProtocolJson.Default.Diagnosis)!.Checks);
        Assert.Equal(("node", CheckResult.Problem, "guest 100 is not on this host"), (check.Name, check.Result, check.Message));
    }

    [Fact]
    public async Task An_upgrade_check_reports_what_pve8to9_printed_or_why_it_did_not_end()
    {
        await using var agent = RunningAgent.On(host);
        await server.NextInventory();
        var missing = await Check(1, 600);
        Assert.Equal(JobOutcome.Failed, missing.Outcome);
        Assert.Equal("pve8to9 is not installed. Update this host to Proxmox VE 8.4 first.", missing.Detail);

        host.Command("pve8to9", "echo \"FAIL: $*\"");
        var ended = await Check(2, 600);
        Assert.Equal((JobOutcome.Succeeded, "FAIL: --full\n"), (ended.Outcome, ended.StandardOutput));

        host.Command("pve8to9", "echo 'PASS: one'; echo died >&2; exit 255");
        var died = await Check(3, 600);
        Assert.Equal((JobOutcome.Failed, "pve8to9 --full: exit code 255: “died”"), (died.Outcome, died.Detail));
        Assert.Equal("PASS: one\n", died.StandardOutput);

        host.Command("pve8to9", "exec tail -f /dev/null");
        Assert.Equal(JobOutcome.Failed, (await Check(4, 1)).Outcome);

        async Task<JobReport> Check(int number, int seconds)
        {
            await server.Send(new Diagnose(Id(number), seconds, Vmid: null) { UpgradeCheck = true });
            return await server.NextEnd("the upgrade check");
        }
    }

    [Fact]
    public async Task A_guests_reboot_that_may_not_be_is_refused_with_the_reason()
    {
        host.Container(100, "lock: backup\n");
        await using var agent = RunningAgent.On(host);
        await server.NextInventory();
        await server.Send(new RebootGuest(Id(1), 600, new Vmid(100)));
        var report = await server.NextEnd("the refusal");
        Assert.Equal((JobOutcome.Failed, JobCode.Locked), (report.Outcome, report.Code));
        Assert.StartsWith("container is locked (backup)", report.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Maintenance_mode_is_asked_for_and_a_migration_out_of_no_cluster_refused()
    {
        host.Container(100);
        host.Command("ha-manager", "echo \"$*\" >> $root/ha-manager.calls");
        await using var agent = RunningAgent.On(host);
        await server.NextInventory();
        await server.Send(new SetMaintenance(Id(1), 600, NodeName.Parse("pve1"), On: true));
        Assert.Equal(JobOutcome.Succeeded, (await server.NextEnd("the answer of HA")).Outcome);
        Assert.Equal("crm-command node-maintenance enable pve1\n", host.Read("ha-manager.calls"));

        await server.Send(new MigrateGuest(Id(2), 600, new Vmid(100), NodeName.Parse("pve2")));
        var report = await server.NextEnd("the refusal");
        Assert.Equal((JobOutcome.Failed, "the cluster has no host pve2"), (report.Outcome, report.Detail));
    }

    private static JobId Id(int number) => JobId.Parse(string.Create(System.Globalization.CultureInfo.InvariantCulture, $"01JDMT2Q4N{number:D16}"));
}
