using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Keeps jobs from changing anything while the server's data has gone back in time, or while that is not known yet.</summary>
internal sealed class RewindGate(DataWatch data, TimeProvider clock)
{
    public const string Resume = "the schedules to be resumed, because the server's data has gone back in time";

    private const string Witness = "an agent to confirm that the server's data is current, for two minutes at most";

    // An agent's journal remembers a job for 30 days.
    private static readonly TimeSpan Remembered = TimeSpan.FromDays(28);

    /// <summary>Describes what a job is waiting for; null if it may be sent.</summary>
    public async Task<string?> FindWaitReason(OutboxEntry entry)
    {
        // Sending a job that the agent already has only fetches its result.
        var isWithAgent = entry.LastOutcome is not null && clock.GetUtcNow() - entry.Operation.CreatedAt < Remembered;
        if (isWithAgent || WatchOnly.Admit(entry.Job) is not null || await data.Check() is not { } status)
        {
            return null;
        }

        if (!status.HoldsWork)
        {
            return status.AwaitsWitness ? Witness : null;
        }

        // A rolling update asks for these after the rewind only while it is being ended.
        var undoesDrain = entry.Job is SetMaintenance { On: false } or SetCephFlag { On: false } or PowerGuest { On: true } or MigrateGuest;
        return undoesDrain && entry.Operation.CreatedAt >= status.Mark.RewoundAt ? null : Resume;
    }
}
