namespace NannyOrleans.Ctl.Machines;

/// <summary>What <c>nannyctl status</c> gives to programs. The names and their order are released: a new member comes last.</summary>
internal sealed class StatusRow(FleetStatus status, FailedInstallations failures, int tasks, int campaigns)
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

    public IReadOnlyList<string> InstallationFailed => failures.Failed;

    public IReadOnlyList<string> RolledBack => failures.RolledBack;

    public IReadOnlyList<string> RollbackFailed => failures.RollbackFailed;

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
}
