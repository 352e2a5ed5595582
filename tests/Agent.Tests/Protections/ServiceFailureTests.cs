using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>From a script's document to what becomes of the guest, its snapshot and the packages.</summary>
public sealed class ServiceFailureTests
{
    private const string Installed = """ "packages":[{"name":"libtls"}],"removed":[],"failed":[] """;
    private const string Nothing = """ "packages":[],"removed":[],"failed":[] """;
    private const string Restarted = """ ,"services_restarted":["web"] """;
    private const string Failed = """ ,"services_failed":["web"],"error":{"message":"db is another.\nweb says: bad line 3."} """;
    private const string BothFailed = """ ,"services_failed":["db","web"] """;
    private const string Doubted = """ ,"services_in_doubt":["web"] """;
    private const string Broken = """ ,"services_broken_by_update":["web"] """;

    private static readonly PatchGuest Job = RunningAgent.Job(new("apt-update.sh", new('a', 64)));
    private static readonly ProbeResult Down = new("unit web.service", "failed: exit-code");
    private static readonly Evidence Saved = new()
    {
        Snapshot = new("nanny_01", DateTimeOffset.UnixEpoch),
        Before = [new("guest"), new("unit web.service"), new("unit db.service")],
    };

    [Theory]
    [InlineData(Installed + Failed, false, "Keep", false, JobCode.ServiceFailed)] // its check failed before, too: it still runs
    [InlineData(Installed + Failed, true, "Keep", false, JobCode.ServiceFailed)]
    [InlineData(Installed + Failed + Broken, false, "RollBack", true, JobCode.ServiceFailed)]
    [InlineData(Installed + Failed + Broken, true, "RollBack", true, JobCode.ServiceFailed)]
    [InlineData(Installed + BothFailed + Broken, true, "Keep", true, JobCode.ServiceFailed)] // a rollback would stop db for good
    [InlineData(Installed + Restarted, true, "RollBack", true, JobCode.ProbeFailed)]
    [InlineData(Installed + Restarted, false, "Prune", false, null)]
    [InlineData(Installed + Restarted + Doubted, true, "Keep", false, JobCode.ServiceFailed)]
    [InlineData(Installed + Restarted + Doubted, false, "Prune", false, null)]
    [InlineData(Nothing + Failed + Broken, true, "Keep", false, JobCode.ServiceFailed)]
    [InlineData(Nothing + Restarted, true, "Keep", false, JobCode.UnhealthyAfterReboot)]
    [InlineData(Nothing + Restarted, false, "Prune", false, null)]
    public void Only_what_the_update_broke_is_rolled_back_and_held(string members, bool isDown, string sequel, bool isHeld, string? code)
    {
        var (evidence, decided) = Judge(members, isDown);

        Assert.Equal((sequel, isHeld, code), ($"{decided}", evidence.BlamesUpdate(), evidence.DescribeFailure()?.Code));
        Assert.True(evidence.IsSound());
    }

    [Fact]
    public void A_port_that_is_gone_belongs_to_its_service_in_doubt()
    {
        var port = new ProbeResult("tcp port 80") { Owner = Down.Name };
        var probed = Saved with { Before = [.. Saved.Before!, port], Failed = [new(port.Name, "gone")] };

        var evidence = UpdateVerdict.WithDocument(probed, PatchEffect.Changed, $"{{{Installed}{Doubted}}}", [], new(new(), "admin"));

        Assert.Equal(PostUpdateAction.Keep, UpdateVerdict.Decide(evidence, PatchEffect.Changed, JobOutcome.Succeeded, keepsEarlier: false));
    }

    [Fact]
    public void The_message_has_the_words_of_the_service()
    {
        var verdict = Judge(Installed + Failed, isDown: false).Evidence.DescribeFailure();

        Assert.StartsWith("web says: bad line 3. Not rolled back", verdict?.Message);
    }

    [Fact]
    public void A_service_that_does_not_start_after_the_rollback_either_clears_the_update()
    {
        var evidence = Judge(Installed + Failed + Broken, isDown: true).Evidence;

        Assert.False(evidence.After(new() { RolledBack = true, StillFailing = [Down] }).BlamesUpdate());
        Assert.True(evidence.After(new() { RolledBack = true, StillFailing = [] }).BlamesUpdate());
        Assert.Equal(["web"], evidence.After(new() { RolledBack = true, StillFailing = [Down] }).ListServicesDownAfterRollback());
        Assert.Empty(evidence.After(new() { RolledBack = true, StillFailing = [] }).ListServicesDownAfterRollback());
    }

