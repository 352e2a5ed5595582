using Microsoft.EntityFrameworkCore;
using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Silo.History;

/// <summary>Keeps the times of pending updates, in the transaction that stores a check's or an installation's end.</summary>
internal static class Exposures
{
    /// <summary>Opens what a check lists for the first time, and closes what it does not list any more.</summary>
    public static async Task Take(HistoryDb database, string target, IReadOnlyList<PendingUpdateRow> pending, PatchFindings found, long now)
    {
        var open = (await database.Exposures.Where(row => row.Until == null && row.Target == target).ToListAsync())
            .ToDictionary(row => row.Package);
        string[] fresh = [.. pending.Select(one => one.Package).Except(open.Keys)];
        var installed = (fresh is [] ? [] : await database.Exposures
            .Where(row => row.Target == target && fresh.Contains(row.Package) && row.Operation != null).ToListAsync())
            .ToLookup(row => (row.Package, row.Available, row.Security));
        var cves = found.Packages.ToLookup(one => one.Name, one => one.Cves ?? []);
        foreach (var update in pending)
        {
            // A newer version does not make the wait shorter, and a security update has an age of its own.
            if (open.GetValueOrDefault(update.Package) is { } row
                && (row.Since >= now || update.Held is not null || row.Available is null
                    || ((row.Installed ?? update.Installed) == update.Installed && (row.Security || !update.Security))))
            {
                open.Remove(update.Package);
                row.Security |= update.Security;
            }
            else if (installed[(update.Package, update.Available, update.Security)].MaxBy(one => one.Since) is { } undone)
            {
                // It was rolled back, or a ring installed an older version.
                (row, undone.Until, undone.Operation) = (undone, null, null);
            }
            else
            {
                row = database.Exposures.Add(new(target, update.Package, now, update.Cluster, update.Security, update.Installed)).Entity;
            }

            var named = string.Join(' ', cves[update.Package].SelectMany(some => some).Where(PackageChange.IsCve).Distinct().Take(200));
            (row.Available, row.Cves) = (update.Available ?? row.Available, named is "" ? row.Cves : named);
        }

        foreach (var gone in open.Values)
        {
            gone.Until = now;
        }
    }
}
