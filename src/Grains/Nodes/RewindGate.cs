using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Keeps jobs from changing anything after the server's data has gone back in time, until the schedules are resumed.</summary>
internal sealed class RewindGate(DataWatch data, TimeProvider clock)
{
    public const string Awaited = "the schedules to be resumed, because the server's data has gone back in time";

    // An agent's journal remembers a job for 30 days.
    private static readonly TimeSpan Remembered = TimeSpan.FromDays(28);

    /// <summary>True when a job must not be sent now.</summary>
    public async Task<bool> Holds(OutboxEntry entry) => !IsHarmless(entry) && await data.Check() is { HoldsWork: true };

    private bool IsHarmless(OutboxEntry entry)
    {
        // Sending a job that the agent already has only fetches its result.
        var isWithAgent = entry.LastOutcome is not null && clock.GetUtcNow() - entry.Operation.CreatedAt < Remembered;
        var undoesDrain = entry.Job is SetMaintenance { On: false } or SetCephFlag { On: false } or PowerGuest { On: true } or MigrateGuest;
        return isWithAgent || undoesDrain || WatchOnly.Admit(entry.Job) is not null;
    }
}
