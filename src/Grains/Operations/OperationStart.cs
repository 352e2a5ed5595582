using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Forges;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Grains.Scripts;
using NannyOrleans.Grains.Telemetry;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Grains.Operations;

/// <summary>How an operation is started: alone or as one of a batch.</summary>
public static class OperationStart
{
    /// <summary>A patch and its job, ready to be queued, or why it can't be. Nothing is changed by it.</summary>
    /// <param name="grains">The control plane.</param>
    /// <param name="settings">Holds, scripts and groups.</param>
    /// <param name="id">The id it gets.</param>
    /// <param name="target">What is patched.</param>
    /// <param name="order">What is asked for.</param>
    /// <param name="now">When.</param>
    public static async Task<Outcome<OutboxEntry>> PreparePatch(
        this IGrainFactory grains, PatchSettings settings, JobId id, Target target, PatchOrder order, DateTimeOffset now)
    {
        target = await grains.Inside(target);
        var route = PatchRoutes.Of(target);

        var startsGuest = order.StartStopped && target.Guest?.Status is GuestStatus.Stopped;
        if (target.WatchOnly is { } watchOnly && (startsGuest || order.Work is not (WorkKind.Check or WorkKind.ReleasePlan)))
        {
            return watchOnly;
        }

        if (target.RefuseByPolicy(order.Work, order.Origin) is { } byPolicy)
        {
            return byPolicy;
        }

        // For a VM, what keeps its packages from being updated is not the reason.
        var isOfRelease = order.Work.IsOfRelease();
        if (isOfRelease && !(route.IsRefused && target.Guest?.Type is GuestType.Lxc) && ReleaseSource.Refused(target, now) is { } noUpgrade)
        {
            return noUpgrade;
        }

        if (route.IsRefused)
        {
            return route.Refusal;
        }

        if (order.Work is WorkKind.ServiceRestart && ServiceRestarts.Refused(target.IsHost, route.Value.Name) is { } onHost)
        {
            return onHost;
        }

        var source = settings.Sources.Find(order.Source);
        if (source.IsRefused)
        {
            return source.Refusal;
        }

        if (SourceRequests.Refused(source.Value, target, route.Value.Name, order.Origin) is { } notThere)
        {
            return notThere;
        }

        // The run has selected it earlier, perhaps before another run's update ended.
        if (order is { Origin: OperationOrigin.Schedule, Mode: PatchMode.Apply }
            && FollowUpProbes.WatchOf(target)?.LeftAlone(route.Value.Name) is { } worse)
        {
            return worse;
        }

        if (order.StartStopped && route.Value is { Vmid: null } or { Type: not GuestType.Lxc })
        {
            return new Refusal("start-stopped-unsupported",
                $"Only a container can be started for its update; {route.Value.Name} is not a container.");
        }

        var rules = await settings.For(ExceptionTarget.Of(target.Cluster, route.Value.Vmid, route.Value.Node));

        // An administrator's script may not know that nothing is to be installed. None takes the place of a release upgrade.
        var customScripts = order.Work is WorkKind.ServiceRestart || isOfRelease || target.Node.WatchesOnly ? [] : rules.Scripts;
        var script = customScripts.SelectScript(settings.Keys, source.Value, route.Value);
        if (script.IsRefused)
        {
            return script.Refusal;
        }

        if (RehearsalRequests.Refused(order, target, route.Value.Name, script.Value) is { } noRehearsal)
        {
            return noRehearsal;
        }

        if (DownloadRequests.Refused(order, target, route.Value, script.Value) is { } noDownload)
        {
            return noDownload;
        }

        // Such a script knows exclusions alone, so it would also install all that has come since the last check.
        if (order.Fixes is not null && script.Value.Signer is not ScriptSigner.Catalogue)
        {
            return new Refusal("unsupported-option", "A custom script can't install single fixes. Leave this machine out of the schedule.");
        }

        var isScheduledFix = order is { Fixes: not null, Origin: OperationOrigin.Schedule };
        order = order with { Fixes = order.Fixes ?? await grains.FixesOf(order, target, route.Value.Family) };
        if (order.Packages is not null)
        {
            var pending = await grains.GetGrain<IUpdatesGrain>(0).List(new(0, int.MaxValue) { AgentId = target.Id, Source = order.Source });
            var narrowed = order.Narrow(route.Value.Name, pending.Items, script.Value);
            if (narrowed.IsRefused)
            {
                return narrowed.Refusal;
            }

            order = narrowed.Value;
        }

        var aged = await grains.ApplyMinimumAge(order, target, rules, now);
        var pinned = aged.IsRefused ? aged : await grains.PinDigests(aged.Value, target);
        if (pinned.IsRefused)
        {
            return pinned.Refusal;
        }

        order = pinned.Value;
        if (target.IsHost && order.Work is WorkKind.Install && (await grains.Book().Get()).RemovesBadKernelsIn(target.Cluster))
        {
            order = order with { RemoveBadKernels = true };
        }

        // The VM around a machine is hidden from who does not see its cluster. Its protection holds all the same, and as it is set.
        var asked = order.Protection;
        var mayBeProtected = order.Mode is PatchMode.Apply && (rules.Groups.Protections.Count > 0 || asked is not null);
        var mayHaveSettings = DependsOnGuestSettings(order.Mode, order.Source, rules);
        if (target.Machine is { Vm: null } && (mayBeProtected || mayHaveSettings || source.Value.Kind.NeedsCommands)
            && await grains.Find(target.Id, ClusterScope.All) is [{ Machine.Vm: not null } whole])
        {
            target = whole;
            order = order with { Protection = null };
        }

        var entry = source.Value.Prepare(order.At(id, target.Cluster, route.Value, script.Value, now), target);
        if (source.Value.Kind.HasStages && entry.Operation.Mode is PatchMode.Apply)
        {
            entry = entry with { Job = (PatchJob)entry.Job with { HasStages = true } };
        }

        var ready = await grains.AddRules(entry with { Asked = new(JobExclusions.Of(order), order.Protection) }, target, rules);

        if (isScheduledFix && !ready.IsRefused && FixInstalls.RefusedByHolds(ready.Value.Operation) is { } held)
        {
            return held;
        }

        // Who has required a snapshot of a hidden VM must not get an update without one.
        var isIgnored = order.Protection is null && asked?.IsRequired() is true;
        if (isIgnored && !ready.IsRefused && ready.Value.Operation.Protection?.Saves() is not true)
        {
            return ProtectionScopes.NoGuest(route.Value.Name);
        }

        // A VM's own agent installs, but its host makes the snapshot.
        if (ready.Value?.Operation.Protection is { } protection && protection.Saves() && protection.IsRequired()
            && target.Machine?.Vm is { } vm && await grains.Find(vm.Guest, ClusterScope.All) is [{ WatchOnly: { } ofHost }])
        {
            return ofHost;
        }

        return ready;
    }

