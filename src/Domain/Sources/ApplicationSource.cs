using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Sources;

/// <summary>A source of the facet Applications. None of them is on a Proxmox VE host.</summary>
/// <param name="kind">Which one.</param>
public sealed class ApplicationSource(UpdateSourceKind kind) : IUpdateSource
{
    /// <inheritdoc/>
    public string Name => kind.Name;

    /// <inheritdoc/>
    public bool IsOn(Target machine)
    {
        var updates = machine.Guest?.Updates ?? machine.Node.Updates;
        return !machine.IsHost && MachineSources.Has(updates, machine.Access, Name)
            && !MachineSources.IsSwitchedOff(machine.Access, Name);
    }

    /// <inheritdoc/>
    public string? ScriptOf(PatchRoute route) => $"{Name}-update.sh";

    /// <inheritdoc/>
    public bool IsItem(string? name) => SourceName.IsPrefixOf(Name, name) && PackagePattern.IsItem(name);

    /// <inheritdoc/>
    public bool CanPin(PatchRoute route) => kind.VersionsAreDigests;

    /// <inheritdoc/>
    public string SystemOf(PatchRoute route) => Name;

    /// <summary>Notes the guest settings that the work depends on, so that their change makes a check due.</summary>
    public OutboxEntry Prepare(OutboxEntry entry, Target machine) =>
        entry with { Operation = entry.Operation with { CheckedWith = MachineSources.MarkOf(machine.Access, Name) } };
}
