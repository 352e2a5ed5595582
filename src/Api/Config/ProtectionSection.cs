using System.Text.Json;
using NannyOrleans.Api.Protections;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Silo.FeatureLevels;

namespace NannyOrleans.Api.Config;

/// <summary>The protections of a document: by <c>scope</c> for all guests or a group, by <c>machine</c> for one guest.</summary>
internal sealed class ProtectionSection(Draft draft) : ScopeSection(draft)
{
    public override string Name => "protections";

    public override string Kind => "protection";

    public override int? Most => ProtectionScopes.MaxCount;

    protected override Dictionary<string, Type> Shape { get; } = ShapeOf<Protection>("scope", "machine", "cluster");

    public override Task<List<Thing>> Stored()
    {
        var seen = Draft.Stored.Groups.Protections.Where(scope => IsSeen(scope.Key));
        return Task.FromResult(seen.Select(scope => ThingOf(scope.Key, scope.Value)).ToList());
    }

    public override async Task<Step?> Put(Entry entry, Thing? before)
    {
        var scope = entry.Key!;
        var protection = entry.As<Protection>();
        NoteProblems(entry);
        var after = ThingOf(scope, protection);
        var step = Change(before, after, "put-protection", () => Grain().Protect(scope, protection));
        if (entry.IsWrong || step is null || !entry.Passes(Planned.JudgeProtection(scope, protection, Who, entry.Errors), out var next))
        {
            return null;
        }

        if (entry.IsRefused(await Draft.Grains.RefusedByOlderRelease(protection)))
        {
            return null;
        }

        Planned = next;
        return step.WithDigests(before, after);
    }

    // A file with protections of its own may remove the details of one, but not a guest's snapshots.
    public override bool ServesKeptSchedule(Thing thing)
    {
        if (ProtectionScopes.GroupOf(thing.Key) is { } group && !Draft.File.HasGroup(group))
        {
            return false;
        }

        return thing.Key is ProtectionScopes.Default || Planned.Protections[thing.Key].Saves() || !Draft.File.ListEntries(Name).Any();
    }

    public override Step? Remove(Thing thing, Entry errors)
    {
        var (removed, kept) = SplitPruned<Protection>(thing);
        if (!errors.Passes(Planned.JudgeProtection(thing.Key, kept, Who, errors.Errors), out var next))
        {
            return null;
        }

        Planned = next;
        return Removal(removed, "delete-protection", () => Grain().Protect(thing.Key, kept)).WithDigests(removed, after: null);
    }

    // A protection names one wrong field at a time.
    private static void NoteProblems(Entry entry)
    {
        var rest = entry.Fields.DeepClone().AsObject();
        while (rest.Deserialize<Protection>(Fields.Json)!.Problem() is var (field, cure) && entry.Errors.TryAdd(field, [cure]))
        {
            rest.Remove(field);
        }
    }

    protected override async Task<string?> ScopeOf(Entry entry, string machine)
    {
        // The protection of a guest that is gone is exported with its id.
        if (Targets.ClusterOf(machine) is not null && Draft.Stored.Groups.Protections.ContainsKey(machine) && IsSeen(machine))
        {
            return machine;
        }

        var target = Draft.Names.Find(entry);
        if (target is null or { Guest: not null })
        {
            return target?.Id;
        }

        var (guest, problem) = await Draft.Grains.ResolveGuest(target.Id, Who with { Needed = Permissions.View });
        if (guest is null)
        {
            entry.Errors["machine"] = [problem!.ProblemDetails.Detail!.Replace(target.Id, machine, StringComparison.Ordinal)];
        }

        return guest?.Id;
    }

    private bool IsSeen(string scope) =>
        Targets.ClusterOf(scope) is { } cluster ? Who.ClusterScope.Sees(cluster) : Who.ClusterScope.Clusters is null;
}
