using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>A moment at which a contender acts.</summary>
/// <param name="At">The time.</param>
/// <param name="Task">The name of the recurring task that it belongs to.</param>
/// <param name="Installs">The machines for which it is a maintenance window; none for a download or an approval request.</param>
internal sealed record Moment(DateTimeOffset At, string Task, IReadOnlyList<Machine> Installs)
{
    public const string Zone = "Europe/Berlin";

    public UpdateScope Scope { get; init; }

    /// <summary>When the plan is made that the owner approves; null without approval. Later releases may wait for the next plan.</summary>
    public DateTimeOffset? PlannedAt { get; init; }

    /// <summary>The machines of <see cref="Installs"/> that only get what the others have had since the day before.</summary>
    public IReadOnlyList<Machine> Followers { get; init; } = [];

    /// <summary>Lists one hour of each day of the year, in the homelab's time zone.</summary>
    public static IEnumerable<DateTimeOffset> ListDaily(Scenario scenario, int hour)
    {
        var zone = TimeZoneInfo.FindSystemTimeZoneById(Zone);
        for (var day = scenario.Start.Date.AddDays(1); day < scenario.End.Date; day = day.AddDays(1))
        {
            var local = day.AddHours(hour);
            yield return new(local, zone.GetUtcOffset(local));
        }
    }

    public bool Covers(Release release) => release.At < (PlannedAt ?? At) && Scope switch
    {
        UpdateScope.Security => release.IsSecurity,
        UpdateScope.DebianSecurity => release.IsSecurity && release.Source is not Release.Kernel,
        UpdateScope.Reboots => false,
        UpdateScope.Packages => release.Source is not Release.Image,
        _ => true,
    };

    public bool Covers(Release release, Machine machine)
    {
        var mustWait = Followers.Contains(machine) && release.At >= At.AddDays(-1);
        return Installs.Contains(machine) && Covers(release) && !mustWait;
    }
}

internal enum UpdateScope
{
    Everything,
    Packages,
    Security,

    /// <summary>Security fixes, except for Proxmox's kernel.</summary>
    DebianSecurity,

    /// <summary>No updates, only reboots of the machines that use outdated libraries.</summary>
    Reboots,
}
