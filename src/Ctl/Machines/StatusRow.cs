using NannyOrleans.Contracts.Operations;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Ctl.Machines;

/// <summary>What <c>nannyctl status</c> gives to programs. The names and their order are released: a new member comes last.</summary>
internal sealed class StatusRow(
    FleetStatus status, Machine[] troubled, OperationView[] rollbacks, int tasks, int campaigns, DateTimeOffset now)
{
    public long NeedUpdates => status.NeedUpdates;

    public long NeedSecurityUpdates => status.NeedSecurityUpdates;

    public long UpToDate => status.UpToDate;

    public long NotChecked => status.NotChecked;

    public long WithoutAgent => status.WithoutAgent;

    public long Updates => status.Updates;

    public IReadOnlyList<string> RestartNeeded => status.RestartNeeded;

    public IReadOnlyList<string> Silent => status.Silent;

    public int RunningTasks => tasks;

    public int RunningCampaigns => campaigns;

    public IReadOnlyList<string> InstallationFailed =>
        [.. ListFailures(code => code is not (null or JobCode.RolledBack or JobCode.Reverted or JobCode.RollbackFailed))];

    public IReadOnlyList<string> RolledBack =>
        [.. ListFailures(JobCode.IsUndone).Union(ListRecentRollbacks(OperationStatus.Succeeded))];

    public IReadOnlyList<string> RollbackFailed =>
        [.. ListFailures(code => code is JobCode.RollbackFailed).Union(ListRecentRollbacks(OperationStatus.Failed))];

    public int? Fine => status.Verdicts?.Fine;

    public int? NeedsWork => status.Verdicts?.NeedsWork;

    public int? Urgent => status.Verdicts?.Urgent;

    public int? Unknown => status.Verdicts?.Unknown;

    public IReadOnlyList<string> OldCode => status.OldCode;

    public IReadOnlyList<string> NoFixes => status.NoFixes;

    public IReadOnlyList<string> ReleaseEnds => status.ReleaseEnds;

    public IReadOnlyList<string> ReleaseEnded => status.ReleaseEnded;

    public IReadOnlyList<string> ApplicationsOld => status.ApplicationsOld;

    public IReadOnlyList<string> ApplicationsUnknown => status.ApplicationsUnknown;

    public IReadOnlyList<string> Exploited => status.Exploited;

    public IReadOnlyList<string> Vulnerable => status.Vulnerable;

    public IReadOnlyList<string> VulnerabilitiesUnknown => status.VulnerabilitiesUnknown;

    public long? MachinesNotChecked => status.MachinesNotChecked;

    public IReadOnlyList<string> NotLookedAt => status.NotLookedAt;

    public IReadOnlyList<string> Unmaintained => status.Unmaintained;

    public IReadOnlyList<string> NoQuorum => status.NoQuorum;

    public IReadOnlyList<string> WatchOnly => status.WatchOnly;

    // A check clears the installation's failure, but the machine keeps failing its health checks.
    private static string? GetFailureCode(Machine machine) =>
        machine.Row.InstallFailure?.Code
        ?? (JobCode.IsUnhealthy(machine.Row.UpdateFailure?.Code) ? machine.Row.UpdateFailure!.Code : null);

    private IEnumerable<string> ListFailures(Func<string?, bool> isWanted) =>
        troubled.Where(machine => isWanted(GetFailureCode(machine))).Select(machine => machine.Name);

    private IEnumerable<string> ListRecentRollbacks(OperationStatus result) => rollbacks
        .Where(rollback => now - rollback.CompletedAt < TimeSpan.FromDays(1))
        .DistinctBy(rollback => rollback.AgentId) // newest first
        .Where(rollback => rollback.Status == result)
        .Select(rollback => rollback.Name);
}
