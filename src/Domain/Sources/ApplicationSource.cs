using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Sources;

/// <summary>What the sources of the facet Applications have in common. None of them is on a Proxmox VE host.</summary>
public abstract class ApplicationSource : IUpdateSource
{
    /// <inheritdoc/>
    public abstract string Name { get; }

    /// <inheritdoc/>
    public bool IsCheckedDaily => true;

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
    public abstract bool CanPin(PatchRoute route);

    /// <inheritdoc/>
    public string SystemOf(PatchRoute route) => Name;
}

/// <summary>The images of Docker Compose's projects: <c>compose:PROJECT/SERVICE</c>. A version is a digest.</summary>
public sealed class ComposeImages : ApplicationSource
{
    /// <inheritdoc/>
    public override string Name => SourceName.Compose;

    /// <inheritdoc/>
    public override bool CanPin(PatchRoute route) => true;
}

/// <summary>The images of Podman's units that have its auto-update label: <c>podman:UNIT/CONTAINER</c>. A version is a digest.</summary>
public sealed class PodmanImages : ApplicationSource
{
    /// <inheritdoc/>
    public override string Name => SourceName.Podman;

    /// <inheritdoc/>
    public override bool CanPin(PatchRoute route) => true;
}

/// <summary>Applications that a command or a helper script updates: <c>application:NAME</c>.</summary>
public sealed class CommandApplications : ApplicationSource
{
    /// <inheritdoc/>
    public override string Name => SourceName.Application;

    /// <inheritdoc/>
    public override bool CanPin(PatchRoute route) => false;
}
