using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.UpdateSourceKinds;

namespace NannyOrleans.Domain.Sources;

/// <summary>Decides whether a source may be checked or installed on a machine.</summary>
public static class SourceRequests
{
    private const string NotThere = "source-not-there";

    /// <summary>Why not; null when it may. A person may know of Docker or an application before any check has seen it.</summary>
    /// <param name="source">The source.</param>
    /// <param name="machine">The machine.</param>
    /// <param name="name">Its name.</param>
    /// <param name="origin">The way in which it is asked for.</param>
    public static Refusal? Refused(IUpdateSource source, Target machine, string name, OperationOrigin origin)
    {
        if (source is ApplicationSource && machine.IsHost)
        {
            var what = source.Kind.Title;
            return new(NotThere, $"{name} is a Proxmox VE host, where {what} are never checked or updated. Name a guest instead.");
        }

        if (source is ReleaseSource && origin is OperationOrigin.Automatic or OperationOrigin.Campaign)
        {
            return new(ReleaseSource.NoUpgrade, "A release upgrade is never part of a rolling update or of automatic work.");
        }

        // What is switched off is refused later, with its cure.
        var isSwitchedOff = MachineSources.IsSwitchedOff(machine.Access, source.Name);
        if (source.IsOn(machine) || isSwitchedOff || (source is ApplicationSource && origin is OperationOrigin.Person))
        {
            return null;
        }

        return new(NotThere, $"{name} has no updates of source {source.Name}.");
    }

    /// <summary>Refuses each check, download and installation of images where no registry may be asked; else null.</summary>
    /// <param name="operation">The work.</param>
    /// <param name="settings">The settings of its machine as they are stored: a view's may be old or missing.</param>
    public static Refusal? Refused(OperationRecord operation, GuestSettings settings)
    {
        if (settings.AskRegistries is not false || !UpdateSourceKind.Of(operation.Source).AsksRegistries)
        {
            return null;
        }

        return new(
            "registries-off",
            $"Asking registries is off for {operation.Name}, so its images are not checked or updated. "
            + "An administrator can switch it on in the guest settings: ask_registries.");
    }
}
