using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Machines;

/// <summary>A host, container, VM or other machine, as <c>GET /api/agents</c> has it.</summary>
/// <param name="Row">All its fields.</param>
internal sealed record Machine(JsonObject Row)
{
    public string Id => Text("id") ?? string.Empty;

    public string Name => Text("name") ?? Text("hostname") ?? Id;

    public IReadOnlyList<string> Tags => [.. (Row["tags"] as JsonArray ?? []).Select(tag => Listing.Plain(tag) ?? string.Empty)];

    /// <summary>The agent inside a VM, which is a machine of its own; null where there is none.</summary>
    public string? AgentInside => Text("vm_agent");

    /// <summary>Its id, and that of the agent inside it.</summary>
    public string[] Ids => AgentInside is { } inside ? [Id, inside] : [Id];

    public bool IsTemplate => Row["template"]?.GetValue<bool>() is true;

    /// <summary>True for the spare guest of a restore. It is listed, and not worked on.</summary>
    public bool IsReplaced => Text("replaced_by") is not null;

    /// <summary>The VM that this machine is; null where it is none.</summary>
    public string? Vm => Text("proxmox_vm");

    /// <summary>Whether it is a host or machine with an agent of its own, and not a container or VM seen from outside.</summary>
    public bool HasOwnAgent => Text("proxmox_role") is not "guest";

    /// <summary>What a person calls it: <c>CT 100</c>, <c>VM 101</c>, <c>host</c>, <c>machine</c>.</summary>
    public string Kind => (Text("proxmox_type"), Text("proxmox_role")) switch
    {
        ("lxc", _) => $"CT {Text("proxmox_vmid")}",
        ("qemu", _) => $"VM {Text("proxmox_vmid")}",
        (_, "host") => "host",
        _ => "machine",
    };

    /// <summary>Whether nobody can be asked to do anything there: its own agent, or that of its host, does not report.</summary>
    public bool IsSilent { get; init; }

    /// <summary>The other agent through which it is reached: that inside a VM, or that of its host.</summary>
    public string? ReachedBy => HasOwnAgent ? null : AgentInside ?? Text("proxmox_parent_host");

    /// <summary>
    /// Whether its updates can be known at all: not those of a template, nor of a VM that has no agent and may not be updated from
    /// outside.
    /// </summary>
    public bool CanBeUpdated => !IsTemplate
        && (Text("proxmox_type") is not "qemu" || AgentInside is not null || IsReachedThroughGuestAgent);

    /// <summary>Whether it is a VM whose system gets no command, such as Windows.</summary>
    public bool IsNotCovered => Text("not_covered") is not null;

    // An older server says agentless_vm alone.
    private bool IsReachedThroughGuestAgent =>
        !IsNotCovered && (Text("guest_agent") is "checks" || Row["agentless_vm"]?.GetValue<bool>() is true);

    /// <summary>The short form of a guest's id, such as <c>lxc-100</c>; null of anything else.</summary>
    public string? ShortId => Text("proxmox_type") is { } type ? $"{type}-{Text("proxmox_vmid")}" : null;

    /// <summary>Whether it is a container.</summary>
    public bool IsContainer => Text("proxmox_type") is "lxc";

    /// <summary>All machines that the API lists, with what the others say of each: whether its host is there.</summary>
    public static IReadOnlyList<Machine> All(IEnumerable<JsonObject> rows)
    {
        var all = rows.Select(row => new Machine(row)).ToArray();
        var silent = all.Where(machine => machine.Text("status") is "offline").Select(machine => machine.Id).ToHashSet();
        return [.. all.Select(machine => machine with { IsSilent = silent.Contains(machine.ReachedBy ?? machine.Id) })];
    }

    private string? Text(string field) => Listing.Plain(Row[field]);
}
