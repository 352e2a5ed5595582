using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Schedules;

/// <summary>What the digest and the headline say about a machine.</summary>
public sealed class ReportTests
{
    private static readonly Schedule Weekly = new()
    {
        Id = Some.Id(1),
        Name = "guests",
        Action = ScheduleAction.PatchGuests,
        Patch = new(PatchMode.Apply, [], "admin"),
        When = "Sunday 03:00",
        TimeZone = "UTC",
        Length = TimeSpan.FromHours(4),
        OwnerId = "admin",
        ChangedAt = Some.Noon,
    };

    [Theory]
    [InlineData(true, "web is down", "DOWN")]
    [InlineData(false, "Some things need your attention", "Failed")] // it has been ignored since
    public void The_digest_names_what_is_down_now_and_what_was_repaired_and_rebooted(bool isDown, string title, string label)
    {
        var web = CreateRow();
        var done = new RunTarget(web.Id, "web", new(Some.Cluster, Some.Pve1)) { Status = TargetStatus.Succeeded };
        var run = new ScheduleRun(Some.Id(2), Weekly, Weekly.WindowsAfter(Some.Noon).First(), Some.Noon)
        {
            Targets =
            [
                done with { Id = "node", Name = "pve1", WasRebooted = true },
                done with { Id = "db", Name = "db", Status = TargetStatus.Failed, Repair = "It runs normally again." },
                done with { Outcome = UpdateOutcome.Unhealthy },
            ],
        };

        var lines = new ResultReport(isDown ? [web] : [], []).Summarize([[run]]);
        var digest = Digest.Of("id", new Dictionary<string, RosterMachine>(), lines, [], [], [], Some.Noon);

        Assert.Equal($"Digest: {title}", digest.Title);
        Assert.Matches($"(?s)^{label}: web.*Repaired: db, on Sunday.*Rebooted: pve1, on Sunday", digest.Text());
    }

    [Fact]
    public void A_ring_covers_updates_but_not_a_reboot()
    {
        var ring = Weekly with { Follows = new("test", 1) };
        var reboots = Weekly with { Id = Some.Id(2), Action = ScheduleAction.Reboot };

        Assert.True(IsUncovered(needsReboot: false));
        Assert.False(IsUncovered(needsReboot: false, ring));
        Assert.True(IsUncovered(needsReboot: true, ring));
        Assert.False(IsUncovered(needsReboot: true, ring, reboots));
    }

    [Theory]
    [InlineData("pve1", true)]
    [InlineData(null, false)]
    public void A_guest_without_an_agent_is_unsupported_but_a_node_is_not(string? host, bool isUnsupported) =>
        Assert.Equal(isUnsupported, new RosterMachine("id", "name", [], 7, 45, Roster.NoAgent) { Host = host }.IsUnsupported);

    private static bool IsUncovered(bool needsReboot, params Schedule[] schedules)
    {
        var facets = MachineVerdict.Of(new(new(Pending: 1), new(true, needsReboot, null), null), default);
        var row = CreateRow() with { PendingUpdates = 1, Facets = facets };
        return new ScheduleOutlook(new() { Schedules = schedules }, new([]), [], Some.Noon).IsUncovered(row);
    }

    private static GuestRow CreateRow() => new()
    {
        Id = $"{Some.Cluster}-lxc-100",
        Name = "web",
        OsType = "linux",
        ProxmoxRole = "guest",
        ProxmoxVmid = "100",
        ProxmoxType = "lxc",
        Status = "running",
        Template = false,
    };
}
