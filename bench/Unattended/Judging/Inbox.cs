using NannyOrleans.Bench.Unattended.Contenders;

namespace NannyOrleans.Bench.Unattended.Judging;

/// <summary>Matches notifications with their causes. Each occurrence of a cause justifies one notification and one recovery.</summary>
internal sealed class Inbox
{
    private List<Occurrence> all = [];
    private List<Occurrence> open = [];
    private List<Occurrence> recent = [];

    public IEnumerable<(Cause Cause, bool IsReported)> Incidents =>
        all.Where(occurrence => occurrence.Cause.IsIncident).Select(occurrence => (occurrence.Cause, occurrence.IsReported));

    /// <summary>Takes the causes of a new inspection. A notification may be about these, or about those of the one before.</summary>
    /// <param name="present">The causes that exist now.</param>
    /// <param name="past">The causes that began and ended since the last inspection.</param>
    public void SetCauses(IEnumerable<Cause> present, IEnumerable<Cause> past)
    {
        recent = [.. open, .. past.Select(cause => new Occurrence(cause))];
        open = [.. present.Select(cause => recent.Find(known => known.Cause == cause) ?? new Occurrence(cause))];
        all = [.. all.Union(recent).Union(open)];
    }

    public bool IsOpenAndReported(Cause cause) => open.Any(occurrence => occurrence.Cause == cause && occurrence.IsReported);

    public MessageKind Receive(Message message)
    {
        if (message.IsDigest)
        {
            return MessageKind.Digest;
        }

        return message.IsResolved ? ReceiveRecovery(message) : ReceiveProblem(message);
    }

    private MessageKind ReceiveProblem(Message message)
    {
        List<Cause> news = [];
        foreach (var occurrence in open.Union(recent))
        {
            var claims = message.Claims.Where(occurrence.Cause.Matches).ToList();
            if (claims.Count > 0 && !occurrence.IsReported)
            {
                occurrence.IsReported = true;
                news.Add(occurrence.Cause);
            }

            occurrence.Alerts.UnionWith(claims.Select(claim => claim.Alert).OfType<string>());
        }

        if (news is [])
        {
            return MessageKind.Needless;
        }

        return news.Any(cause => cause.IsIncident) ? MessageKind.Incident : MessageKind.Request;
    }

    private MessageKind ReceiveRecovery(Message message)
    {
        var alerts = message.Claims.Select(claim => claim.Alert).OfType<string>().ToList();
        var resolved = all.FindAll(occurrence => !occurrence.IsResolved && occurrence.Alerts.Overlaps(alerts));
        if (resolved.Any(open.Contains))
        {
            return MessageKind.WrongRecovery;
        }

        if (resolved is [])
        {
            return MessageKind.Needless;
        }

        resolved.ForEach(occurrence => occurrence.IsResolved = true);
        return resolved.Any(occurrence => occurrence.Cause.IsIncident) ? MessageKind.Recovery : MessageKind.RequestDone;
    }

    private sealed class Occurrence(Cause cause)
    {
        public Cause Cause => cause;

        public HashSet<string> Alerts { get; } = [];

        public bool IsReported { get; set; }

        public bool IsResolved { get; set; }
    }
}

internal enum MessageKind
{
    /// <summary>The first notification about an incident.</summary>
    Incident,
    Recovery,
    Digest,

    /// <summary>The first request for a reboot or approval that is really due.</summary>
    Request,
    RequestDone,

    /// <summary>A repetition, or a notification without a cause.</summary>
    Needless,

    /// <summary>A recovery whose cause persists.</summary>
    WrongRecovery,
}
