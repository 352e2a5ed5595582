using NannyOrleans.Agent.Guests;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Isolations;

public sealed class ApplicationKeepingTests
{
    [Theory]
    [InlineData(7, 3, true, true)]
    [InlineData(7, 7, true, false)]
    [InlineData(3, 3, true, false)]
    [InlineData(7, 3, false, false)]
    public void Only_another_application_replaces_an_applications_snapshot(int earlierDays, int ownDays, bool isolates, bool expected) =>
        Assert.Equal(expected, ApplicationKeeping.Keeps(Create(earlierDays), Create(ownDays), new() { Isolate = isolates }));

    // Its end is worked out just before it is made.
    private static RestorePoint Create(int days) =>
        new("nanny-1", DateTimeOffset.UnixEpoch.AddSeconds(2)) { Until = DateTimeOffset.UnixEpoch.AddDays(days) };
}
