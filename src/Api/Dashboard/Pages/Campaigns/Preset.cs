namespace NannyOrleans.Api.Dashboard.Pages.Campaigns;

/// <summary>What people usually want of a rolling update.</summary>
/// <param name="Name">Its name in an address.</param>
/// <param name="Label">What it is called.</param>
/// <param name="Hint">What it does.</param>
/// <param name="Settings">The settings of <see cref="OrderForm"/> that it stands for.</param>
public sealed record Preset(string Name, string Label, string Hint, IReadOnlyList<string> Settings)
{
    /// <summary>No host is touched: that is no rolling update, but one of many containers at once.</summary>
    public const string Containers = "containers";

    /// <summary>Each host is emptied and left to a person. See <c>/campaigns/new?cluster=ID&amp;preset=by-hand</c>.</summary>
    public const string ByHand = "by-hand";

    /// <summary>As the cluster's last one.</summary>
    public const string Last = "last";

    /// <summary>All but the last, which only a cluster has that was updated before.</summary>
    public static readonly IReadOnlyList<Preset> All =
    [
        new("everything", "Everything", "Each node after its guests", ["mode:apply", "guests:all"]),
        new(Containers, "Containers only", "No node is touched", ["mode:apply", "guests:all"]),
        new("hosts", "Nodes only", "Guests are not updated", ["mode:apply"]),
        new("security", "Security updates only", "On guests and nodes",
            ["mode:apply", "guests:all", "security_only:true"]),
        new(ByHand, "Drain each node and wait for me", "You upgrade and reboot it", ["mode:apply", "by_hand:true"]),
    ];

    /// <summary>True for a setting that says what is updated, and so is a preset's.</summary>
    public static bool Decides(string setting) =>
        setting.Split(':')[0] is "mode" or "guests" or "guest_tag" or "security_only" or "by_hand" or "remove_kernel";
}
