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

// Keeps the list of pending updates current.
internal sealed partial class ClusterGrain
{
    private readonly Dictionary<string, CheckPauses> pauses = [];
    private readonly HashSet<(Vmid Guest, DateTimeOffset? DeletedAt)> withoutUpdates = [];
    private readonly HashSet<(string Machine, string Source, JobId Operation)> withoutSource = [];

    public async Task<IReadOnlyList<ApplicationCount>> CountApplications(ApplicationQuery query, IReadOnlyList<MachineLink> machines) =>
        (await Applications(machines)).Count(query);

    public async Task<IReadOnlyList<ApplicationRow>> ListApplications(ApplicationQuery query, IReadOnlyList<MachineLink> machines) =>
        (await Applications(machines)).List(query);

    public async Task CheckSoon(string machine, string source)
    {
        if (await Find(machine, machines: null) is not [var target] || settings.Sources.Find(source).IsRefused)
        {
            return;
        }

        // A wish is repeated every few minutes until its check has run, and each search goes through all guests of the node.
        if (PausesOf(source).Wanted.Add(target.Id))
        {
            LookForUpdates(target.Node.Name);
        }
    }

    private async Task<ApplicationRows> Applications(IReadOnlyList<MachineLink> links)
    {
        await GatherWithAccess();
        machines = links;

        // The hour, as for the facet: both turn old at the same moment.
        return new(Id, Shown().Views, Hour, index.UpdatesStandFor);
    }

    // With a node's own reports: so they are spread as those are, and a silent node is asked nothing. Nobody waits: a node that has its
    // hands full must not hold up its cluster. A campaign looks by itself.
    private void LookForUpdates(NodeName name, int most = NodeMachine.ChecksAtOnce)
    {
        var now = clock.GetUtcNow();
        if (now < watchedUntil || checks.Value.Rhythm is not { } rhythm
            || index.Stored.Nodes.FirstOrDefault(member => member.Node == name) is not { } member)
        {
            return;
        }

        var node = shown.One(Id, index, machines, member, now);
        var time = TimeOnly.FromDateTime(TimeZoneInfo.ConvertTime(now, clock.LocalTimeZone).DateTime);
        var alone = node with { Guests = null };
        var itself = new Target(
            Id, index.Stored.Name ?? Id.Value, alone, Guest: null, Id.IsMachine ? TopologyView.Machine(Id, alone, []) : null);

        // Packages come first. A machine gets one check at a time, and all sources share the places of a host.
        var asked = new HashSet<Vmid>();
        foreach (var source in settings.Sources.All.Where(source => source.Kind.IsCheckedDaily))
        {
            var known = PausesOf(source.Name);
            var order = UpdateChecks.Order(now, source.Name);
            known.EndPauseOf(name, node.Updates.Of(source.Name));
            if (source.IsOn(itself)
                && UpdateChecks.IsDue(
                    node, Id.IsMachine, rhythm, known.Nodes.GetValueOrDefault(name), now, time, source.Name, known.Wanted))
            {
                known.AskedAfter[name] = node.Updates.Of(source.Name)?.Last;
                _ = LookForUpdates(known.Nodes, name, itself, order, now);
                return; // nothing runs beside it; its end comes with another report
            }

            var having = node.Guests?.Where(guest => !asked.Contains(guest.Vmid) && source.IsOn(itself with { Guest = guest })).ToArray();
            var due = UpdateChecks.Due(node with { Guests = having }, rhythm, known.Guests, now, time, source.Name, known.Wanted);
            foreach (var guest in due.Take(most - asked.Count))
            {
                asked.Add(guest.Vmid);
                _ = LookForUpdates(known.Guests, guest.Vmid, itself with { Guest = guest, Machine = null }, order, now);
            }
        }
    }

    private CheckPauses PausesOf(string source)
    {
        pauses.TryAdd(source, new());
        return pauses[source];
    }

    // A check that has ended makes room for the next: reports are minutes apart. What was found decides when this guest is due again.
    private void LookAtNextGuest(Vmid guest, PatchState ended)
    {
        var wasAsked = PausesOf(ended.Source).Guests.Remove(guest);
        if (index.Find(guest) is not { } placed)
        {
            return;
        }

        if (wasAsked || UpdateChecks.MayBringCheck(ended))
        {
            LookForUpdates(placed.Node, most: 1);
        }

        if (ended.SourcesSeen is not null)
        {
            _ = ForgetRemovedSources(placed.Node);
        }
    }

