using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Health.Tests.Facts;

namespace NannyOrleans.Health.Tests;

/// <summary>Runs health checks in simulated seconds.</summary>
internal static class Watching
{
    public static (int Seconds, HealthOutcome Outcome) Watch(
        string before, Func<int, string> life, Protection? policy = null, bool boots = false) =>
        Watch(new HealthWatch(Look(before).Results, policy ?? new()) { IsBooting = boots }, life);

    public static (int Seconds, HealthOutcome Outcome) Watch(HealthWatch watch, Func<int, string> life)
    {
        for (var seconds = 2; seconds < 3600; seconds += 3)
        {
            if (watch.Take(Look(life(seconds)), TimeSpan.FromSeconds(seconds)) is { } outcome)
            {
                return (seconds, outcome);
            }
        }

        throw new InvalidOperationException("The health checks have no answer after an hour.");
    }

    public static ProtectionOrder FollowUp(string before, IReadOnlyList<string> checks, bool isUnhealthy) =>
        new(new(), "admin") { Before = Look(before).Results.ToProbes(), Look = new(checks, isUnhealthy) };

    public static (int, string) Summary((int Seconds, HealthOutcome Outcome) watched) => (watched.Seconds, Verdict(watched.Outcome));

    public static string Verdict(HealthOutcome outcome) => outcome switch
    {
        { Failed: [] } => "well",
        { Doubt: null } => "evidence",
        _ => "doubt",
    };
}
