using NannyOrleans.Domain.Agents;

namespace NannyOrleans.Ctl.Machines;

/// <summary>A row of <c>GET /api/agents</c>, with what commands ask of a host, guest and other machine alike.</summary>
internal sealed record Machine(Answer<AgentRow> Answer)
{
    public AgentRow Row => Answer.Value;

    /// <summary>The row of a container or VM; null for a host or machine with an agent of its own.</summary>
    public GuestRow? Guest => Row as GuestRow;

    public string Id => Row.Id;

    public string Name => AgentRow.NameOf(Row);

    /// <summary>The agent inside a VM, which is a machine of its own; null where there is none.</summary>
    public string? AgentInside => Guest?.VmAgent;

    /// <summary>Its id, and that of the agent inside it.</summary>
    public string[] Ids => AgentInside is { } inside ? [Id, inside] : [Id];

    /// <summary>True for the spare guest of a restore. It is listed, and not worked on.</summary>
    public bool IsReplaced => Guest?.ReplacedBy is not null;

    /// <summary>The VM that this machine is; null where it is none.</summary>
    public string? Vm => (Row as MachineRow)?.ProxmoxVm;

    public bool HasOwnAgent => Guest is null;

    public bool IsContainer => Guest is { ProxmoxType: "lxc" };

    /// <summary>What a person calls it: <c>CT 100</c>, <c>VM 101</c>, <c>host</c>, <c>machine</c>.</summary>
    public string Kind => Row switch
    {
        GuestRow { ProxmoxType: "lxc" } container => $"CT {container.ProxmoxVmid}",
        GuestRow { ProxmoxType: "qemu" } vm => $"VM {vm.ProxmoxVmid}",
        HostRow => "host",
        _ => "machine",
    };

    /// <summary>The short form of a guest's id, such as <c>lxc-100</c>; null of anything else.</summary>
    public string? ShortId => Guest is { } guest ? $"{guest.ProxmoxType}-{guest.ProxmoxVmid}" : null;

    /// <summary>Whether nobody can be asked to do anything there: its own agent, or that of its host, does not report.</summary>
    public bool IsSilent { get; init; }

    /// <summary>
    /// Whether its updates can be known at all: not those of a template, nor of a VM that has no agent and may not be updated from
    /// outside.
    /// </summary>
    public bool CanBeUpdated => Guest switch
    {
        { Template: true } => false,
        { ProxmoxType: "qemu", VmAgent: null } vm => IsReachedThroughGuestAgent(vm),
        _ => true,
    };

    /// <summary>All machines that the API lists, with what the others say of each: whether its host is there.</summary>
    public static IReadOnlyList<Machine> All(IEnumerable<Answer<AgentRow>> rows)
    {
        var all = rows.Select(row => new Machine(row)).ToArray();
        var silent = all.Where(machine => machine.Row.Status is "offline").Select(machine => machine.Id).ToHashSet();
        return [.. all.Select(machine => machine with { IsSilent = silent.Contains(ReachedBy(machine)) })];
    }

    private static string ReachedBy(Machine machine) => machine.AgentInside ?? machine.Guest?.ProxmoxParentHost ?? machine.Id;

    // An older server says agentless_vm alone.
    private static bool IsReachedThroughGuestAgent(GuestRow vm) =>
        vm.NotCovered is null && (vm.GuestAgent is "checks" || vm.AgentlessVm is true);
}