    /// <summary>Gives an update that has waited the holds and the protection of now. Null while its machine can't be read.</summary>
    public static async Task<Outcome<OutboxEntry>?> ReadRulesAgain(this IGrainFactory grains, PatchSettings settings, OutboxEntry waited)
    {
        if (waited.Job is PatchVm)
        {
            return await grains.ReadRulesOfVm(settings, waited);
        }

        var entry = waited.AsAsked();
        var rules = await settings.For(ExceptionTarget.Of(entry.Operation));
        var needsCommands = ApplicationRules.NeedsCommands(entry.Operation);
        if (rules.Groups is { Groups: [], Protections.Count: 0 } && entry.Operation.Protection is null
            && entry.Operation.Work is WorkKind.Check or WorkKind.Download or WorkKind.Install
            && !needsCommands && !DependsOnGuestSettings(entry.Operation.Mode, entry.Operation.Source, rules))
        {
            return PatchEntries.Merge(entry.WithServiceRestart(byGroup: false, never: []), rules.Holds);
        }

        if (await grains.Find(entry.Operation.Target, ClusterScope.All) is [var target])
        {
            return await grains.AddRules(entry, target, rules);
        }

        if (await grains.HasUnreadNode([entry.Operation.Cluster]))
        {
            return null;
        }

        if (needsCommands || JobNeeds.HasCommands(waited.Job))
        {
            return ApplicationRules.Gone(entry.Operation);
        }

        if (entry.Operation.Work is WorkKind.ReleaseUpgrade)
        {
            return new Refusal(JobCode.UpgradeBlocked, $"{entry.Operation.Name} is not known any more, so it is not upgraded.");
        }

        // Its host was registered again, or the guest is gone, which its agent will say. It keeps what it had.
        return PatchEntries.Merge(waited with { Asked = null }, rules.Holds);
    }

