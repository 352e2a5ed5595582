using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

/// <summary>
/// Starts the automatic checks for updates. A node's own reports trigger them, which spreads the checks over time and sends none to a
/// silent node. They are not awaited, because a busy node must not block its cluster.
/// </summary>
internal sealed partial class UpdateCheckScheduler(
    ClusterTopology topology,
    CampaignSubscription campaign,
    IOptions<CheckOptions> options,
    PatchSettings settings,
    IGrainFactory grains,
    TimeProvider clock,
    ILogger logger)
{
    private readonly Dictionary<string, CheckPauses> pausesBySource = [];

    /// <summary>Makes the check of one source of a machine due now.</summary>
    public void RequestCheck(Target target, string source)
    {
        if (settings.Sources.Find(source).IsRefused)
        {
            return;
        }

        // Callers repeat the request every few minutes until the check has run, and each search goes through all guests of the node.
        if (GetPauses(source).Requested.Add(target.Id))
        {
            StartDueChecks(target.Node.Name);
        }
    }

    /// <summary>Starts the next check when a guest's has ended, since the node's next report may be minutes away.</summary>
    public void ContinueAfter(Vmid guest, PatchState ended)
    {
        // From here on, the result decides when this guest is due again.
        var wasStartedHere = GetPauses(ended.Source).Guests.Remove(guest);
        if (topology.Index.Find(guest) is { } placed && (wasStartedHere || UpdateChecks.MayBringCheck(ended)))
        {
            StartDueChecks(placed.Node, maxGuests: 1);
        }
    }

    public void StartDueChecks(NodeName name, int maxGuests = NodeMachine.ChecksAtOnce)
    {
        // A campaign runs its own checks.
        var now = clock.GetUtcNow();
        if (campaign.IsActive(now) || options.Value.Rhythm is not { } rhythm || topology.FindMember(name) is not { } member)
        {
            return;
        }

        var cluster = topology.Id;
        var node = topology.ShowNode(member, now);
        var time = TimeOnly.FromDateTime(TimeZoneInfo.ConvertTime(now, clock.LocalTimeZone).DateTime);
        var withoutGuests = node with { Guests = null };
        var machine = cluster.IsMachine ? TopologyView.Machine(cluster, withoutGuests, []) : null;
        var host = new Target(cluster, topology.Name, withoutGuests, Guest: null, machine);

        // Packages come first. A machine gets one check at a time, and all sources share the host's limit.
        var started = new HashSet<Vmid>();
        foreach (var source in settings.Sources.All.Where(source => source.Kind.IsCheckedDaily))
        {
            var pauses = GetPauses(source.Name);
            var order = UpdateChecks.Order(now, source.Name);
            pauses.EndPauseIfChecked(name, node.Updates.Of(source.Name));
            var pausedUntil = pauses.Nodes.GetValueOrDefault(name);
            if (source.IsOn(host)
                && UpdateChecks.IsDue(node, cluster.IsMachine, rhythm, pausedUntil, now, time, source.Name, pauses.Requested))
            {
                pauses.LastResults[name] = node.Updates.Of(source.Name)?.Last;
                _ = StartCheck(pauses.Nodes, name, host, order, now);
                return; // Nothing runs beside a host's check, and its end brings another report.
            }

            var guests = node.Guests?.Where(guest => !started.Contains(guest.Vmid) && source.IsOn(host with { Guest = guest })).ToArray();
            var due = UpdateChecks.Due(node with { Guests = guests }, rhythm, pauses.Guests, now, time, source.Name, pauses.Requested);
            foreach (var guest in due.Take(maxGuests - started.Count))
            {
                started.Add(guest.Vmid);
                _ = StartCheck(pauses.Guests, guest.Vmid, host with { Guest = guest, Machine = null }, order, now);
            }
        }
    }

    private CheckPauses GetPauses(string source)
    {
        pausesBySource.TryAdd(source, new());
        return pausesBySource[source];
    }

    private async Task StartCheck<T>(Dictionary<T, DateTimeOffset> pausedUntil, T key, Target target, PatchOrder order, DateTimeOffset now)
        where T : notnull
    {
        pausedUntil[key] = now + UpdateChecks.RetryAfter;
        var requested = GetPauses(order.Source).Requested;
        var wasRequested = requested.Remove(target.Id); // A later request is for another check.
        var isQueued = false;
        try
        {
            if (await grains.MustUpdatesWait())
            {
                pausedUntil[key] = now + UpdateChecks.AfterBusy;
                return;
            }

            var entry = await grains.PreparePatch(settings, JobId.Parse(Ulid.NewUlid(now).ToString()), target, order, now);
            if (entry.IsRefused)
            {
                pausedUntil[key] = now + GetPauseAfterRefusal(order.Source);
                return;
            }

            isQueued = !(await grains.Queue(entry.Value)).IsRefused;
            if (!isQueued)
            {
                // The host has other work. A guest only moves to the end of the line.
                pausedUntil[key] = target.Guest is null ? now + UpdateChecks.AfterBusy : now;
            }
        }
        catch (Exception failure)
        {
            LogCheckNotStarted(logger, target.Id, failure.Message);
        }
        finally
        {
            if (wasRequested && !isQueued)
            {
                requested.Add(target.Id);
            }
        }
    }

    // Applications are retried sooner, because an administrator can allow their checks at any time.
    private static TimeSpan GetPauseAfterRefusal(string source) =>
        UpdateSourceKind.Of(source).IsFoundByCheck ? UpdateChecks.AfterBusy : UpdateChecks.AfterRefusal;

    [LoggerMessage(1202, LogLevel.Warning, "{Target}: its updates could not be looked for: {Reason}", EventName = "NotLookedFor")]
    private static partial void LogCheckNotStarted(ILogger logger, string target, string reason);

    /// <summary>The reasons to check one source earlier or later than usual.</summary>
    private sealed class CheckPauses
    {
        /// <summary>The earliest time of each guest's next check.</summary>
        public Dictionary<Vmid, DateTimeOffset> Guests { get; } = [];

        /// <summary>The earliest time of each node's next check.</summary>
        public Dictionary<NodeName, DateTimeOffset> Nodes { get; } = [];

        /// <summary>Each node's last result at the time when its check was started.</summary>
        public Dictionary<NodeName, LedgerMark?> LastResults { get; } = [];

        /// <summary>The ids of the machines that are due now.</summary>
        public HashSet<string> Requested { get; } = [];

        /// <summary>Ends a node's pause once its applications have a new result, which then decides when they are due again.</summary>
        public void EndPauseIfChecked(NodeName node, PatchState? known)
        {
            if (known is not null && UpdateSourceKind.Of(known.Source).IsFoundByCheck && LastResults.GetValueOrDefault(node) != known.Last)
            {
                Nodes.Remove(node);
            }
        }
    }
}
