using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

internal sealed partial class JobRuntime
{
    /// <summary>The guest that a job is for; null for a job on the agent's own machine.</summary>
    public Vmid? FindGuest(JobId id) => FindJob(id)?.Target;

    /// <summary>The container that a job has checked or updated, or the guest that it has restarted; null for any other job.</summary>
    public Vmid? GuestWorkedOn(JobId id)
    {
        var job = FindJob(id);

        // The connections that a health check has caused stay visible for only a minute, and a repair restarts services.
        var isCheckOfRun = job is LookAgain { Protection.Look: { IsBeforeRestart: true } or { Repair: not null } };
        return isCheckOfRun || job is PatchGuest or RebootGuest ? job!.Target : null;
    }

    private Job? FindJob(JobId id) => journal.Find(id) is { Damage: null } entry ? entry.Received.Job : null;
}