    /// <summary>The machine that a VM is when its own agent is inside, which does there what is asked; anything else is what it is.</summary>
    public static async Task<Target> Inside(this IGrainFactory grains, Target target)
    {
        if (target.Guest is not { Type: GuestType.Qemu, Agent: { } agent, DeletedAt: null, Template: false })
        {
            return target;
        }

        var found = await grains.Find(agent.Value, ClusterScope.All);
        return found.SingleOrDefault(machine => machine.Machine is not null && machine.Node.Agent == agent) ?? target;
    }

    /// <summary>Queues it at its node. An exception says nothing about whether it is queued; asking again with the same id is harmless.</summary>
    public static async Task<Outcome<OperationRecord>> Queue(this IGrainFactory grains, OutboxEntry entry)
    {
        Traces.Mark(entry.Operation);
        var refusal = await grains.RefusedByHandOver(entry.Operation) ?? await grains.RefusedUpgradeCheck(entry.Operation);
        if (refusal is not null)
        {
            return refusal;
        }

        return await grains.NodeOf(entry.Operation).Enqueue(entry);
    }

    /// <summary>The node that carries an operation out.</summary>
    public static INodeGrain NodeOf(this IGrainFactory grains, OperationRecord operation) =>
        grains.GetGrain<INodeGrain>(new NodeKey(operation.Cluster, operation.Node).ToString());

    // The settings are read here because a cluster that can't read them shows its guests without any.
    private static async Task<Outcome<PatchOrder>> ApplyMinimumAge(
        this IGrainFactory grains, PatchOrder order, Target target, PatchSettings.Answers rules, DateTimeOffset now)
    {
        if (rules.Groups.GuestSettings is not { } scopes || !MinimumAge.AppliesTo(order))
        {
            return order;
        }

        var days = GuestScopes.Of(scopes, target, await grains.GroupsOf(rules.Groups.Rules, target)).MinimumAgeDays;
        return MinimumAge.Limit(order, (target.Guest?.Updates ?? target.Node.Updates).Of(order.Source), days, now);
    }

    private static bool DependsOnGuestSettings(PatchMode? mode, string source, PatchSettings.Answers rules) =>
        rules.Groups.GuestSettings is not null && (mode is PatchMode.Apply || UpdateSourceKind.Of(source).AsksRegistries);

    // Of the packages that it names, or that its plan has named. Null for none.
    private static async Task<WantedFix[]?> FixesOf(this IGrainFactory grains, PatchOrder order, Target target, PlatformFamily family)
    {
        var names = order.Packages ?? order.Only;
        var judged = target.Guest is null ? target.Node.MachineStatus : target.Guest.MachineStatus;

        // A ring's versions are older on purpose.
        var canCloseFindings = UpdateSourceKind.Of(order.Source).ListsInstalledPackages && order.Versions is null;
        if (!canCloseFindings || names is null || judged?.Holes is null or { Fixable: 0 })
        {
            return null;
        }

        var machines = new[] { target }.ToLookup(machine => machine.Cluster, machine => machine.Id);
        var lists = await grains.ListHoles(machines, withoutFix: false);
        return FixInstalls.OfNamed(lists.SelectMany(list => list.Holes), names, family) is [_, ..] fixes ? fixes : null;
    }

