using NannyOrleans.Domain.Updates;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>Judges checks with <c>--only</c>. A machine that has no update of those packages is skipped, and so is not done.</summary>
internal static class NamedUpdates
{
    /// <summary>Turns each check that has found none of its packages into a refusal.</summary>
    public static async Task<IReadOnlyList<TaskSeen>> RefuseMissing(
        NannyServer server, IReadOnlyList<TaskSeen> checks, CancellationToken cancellation)
    {
        var judged = new List<TaskSeen>();
        foreach (var check in checks)
        {
            if (HasFoundNone(check) && !await HasOrdinaryUpdate(server, check, cancellation))
            {
                var names = Sentences.Some([.. check.Patch.OnlyPackages!]);
                judged.Add(check.AsRefused(new("not-pending", $"The check has found no update of {names}.")));
            }
            else
            {
                judged.Add(check);
            }
        }

        return judged;
    }

    private static bool HasFoundNone(TaskSeen check)
    {
        var found = check.Patch;
        if (!check.IsGood || check.LeavesOpen || found.OnlyPackages is null || found.Packages is not [] || found.WithoutVersion is [_, ..])
        {
            return false;
        }

        string[] leftAlone = [.. found.PackagesHeld ?? [], .. found.PackagesKeptBack ?? []];
        return !leftAlone.Intersect(found.OnlyPackages).Any();
    }

    // A check for security updates does not list it.
    private static async Task<bool> HasOrdinaryUpdate(NannyServer server, TaskSeen check, CancellationToken cancellation)
    {
        if (!check.Patch.SecurityOnly)
        {
            return false;
        }

        var path = $"api/updates?agent_id={Uri.EscapeDataString(check.View.AgentId)}";
        var updates = await server.ListAll<PendingPackage>(path, cancellation);
        return updates.Select(update => update.Text(row => row.Package)!).Intersect(check.Patch.OnlyPackages!).Any();
    }
}
