using NannyOrleans.Api.Groups;
using NannyOrleans.Contracts.Groups;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Grains.Groups;

namespace NannyOrleans.Api.Config;

/// <summary>The groups of a document.</summary>
internal sealed class GroupSection(Draft draft) : Section(draft)
{
    public override string Name => "groups";

    public override string Kind => "group";

    public override int? Most => GroupRules.MaxCount;

    // Whoever sees single clusters is shown groups that are cut to those, and must not save them so.
    public override Permissions ReadWith => Permissions.View;

    protected override Dictionary<string, Type> Shape { get; } = ShapeOf<GroupSpec>();

    private GroupsState Planned
    {
        get => Draft.Planned.Groups;
        set => Draft.Planned = Draft.Planned with { Groups = value };
    }

    public override Task<List<Thing>> Stored() => Task.FromResult(Draft.Stored.Groups.Groups.Select(ThingOf).ToList());

    public override async Task<Step?> Put(Entry entry, Thing? before)
    {
        var group = entry.As<GroupSpec>().Read(entry.Errors, entry.Key!);
        var step = Change(before, ThingOf(group), "put-group", () => Draft.Grains.GetGrain<IGroupsGrain>(0).Put(group));
        if (entry.IsWrong)
        {
            // A file is told of all its errors at once.
            entry.IsRefused(Planned.Rules.With(group).Refusal);
            entry.IsRefused(Who.Refused([]));
            return null;
        }

        var now = Draft.Clock.GetUtcNow();
        if (step is null || !entry.Passes(await group.Judge(Planned, Draft.Planned.Holds, Who, Draft.Grains, now), out var next))
        {
            return null;
        }

        if (await group.HasNoMember(Who, Draft.Grains))
        {
            entry.Warnings.Add("It has no member now. Check the spelling of its tags, pools, names and filter.");
        }

        Planned = next;
        return step;
    }

    public override MachineSelection? SelectionOf(string name, Stores stores) => MachineSelection.Of(stores.Groups.Rules.Find(name));

    public override void StandIn(string key)
    {
        if (Planned.Rules.Find(key) is null)
        {
            Planned = GroupsState.Of([.. Planned.Groups, new(key) { Tags = ["stand-in"] }], Planned.Protections, Planned.GuestSettings);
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

        Planned = Planned.Without(name).Value!;
        return Removal(thing, "delete-group", () => Draft.Grains.GetGrain<IGroupsGrain>(0).Remove(name));
    }

    private static Thing ThingOf(Group group) =>
        new(group.Name, Fields.Of([], GroupSpec.Of(group)).Without(Fields.Of([], GroupSpec.Of(new(string.Empty)))));

    // A group's protection would go with it, though the file has it.
    private IEnumerable<string> UsersOf(string name) =>
    [
        .. Planned.Groups.Where(group => group.After.Contains(name)).Select(group => $"Group {group.Name}"),
        .. Draft.Planned.Book.UsersOf(name, Draft.Planned.Alerts),
        .. Planned.Protections.Keys.Where(scope => scope == ProtectionScopes.Group + name).Select(_ => "A protection"),
        .. (Planned.GuestSettings?.Keys ?? []).Where(scope => scope == ProtectionScopes.Group + name).Select(_ => "A guest setting"),
    ];
}
