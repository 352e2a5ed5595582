using System.ComponentModel;
using System.Text.Json.Serialization;
using NannyOrleans.Domain.Groups;

namespace NannyOrleans.Contracts.Groups;

/// <summary>A group as it is sent and shown. Its filter, or any of its tags, pools and names, makes a member.</summary>
public sealed record GroupSpec : IAudited
{
    /// <summary>Its name, which is its id.</summary>
    public string? Name { get; init; }

    /// <summary>A filter of <c>GET /api/agents</c>.</summary>
    public string? Filter { get; init; }

    /// <summary>Tags, Proxmox VE's or a person's.</summary>
    public IReadOnlyList<string?>? Tags { get; init; }

    /// <summary>Proxmox VE's resource pools.</summary>
    public IReadOnlyList<string?>? Pools { get; init; }

    /// <summary>Names of machines.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string?>? Names { get; init; }

    /// <summary>Packages that no update of a member touches: names, or globs with <c>*</c>.</summary>
    public IReadOnlyList<string?>? HeldPackages { get; init; }

    /// <summary>The most members that are being updated, restarted or not running at once. Absent: no limit.</summary>
    public int? MaxUnavailable { get; init; }

    /// <summary>Groups whose members go first.</summary>
    public IReadOnlyList<string?>? After { get; init; }

    /// <summary>The failures in one batch or run that stop this group and those after it. Absent: no limit.</summary>
    public int? StopAfterFailures { get; init; }

    /// <summary>Whether each update of a member restarts the services that run old code. Never on a Proxmox VE host.</summary>
    [DefaultValue(false)]
    public bool? RestartServices { get; init; }

    string? IAudited.AuditTarget => Name;

    internal static GroupSpec Of(Group group)
    {
        var (chosen, typed) = MachineChoice.Split(group.Chosen, MachineChoice.Or, group.Filter);
        return WithoutFilter(group) with { Names = chosen?.Names, Filter = typed };
    }

    private static GroupSpec WithoutFilter(Group group) => new()
    {
        Name = group.Name,
        Tags = group.Tags,
        Pools = group.Pools,
        HeldPackages = group.HeldPackages,
        MaxUnavailable = group.MaxUnavailable,
        After = group.After,
        StopAfterFailures = group.StopAfterFailures,
        RestartServices = group.RestartServices,
    };
}
