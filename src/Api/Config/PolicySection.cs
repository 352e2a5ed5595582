using NannyOrleans.Api.Agents;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.FeatureLevels;

namespace NannyOrleans.Api.Config;

/// <summary>The machines of a document whose update policy is not automatic. Tags are Proxmox VE's, so they are not exported.</summary>
internal sealed class PolicySection(Draft draft) : Section(draft)
{
    private const string Field = "policy";

    public override string Name => "update_policies";

    public override string Kind => "update policy";

    protected override Dictionary<string, Type> Shape { get; } = new()
    {
        ["machine"] = typeof(string),
        ["cluster"] = typeof(string),
        [Field] = typeof(string),
    };

    // The name of a machine inside a VM means the VM, which has the same policy.
    public override Task<List<Thing>> Stored() => Task.FromResult(
        Draft.Names.All.Where(target => target is { Machine.Vm: null } or { Machine: null } && target.Guest?.DeletedAt is null)
            .Where(target => ReadOwn(target) is not null).Select(target => CreateThing(target, ReadOwn(target)!.Value)).ToList());

    public override Task Identify(IReadOnlyList<Entry> entries)
    {
        foreach (var entry in entries)
        {
            entry.Key = Draft.Names.Find(entry)?.Id;
        }

        return Task.CompletedTask;
    }

    public override async Task<Step?> Put(Entry entry, Thing? before)
    {
        var target = Draft.Names.WithId(entry.Key!)!;
        if (UpdatePolicies.Parse(entry.Text(Field)) is not { } policy)
        {
            entry.Errors[Field] = [UpdatePolicies.Choices];
            return null;
        }

        var step = Change(before, CreateThing(target, policy), "annotate", () => Store(target, policy));
        if (step is null || (before is null && policy is UpdatePolicy.Automatic) || entry.IsRefused(Who.Refused(target.Cluster))
            || entry.IsRefused(await Draft.Grains.RefusedByOlderRelease("Setting an update policy")))
        {
            return null;
        }

        return step;
    }

    public override Step? Remove(Thing thing, Entry errors)
    {
        var target = Draft.Names.WithId(thing.Key)!;
        if (errors.IsRefused(Who.Refused(target.Cluster)))
        {
            return null;
        }

        return Removal(thing, "annotate", () => Store(target, UpdatePolicy.Automatic));
    }

    private static UpdatePolicy? ReadOwn(Target target) => target.Guest is { } guest ? guest.OwnPolicy : target.Node.OwnPolicy;

    private Task<Domain.Refusal?> Store(Target target, UpdatePolicy policy) =>
        Draft.Grains.Annotate(target, Annotations.CreateChange(policy));

    private Thing CreateThing(Target target, UpdatePolicy policy)
    {
        var fields = Draft.Names.Machine(target, target.Id);
        var name = Thing.MachineOf(fields);
        fields[Field] = policy.Spell();
        return new(target.Id, name, fields);
    }
}
