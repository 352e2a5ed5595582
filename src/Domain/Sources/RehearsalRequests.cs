using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Sources;

/// <summary>Decides whether an update may be tried on a copy of its machine.</summary>
public static class RehearsalRequests
{
    /// <summary>The refusal of a rehearsal that this machine or source can't have.</summary>
    public const string Unsupported = "rehearsal-unsupported";

    /// <summary>Says what is wrong with a rehearsal on any machine; null when nothing is.</summary>
    public static string? Problem(PatchMode? mode, IReadOnlyList<string> sources, bool startsStopped)
    {
        if (mode is PatchMode.Apply)
        {
            return "A rehearsal installs nothing in the container itself. Use mode dry-run, or remove this option.";
        }

        if (sources is not [var source] || !UpdateSourceKind.Of(source).CanRehearse)
        {
            return $"A rehearsal is for one source: {UpdateSourceList.Names(kind => kind.CanRehearse, "or")}.";
        }

        return startsStopped ? "A rehearsal is for running containers. Remove start_stopped." : null;
    }

    /// <summary>Says why a machine can't have the rehearsal of an order; null when it can, and for any other order.</summary>
    /// <param name="order">The order.</param>
    /// <param name="machine">The machine.</param>
    /// <param name="name">Its name.</param>
    /// <param name="script">The script that would run.</param>
    public static Refusal? Refused(PatchOrder order, Target machine, string name, ScriptReference script)
    {
        if (!order.Work.IsRehearsal())
        {
            return null;
        }

        if (Problem(order.Mode, order.SourceNames(), order.StartStopped) is { } problem)
        {
            return new(Unsupported, problem);
        }

        if (machine.Guest is not { Type: GuestType.Lxc } container)
        {
            return new(Unsupported, $"Only a container can be copied for a rehearsal; {name} is not a container.");
        }

        // Where the state is not known, the host's agent looks.
        if (container.Status is GuestStatus.Stopped or GuestStatus.Paused)
        {
            return new(JobCode.ContainerNotRunning, $"{name} is not running. A rehearsal is for running containers. Start it first.");
        }

        if (script.Signer is not ScriptSigner.Catalogue)
        {
            return new(Unsupported, $"{name} is updated by a custom script, which can't install in a copy without a network.");
        }

        return null;
    }
}
