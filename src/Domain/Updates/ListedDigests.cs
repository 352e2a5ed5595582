using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Updates;

/// <summary>
/// Holds an installation of images to the digests that were approved or listed. A tag moves at any time, and what it names by then has
/// been seen by nobody.
/// </summary>
public static class ListedDigests
{
    /// <summary>True for an order that is held to digests.</summary>
    public static bool AreFor(PatchOrder order) =>
        order.Work is WorkKind.Download or WorkKind.Install && UpdateSourceKind.Of(order.Source).VersionsAreDigests;

    /// <summary>The order for the digests of its plan, and for no other image.</summary>
    /// <param name="order">An order with a plan.</param>
    /// <param name="plan">The plan's dry run; null when it is gone.</param>
    public static Outcome<PatchOrder> OfPlan(PatchOrder order, OperationRecord? plan)
    {
        if (plan?.Findings is not { } listed)
        {
            return new Refusal("plan-not-found", $"The list of check {order.Plan?.Operation} is gone. Check for updates again.");
        }

        // Without one of its images it would be another plan.
        if (listed.Packages.FirstOrDefault(image => !CanPin(image.Name, image.To)) is { } unfit)
        {
            return new Refusal(
                "too-many-exclusions",
                $"The name {unfit.Name} is too long or has unusual characters, so it can't be installed from a list. "
                + "Rename it, or skip it in the check.");
        }

        return Pin(order, listed.Packages.Select(image => (image.Name, image.To)));
    }

    /// <summary>The order for the digests of the last check, and for no other image. Without a list the script makes one.</summary>
    /// <param name="order">An order without a plan.</param>
    /// <param name="known">What is known of the machine in the order's source; null when nothing is.</param>
    /// <param name="pending">What its last check has listed, and is not installed yet.</param>
    public static Outcome<PatchOrder> OfLastCheck(PatchOrder order, PatchState? known, IReadOnlyList<PendingUpdate> pending)
    {
        var wasNeverChecked = pending is [] && known?.Applications is null;

        // Where nothing checks between two installations, a schedule would otherwise never install again.
        var isUsedUp = known is { Applied: true } && order.Packages is null && pending.All(update => update.Held is not null);
        if (wasNeverChecked || isUsedUp)
        {
            return order;
        }

        var listed = new List<(string Name, string Digest)>();
        foreach (var update in pending)
        {
            var digest = update.Available;
            if (update.Held is UpdateLedger.KeptBack)
            {
                // Its row has the name alone, or the digest of an earlier check.
                digest = known?.Applications?.FirstOrDefault(item => item.Name == update.Package)?.Newest;
            }

            if (digest is not null && CanPin(update.Package, digest))
            {
                listed.Add((update.Package, digest));
            }
        }

        return Pin(order, listed);
    }

    private static bool CanPin(string name, string digest) =>
        PackagePattern.IsPin($"{name}={digest}") && JobExclusions.CanName(name);

    private static Outcome<PatchOrder> Pin(PatchOrder order, IEnumerable<(string Name, string Digest)> listed)
    {
        var wanted = listed.Where(image => order.Only?.Contains(image.Name) is not false).DistinctBy(image => image.Name).ToArray();
        if (wanted is [])
        {
            return order with { Versions = null, Only = null, Exclusions = [.. order.Exclusions.Union([$"{order.Source}:*"])] };
        }

        if (order.Exclusions.Count + wanted.Length > PackagePattern.MaxCount)
        {
            return new Refusal(
                "too-many-exclusions",
                $"One task can install and skip {PackagePattern.MaxCount} images together. Name some, and install the others next.");
        }

        string[] versions = [.. wanted.Select(image => $"{image.Name}={image.Digest}")];
        return order with { Versions = versions, Only = [.. wanted.Select(image => image.Name)] };
    }
}
