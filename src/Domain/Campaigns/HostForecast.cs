using System.Text.Json.Serialization;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>What people will notice of one node's turn.</summary>
/// <param name="Packages">The packages that it gets, as its last check listed them; null when that list is missing or out of date.</param>
/// <param name="Restart">Whether it restarts.</param>
/// <param name="Guests">The downtime of its running guests if it does, the worst first; null when its guests are not known.</param>
/// <param name="Downtime">The same in a sentence or two; null when the campaign does not restart it.</param>
public sealed record HostForecast(
    IReadOnlyList<string>? Packages, RebootForecast Restart, IReadOnlyList<GuestDowntime>? Guests, string? Downtime)
{
    /// <summary>The kernel series that it changes to, such as <c>7.0</c>; absent when it stays on its series.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NewKernelSeries { get; init; }

    /// <summary>Foresees a node's turn.</summary>
    /// <param name="order">What was asked for.</param>
    /// <param name="plan">The node's plan.</param>
    /// <param name="picture">The cluster.</param>
    /// <param name="pending">What the node lacked at its last check; null when that can't be read.</param>
    /// <param name="now">The server's clock.</param>
    /// <param name="offered">The result of <see cref="FindManager"/> for all nodes of the plan.</param>
    public static HostForecast Of(
        CampaignOrder order,
        NodePlan plan,
        ClusterPicture picture,
        IReadOnlyList<PendingUpdate>? pending,
        DateTimeOffset now,
        string? offered = null)
    {
        var seen = picture.Find(plan.Node);
        string[] packages = [.. (pending ?? []).Where(update => IsInstalled(order, update)).Select(update => update.Package)];
        if (order.Fixes?.GetValueOrDefault(plan.Node) is { } fixes)
        {
            packages = WantedFixes.PackagesOf(fixes);
        }

        packages = KernelSeries.WithoutSkipped(order, seen, packages);
        var series = order is { Mode: PatchMode.Apply, ByHand: false, RemoveKernel: null, DebianSecurity: false }
            ? KernelSeries.FindNew(seen, packages)?.ToString()
            : null;

        // The host counts by itself each day, so it may know of more than its last check did.
        var areAllKnown = plan.PendingUpdates <= (pending?.Count ?? 0);
        var listed = areAllKnown ? packages : null;
        if (order.ByHand || order.RemoveKernel is not null)
        {
            listed = [];
        }

        var updated = MigrationBoundaries.ListUpdated(order, picture);
        var atItsTurn = MigrationBoundaries.Update(picture, [plan.Node], offered);
        picture = MigrationBoundaries.Update(picture, updated, offered);

        var restart = RebootForecast.Of(order, plan, seen, packages, areAllKnown);
        if (restart.Outlook is not RebootOutlook.None)
        {
            if (MigrationBoundaries.FindObstacle(order, plan.Node, picture, next: [], now) is { } obstacle)
            {
                restart = new(RebootOutlook.None, [obstacle], $"No reboot ({obstacle}), unless you update all nodes");
            }
            else if (MigrationBoundaries.FindObstacle(order, plan.Node, atItsTurn, updated, now) is not null)
            {
                restart = restart with { Text = $"{restart.Text}, after all nodes are updated" };
            }
        }

        if (restart.Outlook is RebootOutlook.None)
        {
            return new(listed, restart, [], null) { NewKernelSeries = series };
        }

        var undecided = GuestMoves.Undecided(order, plan.Node, picture, now);
        var staying = (seen?.Guests ?? []).Where(guest => guest.HaFailback is false).Select(guest => guest.Vmid).ToHashSet();
        if (!order.ByHand)
        {
            var onNewer = (plan.Guests ?? [])
                .Where(move => move.Target is { } to && ReleaseMoves.Against(picture, to, plan.Node) is not null);
            staying.UnionWith(onNewer.Select(move => move.Vmid));
        }

        var guests = plan.Guests?
            .Select(DowntimeOf)
            .Select(guest => order.ByHand ? guest.WhilePersonWorks() : guest)
            .OrderBy(guest => guest.Kind).ThenBy(guest => guest.Vmid).ToArray();
        return new(listed, restart, guests, GuestDowntime.Summary(guests)) { NewKernelSeries = series };

        GuestDowntime DowntimeOf(GuestMove move)
        {
            var copy = MoveCopy.Of(move, plan.Node, picture);
            var downtime = GuestDowntime.Of(move, !staying.Contains(move.Vmid), !undecided.Contains(move.Vmid), copy);
            return downtime.Within(order.Limits.DrainSeconds, copy);
        }
    }

    /// <summary>Finds the highest version of pve-manager that an order would install; null for none.</summary>
    public static string? FindManager(CampaignOrder order, IEnumerable<PendingUpdate> pending) => pending
        .Where(update => update.Package is MigrationBoundaries.Manager && IsInstalled(order, update))
        .Select(update => update.Available).OfType<string>().Max(DebianVersion.Order);

    private static bool IsInstalled(CampaignOrder order, PendingUpdate update)
    {
        if (update.Held is not null || HoldChecks.Covers(order.Exclusions, update.Package))
        {
            return false;
        }

        if (order.DebianSecurity)
        {
            return update.Origin?.Contains("Debian-Security", StringComparison.Ordinal) is true;
        }

        // Proxmox marks nothing as being for security, so a host gets its packages with the security updates.
        var isOfProxmox = update.Origin?.StartsWith("Proxmox", StringComparison.Ordinal) is true;
        return !order.SecurityOnly || update.Security || update.SecurityUnknown || isOfProxmox;
    }
}

/// <summary>A freeze of a campaign's cluster at the time for which it is planned.</summary>
/// <param name="Name">The freeze.</param>
/// <param name="Stops">True when it keeps the campaign from starting, or ends its window early.</param>
/// <param name="Text">What follows from it, for a person.</param>
public sealed record PlanFreeze(string Name, bool Stops, string Text);
