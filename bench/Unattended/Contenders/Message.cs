using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>A notification to the owner, with the separate claims that it makes. A digest has none.</summary>
internal sealed record Message(string Title, params IReadOnlyList<Claim> Claims)
{
    public bool IsResolved { get; init; }

    public bool IsDigest { get; init; }
}

/// <summary>One alert or report line of a notification.</summary>
/// <param name="Topic">The kind of problem.</param>
/// <param name="Machines">The machines that are said to have this problem.</param>
internal sealed record Claim(Topic Topic, params IReadOnlyList<Machine> Machines)
{
    /// <summary>The id of its alert, which the recovery has too; null for an email or a report line.</summary>
    public string? Alert { get; init; }

    public IReadOnlyList<string> Cves { get; init; } = [];

    /// <summary>True when it says that the machine works again, so that it does not report an outage.</summary>
    public bool IsRepaired { get; init; }
}

internal enum Topic
{
    /// <summary>An update has failed or was undone, or a service is down.</summary>
    Failure,
    MirrorDown,
    Exploited,
    RebootRequired,
    Approval,
    Other,
}