    // Its permission may have been taken back, and one that can't be read is none.
    private static async Task<Outcome<OutboxEntry>?> ReadRulesOfVm(this IGrainFactory grains, PatchSettings settings, OutboxEntry waited)
    {
        var operation = waited.Operation;
        if (await grains.Find(operation.Target, ClusterScope.All) is [var target])
        {
            return await grains.AddRules(waited.AsAsked(), target, await settings.For(ExceptionTarget.Of(operation)));
        }

        if (await grains.HasUnreadNode([operation.Cluster]))
        {
            return null;
        }

        return new Refusal(JobCode.NotOnNode, $"{operation.Name} is not known any more, so nothing is run in it.");
    }

    private static async Task<Outcome<OutboxEntry>> AddRules(
        this IGrainFactory grains, OutboxEntry entry, Target target, PatchSettings.Answers rules)
    {
        var groups = await grains.GroupsOf(rules.Groups.Rules, target);
        var guestSettings = GuestScopes.Of(rules.Groups.GuestSettings, target, groups);
        if (SourceRequests.Refused(entry.Operation, guestSettings) is { } switchedOff)
        {
            return switchedOff;
        }

        if (entry.Job is PatchVm job && target.Guest is { } vm)
        {
            var current = GuestScopes.Lowered(vm, rules.Groups.GuestSettings, guestSettings);
            var changes = entry.Operation.Work.ChangesMachine() || entry.Operation.Work is WorkKind.Download;
            if (GuestAgents.Refused(current, changes) is { } notAllowed)
            {
                return notAllowed;
            }

            entry = entry with { Job = job with { AsksSystem = GuestAgents.AsksSystem(vm) } };
        }

        if (entry.Operation.Work.IsOfRelease())
        {
            var withObstacles = ReleaseUpgrades.Apply(entry, target, (await grains.ReadView(target.Cluster)).Nodes);
            if (withObstacles.IsRefused)
            {
                return withObstacles;
            }

            entry = withObstacles.Value;
        }

        var never = ProtectionScopes.NeverRestarted(rules.Groups.Protections, target, groups);
        entry = entry.WithServiceRestart(rules.Groups.Rules.RestartsServices(groups), never);
        var forges = ForgeAnswers.None;
        if (ApplicationRules.AddressesToAsk(entry.Operation, target, guestSettings) is [_, ..] addresses)
        {
            forges = await grains.GetGrain<IForgesGrain>(0).Answers(addresses.ToArray(), guestSettings);
        }

        var ordered = ApplicationRules.Apply(entry, target, guestSettings, rules.Groups.Protections, groups, forges);
        if (ordered.IsRefused)
        {
            return ordered;
        }

        var known = (target.Guest?.Updates ?? target.Node.Updates).Of(entry.Operation.Source);
        var applications = (ordered.Value.Job as PatchJob)?.Applications;
        if (MinimumAge.RefuseUnseenVersion(entry.Operation, applications, known, guestSettings.MinimumAgeDays) is { } tooNew)
        {
            return tooNew;
        }

        var withCommands = UpdateCommands.Apply(ordered.Value, guestSettings);
        if (withCommands.IsRefused)
        {
            return withCommands;
        }

        var guarded = ProtectionScopes.Apply(withCommands.Value, target, rules.Groups.Protections, groups);
        if (guarded.IsRefused)
        {
            return guarded;
        }

        entry = guarded.Value;
        if (entry.Job.Protection is { } order && order.Policy.Saves() && await grains.HoldsServer(target))
        {
            var policy = order.Policy with { Rollback = RollbackRule.Never };
            entry = entry with
            {
                Job = entry.Job with { Protection = order with { Policy = policy, HoldsServer = true } },
                Operation = entry.Operation with { Protection = policy },
            };
        }

        var held = PatchEntries.Merge(DownloadRequests.WithDownloadFirst(entry, target), rules.Holds, rules.Groups.Rules.Holds(groups));
        if (held.IsRefused)
        {
            return held;
        }

        entry = IsOn(protection => protection.HoldBlacklisted) ? VersionBlocks.UseBlacklist(held.Value) : held.Value;
        return IsOn(protection => protection.BlockBadVersions) ? VersionBlocks.AddTo(entry) : entry;

        bool IsOn(Func<Protection, bool?> read) => ProtectionScopes.ResolveSwitch(rules.Groups.Protections, target, groups, read) is true;
    }
}
