using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Jobs;

public sealed class JobWaitTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;

    private static readonly PatchGuest Update = RunningAgent.Job(new("apt-update.sh", new('a', 64))) with
    {
        Mode = PatchMode.Apply,
        TimeoutSeconds = 3600,
        StartBy = Now.AddHours(2),
    };

    [Theory]
    [InlineData(120, 1800)]
    [InlineData(35, 600)]
    [InlineData(15, null)]
    public void The_wait_leaves_time_for_the_update(int minutesLeft, int? seconds) =>
        Assert.Equal(seconds, JobWait.FindSeconds(Update with { StartBy = Now.AddMinutes(minutesLeft) }, Now));

    [Fact]
    public void An_update_with_a_snapshot_only_waits_in_its_download_and_one_without_a_window_not_at_all()
    {
        var guarded = Update with { Protection = new(new() { Method = ProtectionMethod.Snapshot }, "admin") };

        Assert.Null(JobWait.FindSeconds(guarded, Now));
        Assert.Equal(1800, JobWait.FindSeconds(guarded with { Mode = PatchMode.DryRun, Fetches = true }, Now));
        Assert.Null(JobWait.FindSeconds(Update with { StartBy = null }, Now));
    }
}
