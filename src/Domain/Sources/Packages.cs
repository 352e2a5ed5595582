using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Sources;

/// <summary>The updates of the system's package manager.</summary>
public sealed class Packages : IUpdateSource
{
    /// <inheritdoc/>
    public string Name => SourceName.Packages;

    /// <summary>Names the script of a family; null for an unknown family.</summary>
    public static string? ScriptOf(PlatformFamily family) => family switch
    {
        PlatformFamily.Debian => "apt-update.sh",
        PlatformFamily.Rhel => "dnf-update.sh",
        PlatformFamily.Suse => "zypper-update.sh",
        PlatformFamily.Arch => "pacman-update.sh",
        PlatformFamily.Alpine => "apk-update.sh",
        _ => null,
    };

    /// <inheritdoc/>
    public bool IsOn(Target machine) => true;

    /// <inheritdoc/>
    public string? ScriptOf(PatchRoute route) => ScriptOf(route.Family);

    /// <inheritdoc/>
    public bool IsItem(string? name) => PackagePattern.IsName(name);

    /// <inheritdoc/>
    public bool CanPin(PatchRoute route) => route.Family is PlatformFamily.Debian or PlatformFamily.Rhel or PlatformFamily.Suse;

    /// <summary>
    /// Names distribution and release, without what an update itself changes: Rocky 9.4 is Rocky 9, Alpine 3.21.2 is 3.21, and a
    /// rolling release's date is nothing.
    /// </summary>
    public string SystemOf(PatchRoute route)
    {
        var numbers = (route.OsVersion?.Split('.') ?? []).TakeWhile(part => part.Length <= 4);
        var significant = route.Family is PlatformFamily.Rhel ? 1 : 2;
        return $"{route.OsId} {string.Join('.', numbers.Take(significant))}";
    }

    /// <summary>Tells the job the last healthy boot, and the list of installed packages that its script needn't send again.</summary>
    public OutboxEntry Prepare(OutboxEntry entry, Target machine)
    {
        var ledger = machine.Guest is null ? machine.Node.Patches : machine.Guest.Patches;
        if (ledger is null)
        {
            return entry;
        }

        var job = (PatchJob)entry.Job with { KnownPackages = ledger.Installed?.KnownId(), HealthyBootAt = ledger.Boots?.HealthyAt };
        return job == entry.Job ? entry : entry with { Job = job };
    }
}
