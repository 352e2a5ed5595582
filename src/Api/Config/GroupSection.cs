using NannyOrleans.Api.Groups;
using NannyOrleans.Api.PackageHolds;
using NannyOrleans.Api.Protections;
using NannyOrleans.Contracts.Groups;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;

namespace NannyOrleans.Api.Config;

/// <summary>The groups of a document.</summary>
internal sealed class GroupSection(Draft draft) : Section(draft)
{
    public override string Name => "groups";

    public override string Kind => "group";

    public override int? Most => GroupRules.MaxCount;

    // Whoever sees single clusters is shown groups that are cut to those, and must not save them so.
    public override Powers ReadWith => Powers.View;

    protected override Dictionary<string, Type> Shape { get; } = ShapeOf<GroupSpec>();

    private GroupsState Planned => Draft.Planned.Groups;

    public override Task<List<Thing>> Stored() => Task.FromResult(Draft.Stored.Groups.Groups.Select(ThingOf).ToList());

    public override async Task<Step?> Put(Entry entry, Thing? before)
    {
        var group = entry.As<GroupSpec>().Read(entry.Errors, entry.Key!);
        var step = Change(before, ThingOf(group), "put-group", () => Draft.Real.GetGrain<IGroupsGrain>(0).Put(group));
        if (step is null && !entry.IsWrong)
        {
            return null;
        }

        var next = Planned.Rules.With(group);
        entry.IsRefused(next.Refusal);
        entry.IsRefused(Who.Refused([]) ?? await Draft.Real.RefusedMembers(Who, group.Name, group));
        if (!entry.IsWrong && HasGuestSettings(group.Name))
        {
            entry.IsRefused(GuestSettingsChecks.Refused(group));
        }

        if (entry.IsWrong || entry.IsRefused(await Draft.Grains.TooManyWith(group, Draft.Clock.GetUtcNow())))
        {
            return null;
        }

        if (await Draft.Real.List(new(group.Members, Sort: null, Take: 0, Deleted: false), Who.Sight) is { Total: 0 })
        {
            entry.Warnings.Add("It has no member now. Check the spelling of its tags, pools, names and filter.");
        }

        Plan(next.Value!);
        return step;
    }

    public override MachineSelection? SelectionOf(string name, Stores stores) => MachineSelection.Of(stores.Groups.Rules.Find(name));

    public override void StandIn(string key)
    {
        if (Planned.Rules.Find(key) is null)
        {
            Plan([.. Planned.Groups, new(key) { Tags = ["stand-in"] }]);
        }
    }

    public override Step? Remove(Thing thing, Entry errors)
    {
        var name = thing.Key;
        if (errors.IsRefused(Who.Refused([])))
        {
            return null;
        }

        if (UsersOf(name).FirstOrDefault() is { } user)
        {
            errors.IsRefused(new Refusal("in-use", $"{user} uses it. Change that, or add the group to the file."));
            return null;
        }

        Plan([.. Planned.Groups.Where(group => group.Name != name)]);
        return Removal(thing, "delete-group", () => Draft.Real.GetGrain<IGroupsGrain>(0).Remove(name));
    }

    private static Thing ThingOf(Group group) =>
        new(group.Name, Fields.Of([], GroupSpec.Of(group)).Without(Fields.Of([], GroupSpec.Of(new(string.Empty)))));

    // A group's protection would go with it, though the file has it.
    private IEnumerable<string> UsersOf(string name) =>
    [
        .. Planned.Groups.Where(group => group.After.Contains(name)).Select(group => $"Group {group.Name}"),
        .. Draft.Planned.Book.Schedules.Where(schedule => schedule.Groups.Contains(name)).Select(schedule => $"Schedule {schedule.Name}"),
        .. Draft.Planned.Book.Freezes.Where(freeze => freeze.Groups.Contains(name)).Select(freeze => $"Freeze {freeze.Name}"),
        .. Planned.Protections.Keys.Where(scope => scope == ProtectionScopes.Group + name).Select(_ => "A protection"),
        .. HasGuestSettings(name) ? ["A guest setting"] : Array.Empty<string>(),
        .. Draft.Planned.Alerts.UsersOf(name),
    ];

    private bool HasGuestSettings(string name) => Planned.GuestSettings?.ContainsKey(ProtectionScopes.Group + name) is true;

    // A new state, since a copy would keep the rules that were made of the old groups.
    private void Plan(IReadOnlyList<Group> groups) => Draft.Planned = Draft.Planned with
    {
        Groups = new() { Groups = groups, Protections = Planned.Protections, GuestSettings = Planned.GuestSettings },
    };
}
