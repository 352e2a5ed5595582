using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Tests.Protections;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Repairs;

/// <summary>The repair of a failure that was found after the update's task had ended.</summary>
public sealed class RevertJobTests
{
    private const string Script = """
        step $NANNY_STAGE
        echo '{"changes":[{"name":"tzdata","old":"1","new":"2","state":"updated","changed_data":0}]}'
        """;

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, JobCode.RevertFailed)]
    public async Task With_nothing_to_revert_a_service_is_restarted_and_no_script_runs(bool doesHelp, string? code)
    {
        await using var host = await UpgradeHost.Start();
        var job = await CreateJob(host, new(host.Job.Id) { OnlyRestarts = true });
        host.Files.Write("units-12", UpgradeHost.Unit("dovecot", "failed"));
        host.Files.Write("on-repair", doesHelp ? "cp $root/units-13 $root/units-12" : ":");

        Assert.Equal((code, "repair dovecot"), ((await host.Run(job)).Code, ListEffects(host)));
    }

    [Fact]
    public async Task A_service_that_its_owner_has_stopped_stays_stopped()
    {
        await using var host = await UpgradeHost.Start();
        var job = await CreateJob(host, new(host.Job.Id) { OnlyRestarts = true });
        host.Files.Write("units-12", UpgradeHost.Unit("dovecot", "inactive").Replace("exit-code", "success"));

        Assert.Equal((true, ""), ((await host.Run(job)).Evidence!.InDoubt, ListEffects(host)));
    }

    [Fact]
    public async Task An_older_update_that_the_service_does_not_use_causes_no_further_restart()
    {
        await using var host = await UpgradeHost.Start();
        var job = await CreateJob(host, new(host.Job.Id) { IsContinued = true, IsUncertain = true });
        host.Files.Write("units-12", UpgradeHost.Unit("dovecot", "failed"));

        Assert.Equal((false, "survey"), ((await host.Run(job)).Evidence!.InDoubt, ListEffects(host)));
    }

    [Theory]
    [InlineData("S", "repair dovecot")]
    [InlineData("D", "")] // it is waiting for the disk
    public async Task A_process_whose_port_stays_closed_is_only_restarted_if_it_is_idle(string state, string effects)
    {
        await using var host = await UpgradeHost.Start();
        var job = await CreateJob(host, new(host.Job.Id) { OnlyRestarts = true });
        host.Files.Write("units-12", UpgradeHost.Unit("dovecot", run: "new") + $"@work\t1\t1\t0\t{state}\tdovecot\n");
        host.Files.Write("on-probes", @"sed -i /^@clock/d $root/units-12; printf '@clock\t%s\n' $(wc -c <$root/trace) >>$root/units-12");
        host.Files.Write("on-repair", "cp $root/units-13 $root/units-12");

        await host.Run(job);

        Assert.Equal(effects, ListEffects(host));
    }

    [Fact]
    public async Task A_package_is_reverted_and_held_after_its_services_log_was_saved()
    {
        await using var host = await UpgradeHost.Start();
        var job = await CreateJob(host, new(host.Job.Id), """
            [ $NANNY_STAGE != revert ] || { step revert $NANNY_REVERT; echo 13 >$root/release; }
            [ $(cat $root/release) = 13 ] && state=reverted || state=updated
            echo '{"changes":[{"name":"dovecot","old":"1","new":"2","state":"'$state'","changed_data":0,"run_by":["dovecot.service"]}]}'
            """);
        host.Files.Write("units-12", UpgradeHost.Unit("dovecot", "failed", run: "new"));
        host.Files.Write("logs", "unknown setting ssl_cert");

        var report = await host.Run(job);

        Assert.Equal((JobCode.Reverted, "repair dovecot, revert dovecot"), (report.Code, ListEffects(host)));
        Assert.Equal(["dovecot"], report.Evidence!.Repair!.ListHeldVersions().Keys);
        Assert.Contains("unknown setting ssl_cert", report.StandardError);
        Assert.DoesNotContain("ssl_cert", report.Detail);
    }

    [Fact]
    public async Task Nothing_is_repaired_after_a_lost_database_even_if_a_service_is_stuck_at_its_start()
    {
        await using var host = await UpgradeHost.Start();
        var job = await CreateJob(host, new(host.Job.Id));
        var look = job.Protection!.Look! with { Probes = ["unit dovecot.service", "database /srv/app.db"] };
        host.Files.Write("units-12", UpgradeHost.Unit("dovecot", run: "new") + "@work\t1\t1\t0\tS\tdovecot\n");
        host.Files.Write("on-probes", @"sed -i /^@clock/d $root/units-12; printf '@clock\t%s\n' $(wc -c <$root/trace) >>$root/units-12");

        var report = await host.Run(job with { Protection = job.Protection with { Look = look } });

        Assert.DoesNotContain("repair", ListEffects(host));
        Assert.Contains("may have accepted new data", report.Detail);
    }

    private static async Task<PatchGuest> CreateJob(UpgradeHost host, RevertOrder order, string script = Script)
    {
        host.Storage.Clock.Hurried = true;
        var job = host.JobOf("apt", script);
        var checker = new HealthChecker(host.Files.Host, host.Storage.Guest, job.Protection!, host.Storage.Clock, default);
        var before = await checker.CheckBefore();
        var protection = job.Protection! with { Before = before, Look = new(["unit dovecot.service"], IsUnhealthy: false) };
        return job with { Source = null, HasStages = false, Protection = protection, Revert = order with { IsAutomatic = true } };
    }

    private static string ListEffects(UpgradeHost host) => string.Join(", ", host.Trace.Split(", ").Where(step => step is not "probes"));
}
