using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Compliance;

/// <summary>How many updates of a machine have been pending since one check.</summary>
/// <param name="Machine">The machine's id.</param>
/// <param name="Security">Whether they are security updates.</param>
/// <param name="Since">The check's time.</param>
/// <param name="Count">How many.</param>
public sealed record OpenUpdates(string Machine, bool Security, DateTimeOffset Since, int Count);

/// <summary>An installation of updates, good or not.</summary>
/// <param name="Operation">Its id.</param>
/// <param name="Machine">The machine's id.</param>
/// <param name="Name">The machine's name.</param>
/// <param name="At">When it ended.</param>
/// <param name="RequestedBy">Who asked for it.</param>
/// <param name="ApprovedBy">Who approved its plan; null where no approval was asked for.</param>
/// <param name="Failure">The code of its failure; null when it succeeded.</param>
/// <param name="Packages">The packages with their versions.</param>
public sealed record InstallRecord(
    string Operation, string Machine, string Name, DateTimeOffset At, string RequestedBy, string? ApprovedBy, string? Failure,
    IReadOnlyList<string> Packages)
{
    /// <summary>The way in which it was asked for.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public OperationOrigin? Origin { get; init; }

    /// <summary>What has become of it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpdateOutcome? Outcome { get; init; }

    /// <summary>True when its task has succeeded without anything to install.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HadNothing { get; init; }

    /// <summary>Its <see cref="Failure"/>, or the code for what has gone wrong since; null for neither.</summary>
    [JsonIgnore]
    public string? Trouble => Outcome switch
    {
        UpdateOutcome.Unhealthy => Failure ?? JobCode.ProbeFailed,
        UpdateOutcome.RolledBack => JobCode.RolledBack,
        _ => Failure,
    };

    /// <summary>Takes what the ledger of its machine knew on a roster's day.</summary>
    public InstallRecord AsKnownTo(RosterMachine? machine) =>
        this with { Outcome = machine?.Outcomes?.FirstOrDefault(later => later.Update.Value == Operation)?.Outcome ?? Outcome };
}

/// <summary>A machine in a report.</summary>
/// <param name="Machine">The machine and its policy.</param>
/// <param name="Status">
/// <c>overdue</c> with an update or an exploited vulnerability beyond its days, or a release that has ended; else <c>unknown</c> when
/// nobody can tell; else <c>compliant</c>.
/// </param>
/// <param name="Open">Its pending updates.</param>
/// <param name="Security">The security updates among them.</param>
/// <param name="DaysExposed">The age of the oldest of those.</param>
public sealed record MachineCompliance(RosterMachine Machine, string Status, int Open, int Security, double DaysExposed)
{
    /// <summary>The name of its cluster; null outside Proxmox VE.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Cluster { get; init; }

    /// <summary>Why it is not compliant, in whole sentences; null when it is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Reason { get; init; }

    /// <summary>What its status does not cover, in whole sentences, such as that advisories are off; null for nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Remark { get; init; }
}

/// <summary>How long updates may be pending on some machines of a report.</summary>
/// <param name="SecurityDays">Days for a security update.</param>
/// <param name="OtherDays">Days for another update.</param>
/// <param name="Machines">How many machines have these limits.</param>
public sealed record ComplianceRule(int SecurityDays, int OtherDays, int Machines)
{
    /// <summary>Days for a vulnerability that is known to be exploited and has a fix; null while advisories are off.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ExploitedDays { get; init; }
}

/// <summary>The sums of a report.</summary>
/// <param name="Compliant">Machines that were checked, with nothing overdue.</param>
/// <param name="Overdue">Machines with an update or an exploited vulnerability beyond its days, or a release that has ended.</param>
/// <param name="Unknown">Other machines, which could not be checked.</param>
/// <param name="Open">Pending updates.</param>
/// <param name="Security">The security updates among them.</param>
/// <param name="Closed">Updates that stopped being pending in the period.</param>
/// <param name="Installs">Installations in the period.</param>
public sealed record ComplianceTotals(int Compliant, int Overdue, int Unknown, int Open, int Security, int Closed, int Installs)
{
    /// <summary>How many of the unknown machines are ignored.</summary>
    public int Ignored { get; init; }

