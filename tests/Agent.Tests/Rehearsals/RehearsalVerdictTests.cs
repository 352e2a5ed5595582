using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Rehearsals;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Rehearsals;

public sealed class RehearsalVerdictTests
{
    private const string Installed = """{"packages":[{"name":"a"}]}""";

    [Theory]
    [InlineData("""{"packages":[{}],"fetched":true}""", null, null)]
    [InlineData("""{"packages":[]}""", true, null)] // nothing to try
    [InlineData("""{"packages":[],"removed":["a"]}""", null, JobCode.NoCopy)]
    [InlineData("""{"packages":[{}],"fetched":"true"}""", null, JobCode.NoCopy)]
    [InlineData("""{"packages":[{}],"fetched":true}""", false, null)]
    [InlineData("""{"packages":[{}]}""", true, JobCode.UpgradeBlocked)]
    [InlineData("""{"packages":[{}],"release":{"obstacles":[{"blocks":false},{"blocks":true}]}}""", false, JobCode.UpgradeBlocked)]
    [InlineData("""{"fetched":true}""", null, JobCode.ScriptFailed)]
    [InlineData("done", null, JobCode.ScriptFailed)]
    public void A_copy_is_made_only_of_a_whole_download(string document, bool? hostBlocks, string? code)
    {
        Obstacle[] obstacles = hostBlocks is { } blocks ? [new(blocks ? "nesting-missing" : "no-snapshot", "So.", "Do.", blocks)] : [];

        Assert.Equal(code, RehearsalPlan.Refusal(RehearsalPlan.Of(document), obstacles)?.Code);
    }

    [Fact]
    public void Only_the_lack_of_a_copy_is_refused_before_the_plan()
    {
        Obstacle noCopy = new(Obstacle.NoCopy, "So.", "Do.", Blocks: false);
        Obstacle nesting = new("nesting-missing", "No nesting.", "Set it.", Blocks: true);

        Assert.Equal(new(JobCode.NoCopy, "So. Do."), RehearsalPlan.RefusalOfHost([noCopy]));
        Assert.Equal(JobCode.UpgradeBlocked, RehearsalPlan.RefusalOfHost([noCopy, nesting])?.Code);
        Assert.Null(RehearsalPlan.RefusalOfHost([nesting]));
    }

    [Theory]
    [InlineData(JobOutcome.Succeeded, null, Installed, false, null)]
    [InlineData(JobOutcome.Succeeded, null, Installed, true, JobCode.RehearsalFailed)]
    [InlineData(JobOutcome.Succeeded, null, """{"packages":[]}""", false, JobCode.RehearsalFailed)]
    [InlineData(JobOutcome.Succeeded, null, "", false, JobCode.RehearsalFailed)]
    [InlineData(JobOutcome.Failed, JobCode.Timeout, "", false, JobCode.RehearsalFailed)]
    [InlineData(JobOutcome.Failed, JobCode.ContainerNotRunning, "", false, JobCode.NoCopy)]
    [InlineData(JobOutcome.Interrupted, null, Installed, false, JobCode.NoCopy)]
    public void It_passes_only_when_the_update_is_installed_and_nothing_is_worse(
        JobOutcome outcome, string? ofInstallation, string document, bool isUnhealthy, string? code)
    {
        var end = new JobEnd(outcome, null, null, DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch) { Code = ofInstallation };
        ProbeResult[] failed = isUnhealthy ? [new("unit dovecot.service", "failed")] : [];

        Assert.Equal(code, RehearsalVerdict.Failure(end, document, failed)?.Code);
    }

    [Fact]
    public void The_originals_address_is_never_asked_and_what_says_nothing_is_named()
    {
        var policy = new Protection { Probes = [new() { Port = 80 }], Ignore = ["unit fwupd.service"] };
        var order = new ProtectionOrder(policy, "admin") { Address = "192.0.2.7", FromOutside = true };
        var job = RunningAgent.Job(new("apt-update.sh", "")) with { Protection = order, CommandAfter = new("true") };
        ProbeResult[] original =
            [new("guest"), new("default route"), new("tcp port 80"), new("tcp port 5432"), new("unit fwupd.service")];
        ProbeResult[] before = [new("guest"), new("DNS", "no"), new("tcp port 80"), new("unit db.service", "failed")];

        Assert.True(RehearsalVerdict.OrderForCopy(order) is { Address: null, FromOutside: false });
        Assert.Equal(
            ["tcp port 5432", "command after the update", "connections to 192.0.2.7", "default route", "DNS", "unit db.service"],
            RehearsalVerdict.NotTried(job, original, before).Select(probe => probe.Name));
    }

    [Theory]
    [InlineData("unit db.service", null, "failed", true)]
    [InlineData("tcp port 5432", null, "absent", true)]
    [InlineData("unit db.service", null, null, false)]
    [InlineData("unit db.service", "failed", "failed", false)] // the update cannot make it worse in the original either
    [InlineData("unit ignored.service", null, "failed", false)]
    [InlineData("default route", null, "absent", false)]
    [InlineData("DNS", null, "not resolved", false)]
    [InlineData("unit networking.service", null, "failed", false)]
    [InlineData("unit systemd-networkd-wait-online.service", null, "failed", false)]
    public void What_works_only_in_the_original_makes_it_partial(string name, string? inOriginal, string? onCopy, bool isPartial)
    {
        var order = new ProtectionOrder(new() { Ignore = ["unit ignored.service"] }, "admin");
        var job = RunningAgent.Job(new("apt-update.sh", "")) with { Protection = order };
        ProbeResult[] original = [new(name, inOriginal)];
        ProbeResult[] before = onCopy is "absent" ? [] : [new(name, onCopy)];

        var warning = isPartial ? $"partly tried: {name} did not work on the copy before the update" : null;
        Assert.Equal(warning, RehearsalVerdict.Warning(job, original, before));
        Assert.Equal(isPartial, new RehearsalReport(1, [], RehearsalVerdict.NotTried(job, original, before), []).IsPartial());
    }
}
