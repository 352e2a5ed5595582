using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Protocol.Jobs;

/// <summary>A job that changes nothing on its machine, and so runs beside all others.</summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long it may run, 1 to 86400.</param>
public abstract record SideJob(JobId Id, int TimeoutSeconds) : Job(Id, TimeoutSeconds);

/// <summary>
/// Mails plain text to root of the host, which is the one way into Proxmox VE's notifications. Only for agents that protect, too.
/// </summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long it may run, 1 to 86400.</param>
/// <param name="Subject">The subject.</param>
/// <param name="Text">The text.</param>
public sealed record MailRoot(JobId Id, int TimeoutSeconds, string Subject, string Text) : SideJob(Id, TimeoutSeconds)
{
    /// <summary>The longest text.</summary>
    public const int MaxText = 16_000;
}
