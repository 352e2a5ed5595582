using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Settings;

/// <summary>Counts the machines that changed settings reach. The fleet is read once, and only when there is something to count.</summary>
/// <param name="grains">The control plane.</param>
/// <param name="clusters">The clusters that count, which the caller must see; none for all.</param>
internal sealed class ReachCount(IGrainFactory grains, IReadOnlyList<ClusterId> clusters)
{
    private static readonly (string Name, Func<GuestAccess, bool> IsGiven)[] Permissions =
    [
        ("The permission for commands", access => access.AllowsCommands),
        ("The permission to check through the guest agent", access => access.GuestAgent is not GuestAgentUse.Off),
        ("The permission to update through the guest agent", access => access.GuestAgent is GuestAgentUse.Updates),
        ("The permission to ask forges", access => access.AsksForges),
        ("The permission to ask registries", access => !access.SkipsRegistries),
    ];

    private IReadOnlyList<FleetMember>? fleet;

    /// <summary>Counts in the clusters that a setting has before and after a change.</summary>
    public static ReachCount In(IGrainFactory grains, IReadOnlyList<ClusterId> before, IReadOnlyList<ClusterId> after) =>
        new(grains, before is [] || after is [] ? [] : [.. before.Union(after)]);

    /// <summary>Compares two selections; null when the second reaches no further.</summary>
    public async Task<Widening?> Of(MachineSelection before, MachineSelection after)
    {
        if (after.Definition is not null && after.Definition == before.Definition && after.Breadth == before.Breadth)
        {
            return null;
        }

        fleet ??= await grains.ReadMembers(new([]), clusters);
        return after.Beyond(before, fleet);
    }

    /// <summary>The same as a sentence about a setting, such as "Schedule weekly".</summary>
    public async Task<string?> InWords(string setting, MachineSelection before, MachineSelection after) =>
        (await Of(before, after))?.InWords(setting);

    /// <summary>Says what else reaches further after a change of groups or guest settings: permissions, then schedules.</summary>
    /// <param name="before">The groups and guest settings before.</param>
    /// <param name="after">The same afterwards.</param>
    /// <param name="schedules">The schedules that do not change themselves.</param>
    public async Task<List<string>> Consequences(GroupsState before, GroupsState after, IEnumerable<Schedule> schedules)
    {
        var sentences = new List<string?>();
        if (before.GuestSettings is not null || after.GuestSettings is not null)
        {
            foreach (var (name, isGiven) in Permissions)
            {
                var old = MachineSelection.Of(before.GuestRules, isGiven);
                sentences.Add(await InWords(name, old, MachineSelection.Of(after.GuestRules, isGiven)));
            }
        }

        foreach (var schedule in schedules.Where(schedule => schedule.Groups.Any(HasOtherMembers)))
        {
            var old = MachineSelection.Of(schedule, before.Rules);
            sentences.Add(await InWords($"Schedule {schedule.Name}", old, MachineSelection.Of(schedule, after.Rules)));
        }

        return [.. sentences.OfType<string>()];

        bool HasOtherMembers(string group) => before.Rules.Find(group)?.Members != after.Rules.Find(group)?.Members;
    }

    /// <summary>The same as one text; null when nothing reaches further.</summary>
    public async Task<string?> ConsequencesInWords(GroupsState before, GroupsState after, IEnumerable<Schedule> schedules)
    {
        var sentences = await Consequences(before, after, schedules);
        return sentences is [] ? null : string.Join(' ', sentences);
    }
}