    private async Task LookForUpdates<T>(
        Dictionary<T, DateTimeOffset> againAt, T which, Target target, PatchOrder order, DateTimeOffset now)
        where T : notnull
    {
        againAt[which] = now + UpdateChecks.RetryAfter;
        var wanted = PausesOf(order.Source).Wanted;
        var wasWanted = wanted.Remove(target.Id); // a wish that comes from now on is for another check
        var isQueued = false;
        try
        {
            if (await GrainFactory.MustUpdatesWait())
            {
                againAt[which] = now + UpdateChecks.AfterBusy;
                return;
            }

            var entry = await GrainFactory.PreparePatch(settings, JobId.Parse(Ulid.NewUlid(now).ToString()), target, order, now);
            isQueued = !entry.IsRefused && !(await GrainFactory.Queue(entry.Value)).IsRefused;
            if (entry.IsRefused)
            {
                againAt[which] = now + PauseAfterRefusal(order.Source);
            }
            else if (!isQueued)
            {
                // The host has other work. A guest only goes to the end of the line.
                againAt[which] = target.Guest is null ? now + UpdateChecks.AfterBusy : now;
            }
        }
        catch (Exception failure)
        {
            Log.NotLookedFor(logger, target.Id, failure.Message);
        }
        finally
        {
            if (wasWanted && !isQueued)
            {
                wanted.Add(target.Id);
            }
        }
    }

    // An administrator can end the refusal of an application's check at any time.
    private static TimeSpan PauseAfterRefusal(string source) =>
        UpdateSourceKind.Of(source).IsFoundByCheck ? UpdateChecks.AfterBusy : UpdateChecks.AfterRefusal;

    // No check comes any more that would close the rows of a source that a machine has lost.
    private async Task ForgetRemovedSources(NodeName name)
    {
        if (index.Stored.Nodes.FirstOrDefault(member => member.Node == name) is not { } member)
        {
            return;
        }

        var placed = (index.Guests.GetValueOrDefault(name) ?? []).ToLookup(guest => guest.Seen.Vmid, guest => guest.Seen.Type);
        var ledgers = index.Stored.Guests.Where(note => note.OtherSources is not null)
            .SelectMany(note => placed[note.Vmid], (note, type) => (Id: GuestIds.Of(Id, type, note.Vmid), note.Updates)).ToList();
        if (member.Agent is { } agent && index.Known.GetValueOrDefault(name)?.Inventory is { OtherSources: not null } inventory)
        {
            ledgers.Add((agent.Value, inventory.Updates));
        }

        var removed = ledgers.SelectMany(ledger => ledger.Updates.OtherSources!
            .Where(summary => MachineSources.IsRemoved(ledger.Updates, summary.Source))
            .Select(summary => (ledger.Id, summary.Source, summary.Operation)));
        foreach (var list in removed.Where(list => !withoutSource.Contains(list)).ToArray())
        {
            try
            {
                await GrainFactory.GetGrain<IUpdatesGrain>(0).ForgetSource(list.Id, list.Source);
                withoutSource.Add(list);
            }
            catch (Exception failure)
            {
                Log.SourceNotForgotten(logger, list.Id, list.Source, failure.Message); // the node's next report tries again
            }
        }
    }

    private async Task ForgetUpdatesOfDeleted(NodeName node)
    {
        var deleted = (index.Guests.GetValueOrDefault(node) ?? [])
            .Where(guest => guest.Fate is GuestFate.Deleted && !withoutUpdates.Contains((guest.Seen.Vmid, guest.At))).ToArray();
        if (deleted is [])
        {
            return;
        }

        try
        {
            var ids = deleted.Select(guest => GuestIds.Of(Id, guest.Seen.Type, guest.Seen.Vmid));
            await GrainFactory.GetGrain<IUpdatesGrain>(0).Forget(ids.ToArray());
            withoutUpdates.UnionWith(deleted.Select(guest => (guest.Seen.Vmid, (DateTimeOffset?)guest.At)));
        }
        catch (Exception failure)
        {
            Log.NotForgotten(logger, node, failure.Message); // the node's next report tries again
        }
    }

    /// <summary>What makes the check of one source earlier or later than its rhythm.</summary>
    private sealed class CheckPauses
    {
        /// <summary>The times before which guests are not checked again.</summary>
        public Dictionary<Vmid, DateTimeOffset> Guests { get; } = [];

        /// <summary>The same of nodes.</summary>
        public Dictionary<NodeName, DateTimeOffset> Nodes { get; } = [];

        /// <summary>The last end that was known of each node when its check was asked for.</summary>
        public Dictionary<NodeName, LedgerMark?> AskedAfter { get; } = [];

        /// <summary>The ids of the machines that are due now.</summary>
        public HashSet<string> Wanted { get; } = [];

        /// <summary>Lets what was found decide when the applications of a node are due again, as soon as it is known.</summary>
        public void EndPauseOf(NodeName node, PatchState? known)
        {
            if (known is not null && UpdateSourceKind.Of(known.Source).IsFoundByCheck && AskedAfter.GetValueOrDefault(node) != known.Last)
            {
                Nodes.Remove(node);
            }
        }
    }
}
