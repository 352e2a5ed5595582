using NannyOrleans.Domain.Nodes;

namespace NannyOrleans.Grains.Nodes;

/// <summary>How nodes are worked on.</summary>
public sealed class NodeOptions
{
    /// <summary>Guest jobs side by side on one host, 1 to 64.</summary>
    public int GuestJobsAtOnce { get; set; } = NodeMachine.GuestJobsAtOnce;

    /// <summary>True when a guest keeps its slot during its health checks, because an administrator has chosen the limit.</summary>
    public bool IsLimitStrict { get; set; }
}
