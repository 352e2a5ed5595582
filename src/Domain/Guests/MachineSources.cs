using NannyOrleans.Domain.UpdateSourceKinds;

namespace NannyOrleans.Domain.Guests;

/// <summary>Decides which sources of applications a guest or machine has. A Proxmox VE host has none.</summary>
public static class MachineSources
{
    /// <summary>True when the last check of packages has seen the source, an administrator has set it, or its own list has items.</summary>
    public static bool Has(MachineUpdates updates, GuestAccess? access, string source)
    {
        if (IsSeen(updates, source) || (access is { Applications: [_, ..] } && UpdateSourceKind.Of(source).NeedsCommands))
        {
            return true;
        }

        return updates.Of(source) is { Applications: [_, ..] } && !IsRemoved(updates, source);
    }

    /// <summary>True for a source of images on a machine that may not ask their registries.</summary>
    public static bool IsSwitchedOff(GuestAccess? access, string source) =>
        access is { SkipsRegistries: true } && UpdateSourceKind.Of(source).AsksRegistries;

    /// <summary>True when the last check of packages has seen the source.</summary>
    public static bool IsSeen(MachineUpdates updates, string source) => updates.Patches?.SourcesSeen?.Contains(source) is true;

    /// <summary>True when the list of a source is from before its program was removed, such as Docker.</summary>
    public static bool IsRemoved(MachineUpdates updates, string source) =>
        updates.Patches?.SourcesSeen?.Contains(source) is false && updates.Of(source) is { WasSeen: true };

    /// <summary>
    /// The other sources to show. Of one that the machine does not have, only an update that made it worse stays.
    /// </summary>
    public static IReadOnlyList<PatchState>? Present(MachineUpdates updates, GuestAccess? access)
    {
        if (updates.OtherSources is null || updates.OtherSources.All(IsThere))
        {
            return updates.OtherSources;
        }

        PatchState[] present =
        [
            .. updates.OtherSources.Where(IsThere),
            .. updates.OtherSources.Where(summary => !IsThere(summary) && summary.Watch is not null).Select(WithoutItems),
        ];
        return present is [] ? null : present;

        bool IsThere(PatchState summary) => !UpdateSourceKind.Of(summary.Source).IsFoundByCheck || Has(updates, access, summary.Source);
    }

    /// <summary>A text that changes with those settings that a check of a source depends on; null when none is set.</summary>
    public static string? MarkOf(GuestAccess? access, string source)
    {
        if (!UpdateSourceKind.Of(source).NeedsCommands || access is null or { AllowsCommands: false, AsksForges: false, Applications: [] })
        {
            return null;
        }

        var names = string.Join(',', access.Applications.Order(StringComparer.Ordinal));
        return $"{(access.AllowsCommands ? "commands" : null)}/{(access.AsksForges ? "forges" : null)}/{names}";
    }

    /// <summary>What is left of a source that a machine does not have any more.</summary>
    public static PatchState WithoutItems(PatchState summary) => summary with
    {
        Pending = 0,
        Security = 0,
        Failure = null,
        FailedInstall = null,
        Applications = [],
        Outcomes = summary.Outcomes?.Select(recorded => recorded with { Failure = null, Missing = null }).ToArray(),
    };
}