    [Fact]
    public void A_service_that_was_only_slow_or_is_ignored_does_not_count()
    {
        var failure = new ServiceFailure("web", "It is still activating.", IsBrokenByUpdate: false);

        Assert.True(ServiceFailures.Counts(failure, Saved, [], new()));
        Assert.False(ServiceFailures.Counts(failure, Saved, [Down.ToCheck().Id], new()));
        Assert.False(ServiceFailures.Counts(failure, Saved, [], new() { Ignore = [Down.Name] }));
    }

    [Fact]
    public void A_service_that_only_the_isolation_has_restarted_still_counts()
    {
        const string Document = $$"""{ {{Installed}}{{Failed}}{{Broken}}, "services_to_restart":["web"] }""";

        var evidence = UpdateVerdict.WithDocument(Saved, PatchEffect.Changed, Document, [Down.ToCheck().Id], new(new(), "admin"));

        var decided = UpdateVerdict.Decide(evidence, PatchEffect.Changed, JobOutcome.Failed, keepsEarlier: false);
        Assert.Equal(PostUpdateAction.RollBack, decided);
    }

    [Fact]
    public void A_restart_alone_that_is_cut_off_has_broken_no_package()
    {
        var report = new JobReport(Job.Id, JobOutcome.Interrupted, null) { StartedAt = DateTimeOffset.UnixEpoch };

        Assert.Equal(PatchEffect.Restarted, PatchResult.Of(Job with { RestartServices = new([]) { Alone = true } }, report));
    }

    [Theory]
    [InlineData(true, JobCode.Killed, "", "Broken")]
    [InlineData(true, JobCode.Timeout, """{"mode":"apply","packages":[""", "Broken")]
    [InlineData(true, JobCode.ScriptFailed, """{"error":{"code":"engine-down"}}""", "Tried")]
    [InlineData(true, JobCode.ScriptRefused, "", "Tried")]
    [InlineData(false, JobCode.Killed, "", "Tried")] // a probe finds packages that are half installed
    public void An_applications_script_that_ends_without_a_document_has_broken_it(bool hasStages, string code, string output, string effect)
    {
        var report = new JobReport(Job.Id, JobOutcome.Failed, null) { StartedAt = DateTimeOffset.UnixEpoch, StandardOutput = output };

        Assert.Equal(effect, $"{PatchResult.Of(Job with { HasStages = hasStages }, report with { Code = code })}");
    }

    [Theory]
    [InlineData("""{"effect":"nothing","error":{"code":"stopped"}}""", "Prune")]
    [InlineData("""{"error":{"code":"stopped"}}""", "Leave")]
    public void A_cancelled_update_loses_its_snapshot_only_if_its_script_has_changed_nothing(string output, string sequel)
    {
        var report = new JobReport(Job.Id, JobOutcome.Cancelled, null) { StartedAt = DateTimeOffset.UnixEpoch, StandardOutput = output };

        Assert.Equal(sequel, $"{UpdateVerdict.Decide(Saved, PatchResult.Of(Job, report), report.Outcome, keepsEarlier: false)}");
    }

    [Theory]
    [InlineData("", "Broken")]
    [InlineData("""{"effect":"changed","error":{"code":"stopped"}}""", "Changed")]
    public void An_applications_script_that_a_cancel_has_killed_has_broken_it(string output, string effect)
    {
        var report = new JobReport(Job.Id, JobOutcome.Cancelled, null) { StartedAt = DateTimeOffset.UnixEpoch, StandardOutput = output };

        Assert.Equal(effect, $"{PatchResult.Of(Job with { HasStages = true }, report)}");
    }

    private static (Evidence Evidence, PostUpdateAction Sequel) Judge(string members, bool isDown)
    {
        var failures = ServiceFailures.Read($"{{{members}}}");
        var outcome = failures is [] ? JobOutcome.Succeeded : JobOutcome.Failed;
        var report = new JobReport(Job.Id, outcome, null) { StartedAt = DateTimeOffset.UnixEpoch, StandardOutput = $"{{{members}}}" };
        var effect = PatchResult.Of(Job, report);
        var probed = UpdateVerdict.Probed(Saved, effect, new(isDown ? [Down.ToCheck()] : [], null), null, null);
        var evidence = UpdateVerdict.WithDocument(probed, effect, report.StandardOutput, [], new(new(), "admin"));
        return (evidence, UpdateVerdict.Decide(evidence, effect, outcome, keepsEarlier: false));
    }
}
