using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;

namespace NannyOrleans.Health.Comparisons;

/// <summary>
/// Finds the databases that an update has erased. Their rows decide, because a fresh database can have the old one's path, inode number
/// and size, while a good upgrade can change all three.
/// </summary>
public static class LostDatabases
{
    /// <summary>Why nothing is undone automatically.</summary>
    public const string OwnerDecides =
        "the application may have accepted new data since. Roll back, or recover the database and then accept the machine's state";

    // A file with fewer rows is more likely a program's own state than somebody's data.
    private const int FewestLostRows = 3;

    /// <summary>Compares two outputs of <c>observe-databases.sh</c>, and lists the databases that are lost or could not be read.</summary>
    /// <param name="before">The output before the update.</param>
    /// <param name="after">The output after it; null if the script has failed.</param>
    /// <param name="isHealthy">False while other checks fail, because a stopped container's files can't be seen.</param>
    public static HealthResult[] Find(FactSheet before, FactSheet? after, bool isHealthy)
    {
        var earlier = DatabaseFile.Read(before);
        if (after is null)
        {
            var used = earlier.Where(old => HasLostRows(old, created: []));
            return [.. used.Select(old => new HealthResult(old.Id, FailureType.DataUnknown)).Distinct()];
        }

        var present = DatabaseFile.Read(after);
        var created = Array.FindAll(present, file => !earlier.Any(file.Continues));
        var running = after.FindNames("@running");
        var lost = new List<HealthResult>();
        foreach (var old in earlier.Where(old => !present.Any(file => file.Continues(old)) && HasLostRows(old, created)))
        {
            var isReplaced = created.Any(file => file.Id == old.Id);
            var isProgramBack = old.Program is "" || running.Contains(old.Program);
            var shouldBeVisible = isHealthy ? isProgramBack : old.IsNative;
            if (isReplaced || shouldBeVisible)
            {
                var mayHaveTimedOut = !isReplaced && after.Has("@timeout");
                lost.Add(new(old.Id, mayHaveTimedOut ? FailureType.DataUnknown : FailureType.DataLost));
            }
        }

        return [.. lost.Distinct()];
    }

    // Some rows are always found again, because an application fills a fresh database with its defaults.
    private static bool HasLostRows(DatabaseFile old, DatabaseFile[] created)
    {
        var tables = created.SelectMany(file => file.Tables).ToArray();
        var values = tables.SelectMany(table => table.Rows).SelectMany(row => row).ToHashSet();
        var missing = old.Tables.Where(table => !WasPruned(table)).SelectMany(table => table.Rows).Count(row => !values.Contains(row[0]));
        return missing >= FewestLostRows && 2 * missing >= old.Tables.Sum(table => table.Rows.Length);

        bool WasPruned(TableSample table) => tables.Any(now => now.Name == table.Name && now.FirstRowId > table.FirstRowId);
    }
}
