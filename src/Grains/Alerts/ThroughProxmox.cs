using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Alerts;

/// <summary>
/// Has a host mail a message to root, which Proxmox VE passes to its own targets. Each try is an operation whose id follows from the
/// message's, so a restarted server finds the one that got through.
/// </summary>
internal sealed class ThroughProxmox(IGrainFactory grains, TimeProvider clock)
{
    /// <summary>The room for a message's lines.</summary>
    public const int MostBytes = MailRoot.MaxText / 2;

    private const int TriesOfOtherHosts = 2;
    private static readonly TimeSpan Within = TimeSpan.FromMinutes(2);

    public async Task<SendResult> Send(NotificationTarget target, Message message)
    {
        var now = clock.GetUtcNow();
        var attempt = 0;
        var mail = await Read(IdOf(message, attempt));
        while (mail is not null && IsLost(mail, now))
        {
            attempt++;
            mail = await Read(IdOf(message, attempt));
        }

        var id = IdOf(message, attempt);
        if (mail is null)
        {
            var text = $"{message.Text()}\n\n{target.Dashboard}{message.Page}";
            var job = new MailRoot(id, 60, message.Title, text) { StartBy = now + Within };
            if (await Queue(job, target.To, attempt) is { } refusal)
            {
                return new(false, refusal.Message);
            }
        }

        mail = await WaitForEnd(id);
        if (mail is { Status: OperationStatus.Succeeded })
        {
            return new(true, $"sendmail on {mail.Node} has taken it. Proxmox VE passes it on as system-mail.");
        }

        // Each try goes to the next host, which may have the sendmail that this one lacks.
        var failure = MailFailures.OfSendmail(mail?.ExitCode);
        if (failure is not SendFailure.Refused && attempt < TriesOfOtherHosts)
        {
            failure = SendFailure.Temporary;
        }

        return new(false, Message.Line($"{mail?.Node}: {mail?.Failure?.Message ?? "no answer yet"}", 500)) { Failure = failure };
    }

    private static JobId IdOf(Message message, int attempt)
    {
        var form = message.Form is MessageForm.Whole ? string.Empty : $"{message.Form}/";
        return JobId.Parse(message.Id).Derive($"{form}{attempt}");
    }

    private static bool IsLost(OperationRecord mail, DateTimeOffset now)
    {
        if (mail.Status is OperationStatus.Succeeded)
        {
            return false;
        }

        return mail.Status.IsFinal() || now > mail.CreatedAt + (2 * Within);
    }

    private Task<OperationRecord?> Read(JobId id) => grains.GetGrain<IOperationGrain>(id.Value).Get();

    private async Task<OperationRecord?> WaitForEnd(JobId id)
    {
        var mail = await Read(id);
        for (var looks = 0; looks < 60 && mail?.Status.IsFinal() is not true; looks++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(250), clock);
            mail = await Read(id);
        }

        return mail;
    }

    private async Task<Refusal?> Queue(MailRoot job, string? named, int attempt)
    {
        ClusterView? cluster = null;
        if (ClusterId.TryParse(named, null, out var id))
        {
            cluster = await grains.ReadCluster(id, ClusterScope.All);
        }

        var online = (cluster?.Nodes ?? []).Where(node => node.Status is NodeStatus.Online).ToArray();
        if (online is [])
        {
            return new("agent-offline", "No node of its cluster is connected.");
        }

        var host = new Target(id, cluster!.Name, online[attempt % online.Length], null);
        var queued = await grains.Queue(OperationTarget.Of(host).Value!.Mail(job, clock.GetUtcNow()));
        return queued.Refusal;
    }
}
