using System.Text.Json;
using System.Text.Json.Nodes;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Groups;

namespace NannyOrleans.Api.Config;

/// <summary>Settings that are known by <c>scope</c> for all guests or a group, and by <c>machine</c> for one guest.</summary>
internal abstract class ScopeSection(Draft draft) : Section(draft)
{
    protected GroupsState Planned
    {
        get => Draft.Planned.Groups;
        set => Draft.Planned = Draft.Planned with { Groups = value };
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
                entry.Key = await ScopeOf(entry, machine);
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

    public override bool IsNewerThanFile(Thing thing)
    {
        var unknown = FindUnknown(thing);
        var settings = thing.Fields.Select(field => field.Key).Except(["scope", "machine", "cluster"]);
        return unknown.Count > 0 && settings.All(unknown.ContainsKey);
    }

    public override IEnumerable<string> ListKeptFields(Thing thing) => FindUnknown(thing).Select(field => field.Key);

    /// <summary>Splits a pruned scope into what is removed, and the settings that stay because the file is too old to know them.</summary>
    protected (Thing Removed, T? Kept) SplitPruned<T>(Thing thing)
        where T : class
    {
        var unknown = FindUnknown(thing);
        var removed = thing with { Fields = thing.Fields.DeepClone().AsObject().Without(unknown) };
        return (removed, unknown.Count > 0 ? unknown.Deserialize<T>(Fields.Json) : null);
    }

    /// <summary>The scope of an entry's machine; null when an error says why it has none.</summary>
    protected abstract Task<string?> ScopeOf(Entry entry, string machine);

    protected IGroupsGrain Grain() => Draft.Grains.GetGrain<IGroupsGrain>(0);

    protected Thing ThingOf<T>(string scope, T settings)
    {
        if (ProtectionScopes.IsWide(scope))
        {
            return new(scope, Fields.Of(new JsonObject { ["scope"] = scope }, settings));
        }

        // The name of a machine inside a VM means the VM, which is another scope.
        var target = Draft.Names.WithId(scope);
        var machine = Draft.Names.Machine(target?.Machine?.Vm is null ? target : null, scope);
        return new(scope, Thing.MachineOf(machine), Fields.Of(machine, settings));
    }

    // A group that is pruned takes all its settings with it.
    private JsonObject FindUnknown(Thing thing)
    {
        var unknown = new JsonObject();
        if (ProtectionScopes.GroupOf(thing.Key) is not { } group || Draft.File.HasGroup(group))
        {
            Draft.File.KeepUnknown(Name, thing.Fields, unknown);
        }

        return unknown;
    }

    private bool IsOfGroup(string? scope) => Planned.Groups.Any(group => ProtectionScopes.Group + group.Name == scope);
}
