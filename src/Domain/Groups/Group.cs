using System.Text.Json.Serialization;
using NannyOrleans.Domain.Agents;

namespace NannyOrleans.Domain.Groups;

/// <summary>Machines that belong together, and the rules for patching them.</summary>
/// <param name="Name">Its name, which is its id.</param>
public sealed record Group(string Name)
{
    /// <summary>Members by an <see cref="AgentFilter"/>; null for none.</summary>
    public string? Filter { get; init; }

    /// <summary>The names of machines that <see cref="Filter"/> was made of: what is shown and edited. Null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public MachineChoice? Chosen { get; init; }

    /// <summary>Members by tag.</summary>
    public IReadOnlyList<string> Tags { get; init; } = [];

    /// <summary>Members by Proxmox VE's resource pool.</summary>
    public IReadOnlyList<string> Pools { get; init; } = [];

    /// <summary>Packages that no update of a member touches.</summary>
    public IReadOnlyList<string> HeldPackages { get; init; } = [];

    /// <summary>The most members that are being patched or down at once; null for no limit.</summary>
    public int? MaxUnavailable { get; init; }

    /// <summary>Groups whose members go first.</summary>
    public IReadOnlyList<string> After { get; init; } = [];

    /// <summary>The number of failed members after which a batch starts no other member; null for no limit.</summary>
    public int? StopAfterFailures { get; init; }

    /// <summary>Whether each update of a member restarts the services that run old code.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RestartServices { get; init; }

    /// <summary>Filter, tags and pools as one filter: any of them makes a member.</summary>
    [JsonIgnore]
    public string Members
    {
        get
        {
            var byTag = Tags.Select(tag => $"tags=={AgentFilter.Quote(tag)}");
            var byPool = Pools.Select(pool => $"pool=={AgentFilter.Quote(pool)}");
            var filters = byTag.Concat(byPool).ToList();
            if (Filter is not null)
            {
                filters.Add(Filter);
            }

            return string.Join("||", filters);
        }
    }
}
