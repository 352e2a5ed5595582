using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The guests of a schedule that can't have their protection. Its preview and its run decide alike.</summary>
/// <param name="schedule">The schedule.</param>
/// <param name="fleet">The fleet as it is now.</param>
/// <param name="scopes">The protections by scope.</param>
public sealed class RunProtection(Schedule schedule, IReadOnlyList<FleetMember> fleet, IReadOnlyDictionary<string, Protection> scopes)
{
    /// <summary>Skips the targets whose update would be refused.</summary>
    public RunTarget[] Skip(IEnumerable<RunTarget> targets)
    {
        var updated = fleet.Where(_ => schedule.Action is ScheduleAction.PatchGuests or ScheduleAction.PatchMachines);
        var refusals = new Dictionary<string, Refusal>();
        foreach (var member in updated)
        {
            if (member.Gap(scopes, AskedFor(member)) is { StopsUpdates: true } gap)
            {
                refusals[member.Target.Id] = new(member.Around?.WatchOnly?.Code ?? JobCode.NoProtection, gap.Message);
            }
        }

        var members = updated.ToLookup(member => member.Target.Id);
        return [.. targets.Select(target => target.IsOpen ? target.Skip(RefusalOf(target)) : target)];

        Refusal? RefusalOf(RunTarget target)
        {
            if (refusals.TryGetValue(target.Id, out var refusal))
            {
                return refusal;
            }

            var member = members[target.Id].FirstOrDefault();
            return UpdateSourceKind.Of(target.Source).NeedsProtection && member is not null ? OfApplications(member) : null;
        }
    }

    /// <summary>Lists the gaps of the targets; for a rolling update, those of the guests that it updates before them.</summary>
    public ProtectionGap[] Gaps(IEnumerable<RunTarget> targets)
    {
        var ids = targets.Select(target => target.Id).ToHashSet();
        if (schedule.Action is ScheduleAction.PatchGuests or ScheduleAction.PatchMachines)
        {
            var members = fleet.Where(member => !member.Target.IsHost && ids.Contains(member.Target.Id));
            if (schedule.Patch.Work.IsOfRelease())
            {
                var gaps = members.Select(member => member.Gap(scopes, AskedFor(member))).OfType<ProtectionGap>();
                return [.. gaps.Select(gap => gap with { Choices = [.. gap.Choices.Where(way => way.Code != ProtectionChoice.Without)] })];
            }

            return members.Gaps(scopes, schedule.Patch.Protection);
        }

        return GuestsBefore(ids).Gaps(scopes, schedule.Campaign?.Protection);
    }

    /// <summary>Counts the same guests by what they have when an update breaks them; null when it updates no guest.</summary>
    public WaysBack? WaysBackOf(IEnumerable<RunTarget> targets)
    {
        var ids = targets.Select(target => target.Id).ToHashSet();
        if (schedule.Action is not ScheduleAction.PatchGuests)
        {
            var guests = GuestsBefore(ids).ToArray();
            return guests is [] ? null : WaysBack.Of(guests, scopes, _ => schedule.Campaign?.Protection);
        }

        var members = fleet.Where(member => ids.Contains(member.Target.Id));
        var isAlwaysProtected = schedule.Patch.SourceNames().All(name => UpdateSourceKind.Of(name).NeedsProtection);
        return WaysBack.Of(members, isAlwaysProtected ? ProtectionScopes.TurnedOn(scopes) : scopes, AskedFor);
    }

    private IEnumerable<FleetMember> GuestsBefore(HashSet<string> hosts)
    {
        if (schedule.Campaign is not { } order)
        {
            return [];
        }

        var guests = fleet.Where(member => member.Target.IsHost && hosts.Contains(member.Target.Id))
            .Select(host => host.Target.Node)
            .Where(node => order.Nodes?.Contains(node.Name) is not false)
            .SelectMany(node => GuestPatches.Of(order, node) ?? [])
            .Select(guest => guest.Target)
            .ToHashSet();
        return fleet.Where(member => guests.Contains(member.Target.Id));
    }

    private Protection? AskedFor(FleetMember member) => ReleaseSchedules.ProtectionOf(schedule, member, scopes);

    // They always need a snapshot or backup, also where packages are updated without one.
    private Refusal? OfApplications(FleetMember member)
    {
        const string Why = "An application is only updated after a snapshot or backup";
        var asked = schedule.Patch.Protection ?? new();
        var ofScopes = member.Guest is { } guest ? ProtectionScopes.Of(scopes, guest.Id, member.Groups) : new();
        var method = asked.Method ?? ofScopes.Method ?? ProtectionMethod.SnapshotOrBackup;
        if (method is ProtectionMethod.None)
        {
            return new(JobCode.NoProtection, $"{Why}, and {member.Name} has the method none. Choose another method for it.");
        }

        if (member.Gap(scopes, asked with { Method = method, Need = ProtectionNeed.Required }) is { } gap)
        {
            return new(JobCode.NoProtection, $"{Why}, and {member.Name} can't have one: {gap.Cause}.");
        }

        return null;
    }
}
