using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Guests;

/// <summary>
/// Keeps the snapshot before an application's update from later updates of the distribution, because owners find its faults days later.
/// </summary>
internal static class ApplicationKeeping
{
    /// <summary>How long it stays unless <c>keep_days</c> is set. No other snapshot is made for as many days then.</summary>
    public const int Days = 7;

    /// <summary>True for an earlier snapshot that has to stay after a good update, whose own snapshot is <paramref name="own"/>.</summary>
    public static bool Keeps(RestorePoint snapshot, RestorePoint? own, Protection policy) =>
        policy is { Isolate: true, KeepDays: null } && IsOfApplication(snapshot) && !IsOfApplication(own);

    private static bool IsOfApplication(RestorePoint? snapshot) =>
        snapshot?.Until - snapshot?.At is { } life && Math.Round(life.TotalDays) is Days;
}
