using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>
/// Remembers which guests of this host are being changed, and how they were before, so that a dependent's job can tell whether a
/// provider is to blame. It is only kept in memory: after a restart of the agent, the server's view in the job takes its place.
/// </summary>
internal sealed class GuestActivity(TimeProvider clock)
{
    // Several updates of one guest within this time share the baseline from before the first.
    private static readonly TimeSpan SameRun = TimeSpan.FromHours(1);
    private static readonly TimeSpan BaselineLifetime = TimeSpan.FromHours(12);

    private readonly Lock gate = new();
    private readonly Dictionary<Vmid, GuestRecord> guests = [];

    /// <summary>Notes the results before a change or a run.</summary>
    public void NoteBaseline(Vmid vmid, IReadOnlyList<HealthResult> results, DateTimeOffset at, bool startsRun)
    {
        lock (gate)
        {
            var idle = guests.Where(known => known.Value.Changes is 0 && at - known.Value.CheckedAt > BaselineLifetime);
            foreach (var stale in idle.ToArray())
            {
                guests.Remove(stale.Key);
            }

            var guest = Find(vmid);
            guest.CheckedAt = at;
            if (startsRun || guest.Baseline is null || at - guest.BaselineAt > SameRun)
            {
                guest.Baseline = results;
                guest.BaselineAt = at;
            }
        }
    }

    /// <summary>Returns a guest's results from before its recent changes; null when unknown.</summary>
    public IReadOnlyList<HealthResult>? FindBaseline(Vmid vmid)
    {
        lock (gate)
        {
            var guest = guests.GetValueOrDefault(vmid);
            return clock.GetUtcNow() - guest?.BaselineAt < BaselineLifetime ? guest!.Baseline : null;
        }
    }

    /// <summary>Runs work that changes a guest.</summary>
    public async Task Change(Vmid vmid, Func<Task> work)
    {
        Count(vmid, 1);
        try
        {
            await work();
        }
        finally
        {
            Count(vmid, -1);
        }
    }

    /// <summary>True while a guest is being changed.</summary>
    public bool IsChanging(Vmid vmid)
    {
        lock (gate)
        {
            return guests.GetValueOrDefault(vmid) is { Changes: > 0 };
        }
    }

    /// <summary>True when a provider has been changed since the last check before a change of its dependent.</summary>
    public bool WasChangedSinceCheck(Vmid provider, Vmid dependent)
    {
        lock (gate)
        {
            return WasChangedSince(provider, guests.GetValueOrDefault(dependent)?.CheckedAt);
        }
    }

    /// <summary>True when a guest is being changed, or has been since a time.</summary>
    public bool WasChangedSince(Vmid vmid, DateTimeOffset? time)
    {
        lock (gate)
        {
            var changed = guests.GetValueOrDefault(vmid);
            return changed is { Changes: > 0 } || changed?.ChangedAt > time;
        }
    }

    private void Count(Vmid vmid, int changes)
    {
        lock (gate)
        {
            var guest = Find(vmid);
            guest.Changes += changes;
            guest.ChangedAt = clock.GetUtcNow();
        }
    }

    private GuestRecord Find(Vmid vmid) => guests.TryGetValue(vmid, out var guest) ? guest : guests[vmid] = new();

    private sealed class GuestRecord
    {
        public IReadOnlyList<HealthResult>? Baseline { get; set; }

        public DateTimeOffset BaselineAt { get; set; }

        public DateTimeOffset CheckedAt { get; set; }

        public DateTimeOffset? ChangedAt { get; set; }

        public int Changes { get; set; }
    }
}