    /// <summary>How many of the unknown machines can't be updated from here, such as Windows VMs.</summary>
    public int Unsupported { get; init; }
}

/// <summary>The pending updates at the end of a day.</summary>
/// <param name="Day">The day, in UTC.</param>
/// <param name="Open">All pending updates.</param>
/// <param name="Security">The security updates among them.</param>
/// <param name="Overdue">Machines with an update or an exploited vulnerability beyond its days, or a release that has ended.</param>
/// <param name="Unchecked">Machines whose updates are not known, and so not in these sums.</param>
public sealed record TrendDay(DateOnly Day, int Open, int Security, int Overdue, int Unchecked)
{
    /// <summary>Counts for a cluster now, with its open records of exploited vulnerabilities.</summary>
    public static TrendDay Of(
        IReadOnlyDictionary<string, RosterMachine> machines, IEnumerable<OpenUpdates> updates, DateTimeOffset now,
        IEnumerable<FindingRecord>? findings = null)
    {
        var open = updates.Where(update => machines.ContainsKey(update.Machine)).ToArray();
        var pending = open.Sum(update => update.Count);
        var security = open.Where(update => update.Security).Sum(update => update.Count);
        var overdue = open.Where(update => machines[update.Machine].IsOverdue(update.Security, now - update.Since));
        var ended = machines.Values.Where(machine => machine.HasEnded).Select(machine => machine.Id);
        var exploited = (findings ?? [])
            .Where(finding => finding.IsOverdue(machines.GetValueOrDefault(finding.Machine)?.ExploitedDays, now))
            .Select(finding => finding.Machine);
        var overdueMachines = overdue.Select(update => update.Machine).Union(ended).Union(exploited).Count();
        var uncheckedMachines = machines.Values.Count(machine => machine.Unchecked is not null);
        return new(DateOnly.FromDateTime(now.UtcDateTime), pending, security, overdueMachines, uncheckedMachines);
    }
}

/// <summary>What a report is asked for.</summary>
/// <param name="From">The beginning of the period.</param>
/// <param name="At">Its end, at which the state is shown.</param>
/// <param name="Clusters">The clusters; null for all.</param>
/// <param name="Machine">Only this machine; null for all.</param>
/// <param name="Take">The most rows of each list.</param>
public sealed record ComplianceQuery(DateTimeOffset From, DateTimeOffset At, IReadOnlyList<string>? Clusters, string? Machine, int Take);

