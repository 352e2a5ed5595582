using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace NannyOrleans.Ctl.Campaigns;

/// <summary>A campaign, as the server shows it.</summary>
internal sealed record Campaign(string Id, string Cluster, string Status, string? Reason, string? Current, DateTimeOffset StartedAt, DateTimeOffset? EndedAt, IReadOnlyList<Node> Nodes)
{
    /// <summary>The guests at which it has halted; null from an older server.</summary>
    public IReadOnlyList<FailedGuest>? HaltedAt { get; init; }

    /// <summary>The host at which it has halted; null when it has not, and from an older server.</summary>
    public HaltedHost? HaltedHost { get; init; }

    /// <summary>The host that it keeps emptied for a person; null when there is none, and from an older server.</summary>
    public HeldHost? HeldHost { get; init; }

    /// <summary>Its status for a person.</summary>
    public string Word => WordOf(Status);

    /// <summary>Whether nothing more happens in it without a person.</summary>
    public bool IsOver => Status is "completed" or "aborted";

    /// <summary>Whether all that was asked for was done on every node.</summary>
    public bool IsWhole => Status is "completed" && Nodes.All(node => node.Step is "done");

    /// <summary>A status of the API for a person.</summary>
    public static string WordOf(string status) => status switch
    {
        "aborting" => "ending",
        "aborted" => "ended",
        _ => status,
    };
}

/// <summary>The host at which a campaign has halted, and why it can't be skipped.</summary>
internal sealed record HaltedHost(string Node, Refused? Unskippable);

/// <summary>The host that a campaign keeps emptied, and what the person has to know.</summary>
internal sealed record HeldHost(string Node, string State, string Text)
{
    /// <summary>The command that ends the wait; null when the person has given it.</summary>
    public string? NextCommand(string cluster) => State switch
    {
        "going-on" => null,
        "ending" => $"To end without putting anything back: nannyctl rolling-update skip-host {cluster} {Node}",
        _ => $"When you are done: nannyctl rolling-update approve {cluster} {Node}",
    };
}

/// <summary>A campaign that starts later.</summary>
internal sealed record Planned(string Id, string Cluster, string Status, string? Reason, DateTimeOffset StartAt, DateTimeOffset WindowEnd);

/// <summary>A guest whose update has halted a campaign.</summary>
internal sealed record FailedGuest(string Name);

/// <summary>A cluster, as far as a list of campaigns needs it.</summary>
internal sealed record Cluster(string Id, string Name);

/// <summary>One of its nodes.</summary>
internal sealed record Node([property: JsonPropertyName("node")] string Name, string Step, DateTimeOffset Since, string? Note, IReadOnlyList<Gate>? WaitsFor, bool Rebooted)
{
    /// <summary>The steps in the order a node takes them, as far as it takes them.</summary>
    private static readonly string[] Steps =
    [
        "pending", "preflight", "patch-guests", "patch", "assess", "approval", "ready", "ceph-flags-on", "maintenance-on", "drain", "last-look",
        "reboot", "back", "maintenance-off", "ceph-flags-off", "guests-home", "settle", "done",
    ];

    /// <summary>How far it is, 0 to 1. A step this program does not know counts as nothing done.</summary>
    public double Part => Step is "failed" ? 1 : Math.Max(0, Array.IndexOf(Steps, Step)) / (Steps.Length - 1.0);

    public bool IsOver => Step is "done" or "failed" or "skipped";

    /// <summary>A step of the API for a person.</summary>
    public static string? WordOf(string? step) => step switch
    {
        "pending" => "waiting",
        "preflight" or "assess" or "ready" or "last-look" => "check",
        "patch-guests" => "update guests",
        "patch" => "update host",
        "ceph-flags-on" or "maintenance-on" or "drain" => "move guests",
        "reboot" or "back" => "restart",
        "maintenance-off" or "ceph-flags-off" or "guests-home" => "move back",
        "settle" => "verify",
        _ => step,
    };
}

/// <summary>One condition.</summary>
internal sealed record Gate(string Name, string Verdict, string Reason);

/// <summary>Something that happened.</summary>
internal sealed record Happened(int Number, DateTimeOffset At, string? Node, string? Step, string Text);

/// <summary>What a campaign would do.</summary>
internal sealed record Plan(IReadOnlyList<PlannedNode> Nodes, Votes? Votes, Refused? Refusal)
{
    public PlannedOrder? Order { get; init; }

    public IReadOnlyList<PlanFreeze>? Freezes { get; init; }

    public string? MixedReleases { get; init; }
}

/// <summary>What a plan is for.</summary>
internal sealed record PlannedOrder(string Mode, string Guests, string? GuestTag)
{
    public bool ByHand { get; init; }
}

/// <summary>A freeze at the time of a plan.</summary>
internal sealed record PlanFreeze(bool Stops, string Text);

/// <summary>What people will notice of a node's turn.</summary>
internal sealed record Forecast(IReadOnlyList<string>? Packages, Restart Restart, IReadOnlyList<Downtime>? Guests, string? Downtime);

/// <summary>Whether a node will restart.</summary>
internal sealed record Restart(string Outlook, string Text);

/// <summary>How long a guest is down.</summary>
internal sealed record Downtime(int Vmid, string Name, string Kind, string Text);

/// <summary>The votes of a cluster.</summary>
internal sealed record Votes(int Expected, int Quorum, int? Online);

/// <summary>What it would do to a node.</summary>
internal sealed record PlannedNode(string Node, int? PendingUpdates, bool? RebootRequired, bool CanBeRebooted, int? VotesWithout,
    IReadOnlyList<Gate> Gates, IReadOnlyList<Move>? Guests, IReadOnlyList<Patched>? PatchedFirst, IReadOnlyList<MoveTarget>? Targets)
{
    public string? FallbackKernel { get; init; }

    public string? RebootReason { get; init; }

    public Forecast? Forecast { get; init; }
}

/// <summary>What is and would be left of the memory of a node that guests may go to.</summary>
internal sealed record MoveTarget(string Node, long? FreeBytes, long? FreeAfterBytes, long? ReserveBytes);

/// <summary>A guest that is patched before its node, or the reason why not.</summary>
internal sealed record Patched(int Vmid, string Name, string? Reason)
{
    public JsonObject? Unprotected { get; init; }

    public string? Warning { get; init; }
}

/// <summary>What becomes of a guest.</summary>
internal sealed record Move(int Vmid, string Name, string Way, string? Target, string Reason);

/// <summary>Why not.</summary>
internal sealed record Refused(string Code, string Message);
