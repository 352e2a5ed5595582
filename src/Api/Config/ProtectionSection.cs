using System.Text.Json;
using System.Text.Json.Nodes;
using NannyOrleans.Api.Protections;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Config;

/// <summary>The protections of a document: by <c>scope</c> for all guests or a group, by <c>machine</c> for one guest.</summary>
internal sealed class ProtectionSection(Draft draft) : Section(draft)
{
    public override string Name => "protections";

    public override string Kind => "protection";

    protected override Dictionary<string, Type> Shape { get; } = ShapeOf<Protection>("scope", "machine", "cluster");

    private IReadOnlyDictionary<string, Protection> Planned
    {
        get => Draft.Planned.Groups.Protections;
        set => Draft.Planned = Draft.Planned with { Groups = Draft.Planned.Groups with { Protections = value } };
    }

    public override Task<List<Thing>> Stored()
    {
        var seen = Draft.Stored.Groups.Protections.Where(scope => IsSeen(scope.Key));
        return Task.FromResult(seen.Select(scope => ThingOf(scope.Key, scope.Value)).ToList());
    }

    public override async Task Identify(IReadOnlyList<Entry> entries)
    {
        foreach (var entry in entries)
        {
            var scope = entry.Text("scope");
            var machine = entry.Text("machine");
            if (scope is not null && (machine ?? entry.Text("cluster")) is not null)
            {
                entry.Errors["scope"] = ["Give either scope, or machine and cluster."];
            }
            else if (machine is not null)
            {
                entry.Key = await GuestOf(entry, machine);
            }
            else if (scope is ProtectionScopes.Default || IsOfGroup(scope))
            {
                entry.Key = scope;
            }
            else
            {
                entry.Errors["scope"] =
                    ["It must be default, or group: and the name of a group, such as group:web. For one guest, use machine."];
            }
        }
    }

    public override Task<Step?> Put(Entry entry, Thing? before)
    {
        var scope = entry.Key!;
        var protection = entry.As<Protection>();
        NoteProblems(entry);
        var step = Change(before, ThingOf(scope, protection), "put-protection", () => Grain().Protect(scope, protection));
        if (entry.IsWrong || step is null)
        {
            return Task.FromResult<Step?>(null);
        }

        if (ProtectionSums.Problem(Planned, scope, protection) is var (list, limit))
        {
            entry.Errors[list] = [limit];
        }

        var next = new Dictionary<string, Protection>(Planned) { [scope] = protection };
        entry.IsRefused(ProtectionScopes.TooMany(next.Count));
        entry.IsRefused(Who.RefusedProtection(scope, Planned.GetValueOrDefault(scope), protection));
        if (entry.IsWrong)
        {
            return Task.FromResult<Step?>(null);
        }

        Planned = next;
        return Task.FromResult<Step?>(step);
    }

    public override Step? Remove(Thing thing, Entry errors)
    {
        if (errors.IsRefused(Who.RefusedProtection(thing.Key, Planned[thing.Key], null)))
        {
            return null;
        }

        Planned = Planned.Where(scope => scope.Key != thing.Key).ToDictionary();
        return Removal(thing, "delete-protection", () => Grain().Protect(thing.Key, null));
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

    private async Task<string?> GuestOf(Entry entry, string machine)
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

        var (guest, problem) = await Draft.Real.ResolveGuest(target.Id, Who with { Needed = Powers.View });
        if (guest is null)
        {
            entry.Errors["machine"] = [problem!.ProblemDetails.Detail!.Replace(target.Id, machine, StringComparison.Ordinal)];
        }

        return guest?.Id;
    }

    private bool IsOfGroup(string? scope) => Draft.Planned.Groups.Groups.Any(group => ProtectionScopes.Group + group.Name == scope);

    private IGroupsGrain Grain() => Draft.Real.GetGrain<IGroupsGrain>(0);

    private bool IsSeen(string scope) => Targets.ClusterOf(scope) is { } cluster ? Who.Sight.Sees(cluster) : Who.Sight.Clusters is null;

    private Thing ThingOf(string scope, Protection protection)
    {
        if (Targets.ClusterOf(scope) is null)
        {
            return new(scope, Fields.Of(new JsonObject { ["scope"] = scope }, protection));
        }

        var machine = Draft.Names.Machine(Draft.Names.WithId(scope), scope);
        return new(scope, Thing.MachineOf(machine), Fields.Of(machine, protection));
    }
}
