using NannyOrleans.Agent.Tests.Protections;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Repairs;

/// <summary>Dovecot is told to stop during an update.</summary>
public sealed class StoppedServiceTests
{
    private const string Secret = "login failed with password hunter2";

    [Fact]
    public async Task A_service_that_its_owner_has_stopped_is_reported_and_nothing_is_started_undone_or_held()
    {
        var (report, effects) = await Install("libother");

        Assert.Equal((JobCode.ProbeFailed, "snapshot, install", false), (report.Code, effects, report.Evidence!.BlamesUpdate()));
        Assert.Contains("something other than the update has stopped dovecot.service", report.Detail);
        Assert.Matches($"(?s)Unpacking.*{Secret}", report.StandardError);
        Assert.DoesNotContain(Secret, $"{report.Detail}{report.Warning}");
    }

    [Fact]
    public async Task The_repair_of_another_service_waits_while_the_owners_stop_lasts()
    {
        var (report, effects) = await Install("libother", hasFailedNeighbour: true);

        Assert.Equal(("snapshot, install", true), (effects, report.Evidence!.Repair!.IsPostponed));
    }

    [Fact]
    public async Task A_service_that_its_own_package_has_stopped_is_started_and_the_update_stays()
    {
        var (report, effects) = await Install("dovecot-core:amd64");

        Assert.Equal((JobOutcome.Succeeded, "snapshot, install, repair dovecot"), (report.Outcome, effects));
    }

    [Theory]
    [InlineData("1", "", true)]
    [InlineData("$now", "", false)]
    [InlineData("1", "written\t/opt/mail/data\n", false)]
    public async Task After_a_failed_command_only_an_untouched_service_is_started_and_its_log_survives_a_rollback(
        string programChangedAt, string written, bool isStarted)
    {
        await using var host = await StartHost();
        host.Files.Write("written", written);
        var job = host.JobOf("application", $$"""
            echo stopped >$root/release; now=$(date +%s)
            printf '@%s\tunit dovecot.service\t%s\t%s\n' stopped $now $now program {{programChangedAt}} '' >$root/stops
            echo '{"effect":"changed","error":{"code":"update-failed","message":"The download failed."} }'; exit 100
            """);
        var report = await host.Run(job with
        {
            HasStages = false,
            AllowsCommands = true,
            Applications = [new("mail") { VersionCommand = "version", UpdateCommand = "update" }],
            Protection = job.Protection! with { Policy = job.Protection.Policy with { Revert = true } },
        });

        Assert.Equal((isStarted, !isStarted), (host.Trace.Contains("repair dovecot"), report.Evidence!.RolledBack));
        Assert.Contains(Secret, report.StandardError);
    }

    private static async Task<UpgradeHost> StartHost()
    {
        var host = await UpgradeHost.Start();
        host.Files.Write("download", "");
        host.Files.Write("logs", Secret);
        host.Files.Write("units-stopped", $"{UpgradeHost.Unit("dovecot", "inactive").TrimEnd()}\ttried wanted\n");
        host.Files.Write("on-repair", "echo 13 >$root/release");
        return host;
    }

    private static async Task<(JobReport Report, string Effects)> Install(string package, bool hasFailedNeighbour = false)
    {
        await using var host = await StartHost();
        if (hasFailedNeighbour)
        {
            host.Files.Write("units-12", host.Files.Read("units-12") + UpgradeHost.Unit("shop"));
            host.Files.Write("units-stopped", host.Files.Read("units-stopped") + UpgradeHost.Unit("shop", "failed", run: "new"));
        }

        var job = host.JobOf("apt", $$"""
            echo Unpacking >&2; echo stopped >$root/release; step ${NANNY_STAGE:-install}
            printf '@%s\tunit dovecot.service\t%s\n' stopped $(date +%s) package dovecot-core >$root/stops
            echo '{"packages":[{"name":"{{package}}","to":"2"}]}'
            """);
        var protection = job.Protection! with { Policy = job.Protection.Policy with { Revert = true } };

        var report = await host.Run(job with { Source = null, HasStages = false, SaveDays = 3, Protection = protection });

        return (report, host.Trace.Replace("probes, ", "").Replace(", probes", ""));
    }
}
