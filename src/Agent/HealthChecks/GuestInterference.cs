using NannyOrleans.Agent.Guests;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>Recognises a guest that fails its health checks only because a backup, a migration or a person has stopped it.</summary>
internal static class GuestInterference
{
    /// <summary>Says why the guest can't be judged now; null when it can.</summary>
    public static async Task<Cause?> Find(PveGuest guest) => await guest.Placement() switch
    {
        { Conf: null } => new(JobCode.NotOnNode, $"guest {guest.Vmid} is not on this host"),
        { Conf.Lock: { } held } => new(JobCode.Locked, $"the guest is locked ({held})"),
        { HaAsked: "stopped" } => new(JobCode.ContainerNotRunning, "HA was asked to stop it"),
        _ => null,
    };

    /// <summary>Also recognises a silent guest that a user of Proxmox VE has stopped since the given time.</summary>
    public static async Task<Cause?> Find(PveGuest guest, HealthOutcome outcome, DateTimeOffset since)
    {
        if (await Find(guest) is { } cause)
        {
            return cause;
        }

        // A stop that a start has followed, such as ours before a rollback, doesn't explain why the guest is stopped now.
        if (guest.FindLastStart() is { } started && started > since)
        {
            since = started;
        }

        if (outcome.Failed is [{ Id.Type: CheckType.Machine }] && guest.StoppedBy(since) is { } user && await guest.IsStopped())
        {
            return new(JobCode.ContainerNotRunning, $"{user} has stopped it");
        }

        return null;
    }
}
