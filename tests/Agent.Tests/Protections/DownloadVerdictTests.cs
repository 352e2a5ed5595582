using System.Text;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

public sealed class DownloadVerdictTests
{
    private const string Nothing = """ "packages":[],"removed":[] """;
    private const string Pending = """ "packages":[{"name":"curl","to":"8+b1"}],"removed":["old"] """;

    private static readonly PatchGuest Update = RunningAgent.Job(new("apt-update.sh", new string('a', 64)));
    private static readonly JobEnd Good = new(JobOutcome.Succeeded, null, 0, DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch);
    private static readonly JobEnd Failed = Good with { Outcome = JobOutcome.Failed, Code = JobCode.ScriptFailed, ExitCode = 100 };

    [Fact]
    public void With_nothing_to_do_the_report_is_that_of_an_installation()
    {
        const string Facts = """ "services_to_restart":["dbus"],"installed":{"id":"a","text":"g++\t1<2"}""";

        var early = Decide(Update, Good, $"""{Nothing},"fetched":true,"download_bytes":0,{Facts}""")!;

        Assert.Equal(Good, early.End);
        Assert.Equal($$"""{"mode":"apply","packages":[],"removed":[],{{Facts.Trim()}}}""", TextOf(early));
    }

    [Theory]
    [InlineData(Pending)]
    [InlineData(""" "packages":[],"removed":["old"] """)]
    [InlineData(Nothing + ""","needs_installation":true""")] // it repairs something, or fails where a check only warns
    [InlineData(Nothing + ""","error":{"code":"stopped"}""")]
    [InlineData(""" "packages":[] """)]
    [InlineData(""" "packages":[],"removed":[7] """)]
    [InlineData(""" "packages":[],"removed":[ """)]
    public void What_is_not_known_to_be_nothing_gets_its_snapshot(string members) => Assert.Null(Decide(Update, Good, members));

    [Theory]
    [InlineData(""","services_restartable":[]""", true)]
    [InlineData(""","services_restartable":["nginx"]""", false)]
    [InlineData("", false)] // the script could not tell
    public void An_update_that_restarts_services_ends_only_if_there_is_none_to_restart(string services, bool ends)
    {
        var early = Decide(Update with { RestartServices = new([]) }, Good, Nothing + services);

        Assert.Equal(ends ? """{"mode":"apply","packages":[],"removed":[],"services_restarted":[]}""" : null, TextOf(early));
    }

    [Fact]
    public void An_update_with_a_command_goes_on()
    {
        Assert.Null(Decide(Update with { CommandBefore = new("true") }, Good, Nothing));
        Assert.Null(Decide(Update with { CommandAfter = new("true") }, Good, Nothing));
    }

    [Fact]
    public void An_approved_plan_holds()
    {
        var approved = Update with { Plan = PlanFingerprint.Of([("curl", "8+b1")], ["old"]) };
        Assert.Null(Decide(approved, Good, Pending));
        Assert.Equal(JobOutcome.Succeeded, Decide(Update with { Plan = PlanFingerprint.Of([], []) }, Good, Nothing)!.End.Outcome);

        foreach (var changed in new[] { Nothing, Pending.Replace("8+b1", "9", StringComparison.Ordinal) })
        {
            var early = Decide(approved, Good, changed)!;
            Assert.Equal(JobOutcome.Failed, early.End.Outcome);
            Assert.StartsWith($$"""{"mode":"apply",{{changed.Trim()}},"error":{"code":"plan-changed",""", TextOf(early));
        }
    }

    [Theory]
    [InlineData("repository-unreachable", true)]
    [InlineData("signature", true)]
    [InlineData("dpkg-interrupted", false)] // only an installation repairs these three
    [InlineData("broken-dependencies", false)]
    [InlineData("database-damaged", false)]
    [InlineData("no-space", false)] // a download keeps a reserve that an installation does not need
    [InlineData("apt-failed", false)]
    public void A_failed_download_ends_the_update_unless_the_installation_may_succeed(string code, bool ends)
    {
        var error = $$""" "error":{"code":"{{code}}","message":"No."}""".Trim();

        var early = Decide(Update, Failed, $"{Pending},{error}");

        Assert.Equal(ends ? $$"""{"mode":"apply",{{error}}}""" : null, TextOf(early));
        Assert.Equal(ends ? Failed : null, early?.End);
    }

    [Fact]
    public void A_failure_that_a_repair_or_a_command_may_cure_does_not_end_it_and_a_cancel_does()
    {
        const string Error = """ "error":{"code":"repository-unreachable","message":"No."} """;
        var withCommand = Update with { CommandBefore = new("open-firewall") };

        Assert.Null(Decide(withCommand, Failed, Error));
        Assert.Null(Decide(Update, Failed, Error, new ProbeResult("packages", "curl is half-configured")));
        Assert.NotNull(Decide(withCommand, Failed with { Outcome = JobOutcome.Cancelled, Code = null }, Error));
    }

    private static EndBeforeSnapshot? Decide(PatchJob update, JobEnd end, string members, params ProbeResult[] before) =>
        DownloadVerdict.EarlyEnd(update, end, $$"""{"mode":"dry-run",{{members}}}""", before);

    private static string? TextOf(EndBeforeSnapshot? early) => early?.Document is { } document ? Encoding.UTF8.GetString(document) : null;
}
