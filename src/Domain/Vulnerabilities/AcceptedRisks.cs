using NannyOrleans.Domain.Access;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>The decisions about all accepted risks. A list that changes nothing is given back as it is.</summary>
public static class AcceptedRisks
{
    /// <summary>The most that are stored. Each cluster reads all of them.</summary>
    public const int MaxCount = 1000;

    /// <summary>The longest reason, in characters.</summary>
    public const int MaxReason = 500;

    /// <summary>The latest end, counted from now: one year, also a leap year with its last day in any time zone.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromDays(368);

    /// <summary>How long one that has ended is still shown, so that a person sees why its vulnerability counts again.</summary>
    public static readonly TimeSpan EndedKept = TimeSpan.FromDays(30);

    /// <summary>Adds one, or puts it in the place of that for the same number and machine, whose id it takes.</summary>
    public static Outcome<IReadOnlyList<AcceptedRisk>> Put(IReadOnlyList<AcceptedRisk> known, AcceptedRisk risk, DateTimeOffset now)
    {
        var before = Find(known, risk.Cve, risk.AgentId);
        if (before is not null && before.Reason == risk.Reason && before.Until == risk.Until)
        {
            return new(known, null);
        }

        var others = Shown(known, ClusterScope.All, now).Where(other => other != before).ToList();
        if (others.Count >= MaxCount)
        {
            var first = others.MinBy(other => other.Until)!;
            if (first.Until > now)
            {
                return new Refusal(
                    "too-many-accepted-risks",
                    $"There are {MaxCount} accepted risks, which is the limit. End some, or accept a risk once for all machines.");
            }

            others.Remove(first);
        }

        return new([.. others, risk with { Id = before?.Id ?? risk.Id }], null);
    }

    /// <summary>Removes one.</summary>
    public static IReadOnlyList<AcceptedRisk> Remove(IReadOnlyList<AcceptedRisk> known, string id) =>
        known.Any(risk => risk.Id == id) ? [.. known.Where(risk => risk.Id != id)] : known;

    /// <summary>Finds that of a number and a machine, ended or not. No machine stands for all.</summary>
    public static AcceptedRisk? Find(IReadOnlyList<AcceptedRisk> known, string cve, string? agentId) =>
        known.FirstOrDefault(risk => risk.Cve == cve && risk.AgentId == agentId);

    /// <summary>Those that somebody sees. One for all machines is for that person's machines too.</summary>
    public static IEnumerable<AcceptedRisk> Shown(IReadOnlyList<AcceptedRisk> known, ClusterScope clusterScope, DateTimeOffset now) =>
        known.Where(risk => now - risk.Until <= EndedKept && (risk.Cluster is not { } cluster || clusterScope.Sees(cluster)));
}
