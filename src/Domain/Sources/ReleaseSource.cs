using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Releases;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Sources;

/// <summary>The next release of a container's Debian. Its one item is <see cref="ReleaseStep.Item"/>. Only a person asks for it.</summary>
public sealed class ReleaseSource : IUpdateSource
{
    /// <summary>The refusal of a machine whose release is not upgraded from here.</summary>
    public const string NoUpgrade = "no-release-upgrade";

    private const string OnlyDebian = "It upgrades containers with Debian 11 or 12.";

    /// <inheritdoc/>
    public string Name => SourceName.Release;

    /// <summary>Finds the upgrade that a machine can get; null when there is none.</summary>
    public static ReleaseStep? StepOf(Target machine)
    {
        if (machine.Guest is not { Type: GuestType.Lxc } container || container.Seen?.Entrypoint is not null)
        {
            return null;
        }

        return ReleaseStep.From(ReleaseOf(machine), container.Patches?.UnfinishedRelease);
    }

    /// <summary>Says why a machine gets no release upgrade, and when its release ends; null when it can get one.</summary>
    public static Refusal? Refused(Target machine, DateTimeOffset now)
    {
        if (StepOf(machine) is not null)
        {
            return null;
        }

        var name = machine.Guest?.Name ?? machine.Node.Hostname ?? machine.Node.Name.Value;
        var release = ReleaseOf(machine);
        var support = Support(name, release, DateOnly.FromDateTime(now.UtcDateTime));
        var why = machine switch
        {
            { IsHost: true } =>
                "NannyOrleans does not upgrade hosts. Before you upgrade one from Proxmox VE 8, run the check for Proxmox VE 9.",
            { Guest.Type: GuestType.Qemu } or { Machine.Vm: not null } => $"NannyOrleans does not upgrade VMs. {OnlyDebian}",
            { Guest: null } => $"NannyOrleans does not upgrade machines outside Proxmox VE. {OnlyDebian}",
            { Guest.Seen.Entrypoint: not null } => "It is made from an image. Create it again from a newer image.",
            _ when release is null => "Start it, and wait until its host has read its system.",
            _ => $"NannyOrleans does not upgrade this release. {OnlyDebian}",
        };
        return new(NoUpgrade, $"{support} {why}");
    }

    /// <inheritdoc/>
    public bool IsOn(Target machine) => StepOf(machine) is not null;

    /// <inheritdoc/>
    public string? ScriptOf(PatchRoute route) => "release-update.sh";

    /// <inheritdoc/>
    public bool IsItem(string? name) => name is ReleaseStep.Item;

    /// <inheritdoc/>
    public bool CanPin(PatchRoute route) => false;

    /// <inheritdoc/>
    public string SystemOf(PatchRoute route) => $"{route.OsId} {route.OsVersion}";

    private static ReleaseSupport? ReleaseOf(Target machine)
    {
        if (machine.Guest is { } guest)
        {
            return SystemSeen.ReleaseOf(guest.Seen, guest.Patches?.System);
        }

        var pveVersion = machine.IsHost ? machine.Node.PveVersion ?? string.Empty : null;
        return SystemSeen.ReleaseOf(machine.Node.Host, pveVersion, machine.Node.Patches?.System);
    }

    private static string Support(string name, ReleaseSupport? release, DateOnly today) => release?.On(today) switch
    {
        null => $"The release of {name} is not known.",
        { LastDay: { } last } when last < today => $"{name} runs {release.Name}, whose updates ended on {last:yyyy-MM-dd}.",
        { LastDay: { } last } => $"{name} runs {release.Name}, which gets updates until {last:yyyy-MM-dd}.",
        { Term: ReleaseTerm.Rolling } => $"{name} runs {release.Name}, which has no releases.",
        { Term: ReleaseTerm.NoDateYet, IsNewerThanTable: false } => $"{name} runs {release.Name}, whose end has no date yet.",
        _ => $"{name} runs {release.Name}, whose end is not known.",
    };
}