/// <summary>What was open at a time, and what was done in the period before it.</summary>
/// <param name="From">The beginning of the period.</param>
/// <param name="At">Its end.</param>
/// <param name="Seal">The end of the audit log when the report was made, as <c>audit verify</c> takes it.</param>
/// <param name="Totals">The sums, also of rows that are left out.</param>
/// <param name="Machines">The machines, the worst first.</param>
/// <param name="Open">The pending updates, security updates and the oldest first.</param>
/// <param name="Closed">The updates that stopped being pending in the period.</param>
/// <param name="Installs">The installations of the period, newest first.</param>
/// <param name="Holds">The packages that were held back.</param>
public sealed record ComplianceReport(
    DateTimeOffset From, DateTimeOffset At, string? Seal, ComplianceTotals Totals, IReadOnlyList<MachineCompliance> Machines,
    IReadOnlyList<Exposure> Open, IReadOnlyList<Exposure> Closed, IReadOnlyList<InstallRecord> Installs, IReadOnlyList<RosterHold> Holds)
{
    /// <summary>The most updates that one report reads.</summary>
    public const int MaxUpdates = 200_000;

    /// <summary>The most installations that one report reads.</summary>
    public const int MaxInstalls = 20_000;

    /// <summary>Whose fleet it is: the name that is set, else the server's address.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Organisation { get; init; }

    /// <summary>Who asked for the report.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? MadeBy { get; init; }

    /// <summary>When it was made.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? MadeAt { get; init; }

    /// <summary>The names of the clusters that its machines are in.</summary>
    public IReadOnlyList<string> Clusters { get; init; } = [];

    /// <summary>The limits of its machines, the most common first.</summary>
    public IReadOnlyList<ComplianceRule> Rules { get; init; } = [];

    /// <summary>What the statuses of its machines do not cover, in whole sentences; empty for nothing.</summary>
    public IReadOnlyList<string> NotLookedAt { get; init; } = [];

    /// <summary>The vulnerabilities that were open; null when advisories were off, and none is recorded in the period.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ReportedVulnerabilities? Vulnerabilities { get; init; }

    /// <summary>
    /// Makes the report from the day's rosters, and the exposures and findings that touch the period. A hold does not stop the days from
    /// counting.
    /// </summary>
    public static ComplianceReport Of(
        ComplianceQuery query, IReadOnlyList<Roster> rosters, IEnumerable<Exposure> exposures, IReadOnlyList<InstallRecord> installs,
        string? seal, FindingRecordPage? records = null)
    {
        var machines = MachinesOf(query, rosters);
        var aged = exposures.Select(exposure => AsOf(exposure, query.At, machines.GetValueOrDefault(exposure.Machine)))
            .OrderByDescending(exposure => exposure.Security)
            .ThenByDescending(exposure => exposure.Days)
            .ToArray();
        var open = aged.Where(exposure => exposure.Until is null && machines.ContainsKey(exposure.Machine)).ToArray();
        var closed = aged.Where(exposure => exposure.Until >= query.From).ToArray();

        var findings = ReportedVulnerabilities.Of(records ?? FindingRecordPage.None, machines, query.At);
        var hasHoles = findings.OpenTotal + findings.ClosedTotal > 0 || machines.Values.Any(machine => machine.ExploitedDays is not null);
        var holesByMachine = findings.Open.ToLookup(finding => finding.Machine);

        var openByMachine = open.ToLookup(exposure => exposure.Machine);
        var clusters = rosters.Where(roster => !roster.Cluster.IsMachine)
            .SelectMany(roster => roster.Machines, (roster, machine) => (machine.Id, Name: roster.Name ?? roster.Cluster.Value))
            .Where(placed => machines.ContainsKey(placed.Id))
            .DistinctBy(placed => placed.Id)
            .ToDictionary(placed => placed.Id, placed => placed.Name);
        var byStatus = machines.Values
            .Select(machine => Judge(machine, [.. openByMachine[machine.Id]], [.. holesByMachine[machine.Id]], query.At) with
            {
                Cluster = clusters.GetValueOrDefault(machine.Id),
            })
            .OrderByDescending(judged => judged.DaysExposed)
            .ThenBy(judged => judged.Machine.Name, StringComparer.Ordinal)
            .ToLookup(judged => judged.Status);
        var compliant = byStatus["compliant"];
        var overdue = byStatus["overdue"];
        var unknown = byStatus["unknown"];

        var security = open.Count(exposure => exposure.Security);
        var totals = new ComplianceTotals(
            compliant.Count(), overdue.Count(), unknown.Count(), open.Length, security, closed.Length, installs.Count)
        {
            Ignored = unknown.Count(judged => judged.Machine.IsIgnored),
            Unsupported = unknown.Count(judged => judged.Machine.IsUnsupported),
        };
        var worstFirst = overdue.Concat(unknown).Concat(compliant);
        var holds = rosters.SelectMany(roster => roster.Holds).Where(hold => machines.ContainsKey(hold.Machine))
            .Select(hold => hold with { Name = machines[hold.Machine].Name });
        return new(
            query.From,
            query.At,
            seal,
            totals,
            [.. worstFirst.Take(query.Take)],
            [.. open.Take(query.Take)],
            [.. closed.Take(query.Take)],
            [.. installs.Take(query.Take).Select(install => install.AsKnownTo(machines.GetValueOrDefault(install.Machine)))],
            [.. holds.Take(query.Take)])
        {
            Clusters = [.. clusters.Values.Distinct().Order(StringComparer.Ordinal)],
            Rules = RulesOf(machines.Values),
            NotLookedAt = Omissions.Sum(machines.Values.Select(machine => machine.NotLookedAt)).InFleet(),
            Vulnerabilities = hasHoles ? findings.First(query.Take) : null,
        };
    }

    /// <summary>
    /// The machines whose old code is older than the period. Their security updates are read beyond it: they may not be in effect yet.
    /// </summary>
    public static IReadOnlyDictionary<string, DateTimeOffset> WithOldCode(ComplianceQuery query, IReadOnlyList<Roster> rosters) =>
        rosters.SelectMany(roster => roster.Machines)
            .Where(machine => machine.InEffectUntil < query.From && (query.Machine is null || machine.Id == query.Machine))
            .DistinctBy(machine => machine.Id)
            .ToDictionary(machine => machine.Id, machine => machine.InEffectUntil!.Value);

    internal static Dictionary<string, RosterMachine> MachinesOf(ComplianceQuery query, IReadOnlyList<Roster> rosters) =>
        rosters.SelectMany(roster => roster.Machines)
            .Where(machine => query.Machine is null || machine.Id == query.Machine)
            .DistinctBy(machine => machine.Id)
            .ToDictionary(machine => machine.Id);

    internal static Exposure AsOf(Exposure exposure, DateTimeOffset at, RosterMachine? machine)
    {
        var wasClosed = exposure.Until <= at;
        if (!wasClosed)
        {
            exposure = exposure with { Until = null, Operation = null };
        }
        else if (exposure.Security && exposure.Until > machine?.InEffectUntil)
        {
            exposure = exposure with { Until = null, NotInEffect = true };
        }

        var age = (exposure.Until ?? at) - exposure.Since;
        return exposure with
        {
            Name = machine?.Name,
            Days = Math.Round(age.TotalDays, 1),
            Overdue = machine?.IsOverdue(exposure.Security, age) is true,
            MayBeOverdue = exposure.Available is null || (exposure.SecurityUnknown && machine?.IsOverdue(security: true, age) is true),
        };
    }

    private static ComplianceRule[] RulesOf(IEnumerable<RosterMachine> machines) =>
    [
        .. machines.CountBy(machine => (machine.SecurityDays, machine.OtherDays, machine.ExploitedDays))
            .Select(limits => new ComplianceRule(limits.Key.SecurityDays, limits.Key.OtherDays, limits.Value)
            {
                ExploitedDays = limits.Key.ExploitedDays,
            })
            .OrderByDescending(rule => rule.Machines)
            .ThenBy(rule => (rule.SecurityDays, rule.OtherDays, rule.ExploitedDays)),
    ];

    // The status follows from the reasons, so none can be without one.
    private static MachineCompliance Judge(RosterMachine machine, Exposure[] open, ReportedVulnerability[] findings, DateTimeOffset at)
    {
        string[] overdue = [.. ComplianceReasons.Overdue(machine, open, findings)];
        string[] notChecked = [.. ComplianceReasons.NotChecked(machine, open, findings, at)];
        if (overdue is [] && notChecked is [])
        {
            notChecked = [.. ComplianceReasons.OfVerdict(machine.Facets)];
        }

        var status = "compliant";
        string? reason = null;
        if (overdue is not [])
        {
            status = "overdue";
            reason = string.Join(' ', [.. overdue, .. notChecked]);
        }
        else if (notChecked is not [])
        {
            status = "unknown";
            reason = string.Join(' ', notChecked);
        }

        var securityDays = open.Where(exposure => exposure.Security).Select(exposure => exposure.Days).ToArray();
        return new(machine, status, open.Length, securityDays.Length, securityDays.DefaultIfEmpty().Max())
        {
            Reason = reason,
            Remark = ComplianceReasons.Remark(machine),
        };
    }
}
