using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Silo;

namespace NannyOrleans.Api.Schedules;

/// <summary>
/// Looks ahead for schedules. That takes all machines of their clusters, so a large fleet is read less often than pages ask: 5 ms for
/// each machine.
/// </summary>
internal sealed class Previews(
    IGrainFactory grains, ScheduleTicks ticks, UpdateSources sources, IConfiguration configuration, TimeProvider clock)
{
    private readonly int perHost = SiloOptions.Read(configuration).GuestJobsAtOnce;
    private readonly Lock gate = new();
    private Task<Selections>? last;

    /// <summary>
    /// The previews of the schedules that a person sees. Of one that also works in other clusters, that is the part in the person's own.
    /// </summary>
    public async Task<Preview[]> For(Rights rights, ScheduleBook book)
    {
        if (book.Schedules.Count is 0)
        {
            return [];
        }

        var selected = await Current(book);
        var seen = book.Schedules.Where(schedule => Sees(rights, schedule, selected));
        return await Task.WhenAll(seen.Select(schedule => PreviewOf(schedule, rights, book, selected)));
    }

    /// <summary>The names of the schedules that a person sees, whole or in part.</summary>
    public async Task<HashSet<string>> NamesFor(Rights rights, ScheduleBook book)
    {
        IEnumerable<Schedule> seen = book.Schedules;
        if (!book.Schedules.All(schedule => SeesWhole(rights, schedule)))
        {
            var selected = await Current(book);
            seen = seen.Where(schedule => Sees(rights, schedule, selected));
        }

        return [.. seen.Select(schedule => schedule.Name)];
    }

    /// <summary>All hosts, guests and other machines.</summary>
    public async Task<IReadOnlyList<FleetMember>> Fleet(ScheduleBook book) => (await Current(book, needsWholeFleet: true)).Fleet;

    /// <summary>The members of a group that is not saved.</summary>
    public async Task<IEnumerable<FleetMember>> MembersOf(Group group)
    {
        var part = await grains.ClustersThatMayHave([group.Members]);
        var fleet = part?.Length <= FleetParts.MostAskedSingly ? await Read(new([]), part) : await Fleet(await grains.Book().Get());
        var isMember = AgentFilter.ParseStored(group.Members).Test!;
        return fleet.Where(member => member.Rows.Any(isMember));
    }

    /// <summary>Looks ahead for a schedule that is not saved, as if it were saved now, switched on and not paused.</summary>
    public async Task<SchedulePreview> OfDraft(Schedule draft, Rights rights, ScheduleBook book, bool turnsProtectionOn)
    {
        const int RunsShown = 3;
        var groups = await grains.GetGrain<IGroupsGrain>(0).All();
        var fleet = await FleetOf(draft, groups.Rules, book);
        var durations = await grains.GetGrain<IDurationsGrain>(0).Of(draft.Action);
        var scopes = turnsProtectionOn ? ProtectionScopes.TurnedOn(groups.Protections) : groups.Protections;
        var selection = SelectionOf(draft, fleet, scopes, durations);
        var context = new ScheduleContext(book with { PausedBy = null }, draft with { Enabled = true }, rights, clock.GetUtcNow());
        var runs = new Preview(context, selection.Targets, groups.Rules, perHost).NextRuns(RunsShown).ToArray();

        // The list of runs names the freezes, so the machines are shown as they are without them.
        var unfrozen = new Preview(context with { Book = new() }, selection.Targets, groups.Rules, perHost);
        var members = fleet.DistinctBy(member => member.Target.Id).ToDictionary(member => member.Target.Id);
        var machines = unfrozen.TargetsOf(unfrozen.Next ?? new Period(context.Now, context.Now + draft.Length))
            .GroupBy(target => target.Id)
            .Select(tasks => MachineOutlook.Of([.. tasks], members[tasks.Key], draft, scopes));
        return new(MatchingMachines.Of([.. machines]), runs) { Understood = UnderstoodTimes.Of(draft, context.Now) };
    }

    /// <summary>True when two schedules, saved or not, would disturb the same machine if they ran at the same time.</summary>
    public async Task<bool> ShareMachines(Schedule one, Schedule other, ScheduleBook book)
    {
        var groups = await grains.GetGrain<IGroupsGrain>(0).All();
        return (await Select(one)).SharesMachinesWith(await Select(other));

        async Task<Preview> Select(Schedule schedule)
        {
            var fleet = await FleetOf(schedule, groups.Rules, book);
            var durations = await grains.GetGrain<IDurationsGrain>(0).Of(schedule.Action);
            var targets = SelectionOf(schedule, fleet, groups.Protections, durations).Targets;
            return new(new(book, schedule, Owner: null, clock.GetUtcNow()), targets, groups.Rules, perHost);
        }
    }

    /// <summary>True when a person sees all clusters that a schedule may work in.</summary>
    public static bool SeesWhole(Rights rights, Schedule schedule) => rights.OnAll(schedule.Clusters).HasFlag(Permissions.View);

    private static bool Sees(Rights rights, Schedule schedule, Selections selected) =>
        SeesWhole(rights, schedule) || selected.BySchedule[schedule.Id].Reached.Any(rights.ClusterScope.Sees);

    private async Task<Preview> PreviewOf(Schedule schedule, Rights rights, ScheduleBook book, Selections selected)
    {
        var owner = await ticks.OwnerOf(schedule);
        var context = await grains.WithRing(new ScheduleContext(book, schedule, owner, clock.GetUtcNow()));
        context = context with { CatchUpWindow = (await grains.ReadCatchUp(schedule))?.Window };
        var selection = selected.BySchedule[schedule.Id];
        if (SeesWhole(rights, schedule))
        {
            return new Preview(context, selection.Targets, selected.Rules, perHost)
            {
                Gaps = selection.Gaps,
                WaysBack = selection.WaysBack,
                LeftOut = selection.LeftOut,
            };
        }

        var clusterScope = rights.ClusterScope;
        RunTarget[] seen = [.. selection.Targets.Where(target => clusterScope.Sees(target))];
        return new Preview(context with { Ring = ScopedSchedules.Of(context.Ring) }, seen, selected.Rules, perHost)
        {
            Gaps = [.. selection.Gaps.Where(gap => Targets.ClusterOf(gap.Id) is { } cluster && clusterScope.Sees(cluster))],
            IsPartial = true,
        };
    }

    private async Task<IReadOnlyList<FleetMember>> FleetOf(Schedule draft, GroupRules rules, ScheduleBook book)
    {
        var part = await PartOf(draft, rules);
        if (part is null || part.Count > FleetParts.MostAskedSingly)
        {
            // A group that was made a moment ago may not be in the fleet that is kept.
            var selected = await Current(book, needsWholeFleet: true);
            if (rules.All.Select(Members).SequenceEqual(selected.Rules.All.Select(Members)))
            {
                return selected.Fleet;
            }
        }

        return await Read(rules, part);

        static (string, string) Members(Group group) => (group.Name, group.Members);
    }

    // The clusters in which a schedule may select something; null for all.
    private async Task<IReadOnlyList<ClusterId>?> PartOf(Schedule schedule, GroupRules rules)
    {
        if (schedule.Clusters is not [])
        {
            return schedule.Clusters;
        }

        if (schedule.Groups is not [])
        {
            return await grains.ClustersThatMayHave(schedule.Groups.Select(rules.Find).OfType<Group>().Select(group => group.Members));
        }

        var hasFilter = schedule.Filter is not null && AgentFilter.ParseStored(schedule.Filter).Problem is null;
        return hasFilter ? await grains.ClustersThatMayHave([schedule.Filter!]) : null;
    }

    private async Task<IReadOnlyList<FleetMember>> Read(GroupRules rules, IReadOnlyList<ClusterId>? part) =>
        part is [] ? [] : await grains.ReadMembers(rules, part ?? []);

    private async Task<Selections> Current(ScheduleBook book, bool needsWholeFleet = false)
    {
        var selected = await Recent(book, needsWholeFleet);
        if (!selected.IsFor(book, needsWholeFleet))
        {
            return await Select(book, needsWholeFleet);
        }

        return selected;
    }

    private Task<Selections> Recent(ScheduleBook book, bool needsWholeFleet)
    {
        lock (gate)
        {
            if (last is not null && CanReuse(last, book, needsWholeFleet))
            {
                return last;
            }

            last = Select(book, needsWholeFleet);
            return last;
        }
    }

    private bool CanReuse(Task<Selections> selecting, ScheduleBook book, bool needsWholeFleet)
    {
        if (!selecting.IsCompleted)
        {
            return true;
        }

        if (!selecting.IsCompletedSuccessfully)
        {
            return false;
        }

        var selected = selecting.Result;
        return selected.IsFor(book, needsWholeFleet) && clock.GetUtcNow() < selected.Until;
    }

    private async Task<Selections> Select(ScheduleBook book, bool needsWholeFleet)
    {
        var groups = await grains.GetGrain<IGroupsGrain>(0).All();
        var rules = groups.Rules;
        var parts = needsWholeFleet ? [null] : await Task.WhenAll(book.Schedules.Select(schedule => PartOf(schedule, rules)));
        var isWhole = parts.Contains(null);
        var fleet = await Read(rules, isWhole ? null : [.. parts.SelectMany(part => part!).Distinct()]);
        var durations = new Dictionary<ScheduleAction, Durations>();
        foreach (var action in book.Schedules.Select(schedule => schedule.Action).Distinct())
        {
            durations[action] = await grains.GetGrain<IDurationsGrain>(0).Of(action);
        }

        var bySchedule = book.Schedules.ToDictionary(
            schedule => schedule.Id, schedule => SelectionOf(schedule, fleet, groups.Protections, durations[schedule.Action]));
        return new(book.Revision, clock.GetUtcNow().AddMilliseconds(5 * fleet.Count), rules, fleet, bySchedule) { IsWhole = isWhole };
    }

    private Selection SelectionOf(
        Schedule schedule, IReadOnlyList<FleetMember> fleet, IReadOnlyDictionary<string, Protection> scopes, Durations durations)
    {
        var chosen = sources.Of(schedule.Patch);
        if (chosen.IsRefused)
        {
            return new([], [], []);
        }

        var protection = new RunProtection(schedule, fleet, scopes);
        var targets = protection.Skip(RunTargets.Of(schedule, chosen.Value, fleet, durations));
        return new(targets, protection.Gaps(targets), ScopedSchedules.Reached(schedule, targets, chosen.Value, fleet, durations))
        {
            WaysBack = protection.WaysBackOf(targets),
            LeftOut = FoundSources.LeftOutBy(schedule, fleet),
        };
    }

    private sealed record Selection(RunTarget[] Targets, ProtectionGap[] Gaps, HashSet<ClusterId> Reached)
    {
        public WaysBack? WaysBack { get; init; }

        public string[] LeftOut { get; init; } = [];
    }

    private sealed record Selections(
        long Revision, DateTimeOffset Until, GroupRules Rules, IReadOnlyList<FleetMember> Fleet, Dictionary<JobId, Selection> BySchedule)
    {
        /// <summary>False when only the clusters of the schedules were read.</summary>
        public bool IsWhole { get; init; }

        public bool IsFor(ScheduleBook book, bool needsWholeFleet) => Revision == book.Revision && (IsWhole || !needsWholeFleet);
    }
}
