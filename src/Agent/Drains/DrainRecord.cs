using NannyOrleans.Agent.Journal;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Drains;

/// <summary>What this agent has changed on its node for a rolling update. Each change is recorded before it is made.</summary>
/// <param name="Guests">The guests that it has shut down, or that go down with the node.</param>
/// <param name="NoOut">As in <see cref="DrainSeen.NoOut"/>.</param>
internal sealed record DrainRecord(IReadOnlyList<StoppedGuest> Guests, IReadOnlyList<string> NoOut)
{
    public static DrainRecord Empty { get; } = new([], []);

    public JobId? Campaign { get; init; }

    public bool Maintenance { get; init; }

    /// <summary>When the agent undoes the changes itself; null for never.</summary>
    public DateTimeOffset? UndoAt { get; init; }

    /// <summary>The reboot that followed the drain. Its result says whether HA may bring its guests back.</summary>
    public JobId? Reboot { get; init; }

    /// <summary>True when the server has lost its record of this drain, so that later steps no longer move the deadline.</summary>
    public bool IsAbandoned { get; init; }

    public bool IsEmpty() => Guests is [] && NoOut is [] && !Maintenance;

    public DrainRecord Add(IReadOnlyList<StoppedGuest> stopped) =>
        this with { Guests = [.. Guests.Where(guest => stopped.All(added => added.Vmid != guest.Vmid)), .. stopped] };

    public DrainSeen? ToReport() => IsEmpty() ? null : new(Campaign, [.. Guests.Select(guest => guest.Vmid)], Maintenance, NoOut, UndoAt);
}

/// <summary>A guest that was running before its node was drained.</summary>
/// <param name="Vmid">The guest.</param>
/// <param name="Process">Its first process then. While that still runs, the guest may be in the middle of a slow shutdown.</param>
internal sealed record StoppedGuest(Vmid Vmid, FirstProcess? Process)
{
    /// <summary>True when HA was asked to stop it.</summary>
    public bool ThroughHa { get; init; }

    /// <summary>How often the agent has failed to start it.</summary>
    public int FailedStarts { get; init; }

    /// <summary>True when it is to be started as soon as possible, because the reboot is over or was called off.</summary>
    public bool IsDue { get; init; }
}
