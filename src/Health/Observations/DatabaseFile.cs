using NannyOrleans.Health.Checks;

namespace NannyOrleans.Health.Observations;

/// <summary>The oldest rows of a table.</summary>
/// <param name="Name">The checksum of the table's name.</param>
/// <param name="FirstRowId">The ID of its oldest row; null when unknown.</param>
/// <param name="Rows">For each row, the checksums of its longest values, with the longest first.</param>
internal sealed record TableSample(string Name, long? FirstRowId, string[][] Rows);

/// <summary>The fingerprint that <c>observe-databases.sh</c> has taken of an SQLite database.</summary>
/// <param name="Id">Its check. Databases in different containers can have the same path.</param>
/// <param name="Program">The program that has it open; empty for none.</param>
/// <param name="Identity">Changes when the file is deleted and created again.</param>
/// <param name="Changes">SQLite's change counter; null when unknown.</param>
/// <param name="Tables">The tables that have rows.</param>
internal sealed record DatabaseFile(CheckId Id, string Program, string Identity, long? Changes, TableSample[] Tables)
{
    private const int MostFiles = 200;

    /// <summary>False for a file that can only be seen while its container runs.</summary>
    public bool IsNative { get; private init; }

    public static DatabaseFile[] Read(FactSheet facts)
    {
        var native = facts.FindNames("@native");
        var tables = facts.Find("@table").Where(row => row.Length > 3).ToLookup(row => row[0], ReadTable);
        var changes = facts.Find("@changes").Where(row => row.Length is 2).ToLookup(row => row[0], row => FactSheet.ReadNumber(row[1]));
        return [.. facts.Find("@file").Where(row => row.Length is 4).DistinctBy(row => row[0]).Take(MostFiles).Select(ReadFile)];

        DatabaseFile ReadFile(string[] row) =>
            new(CheckId.DatabaseFile(row[1]), row[2], row[3], changes[row[0]].FirstOrDefault(), [.. tables[row[0]]])
            {
                IsNative = native.Contains(row[0]),
            };
    }

    /// <summary>True for the same file, unless an older or fresh database was copied over it.</summary>
    public bool Continues(DatabaseFile earlier) => Identity == earlier.Identity && Changes >= earlier.Changes;

    private static TableSample ReadTable(string[] row) =>
        new(row[1], FactSheet.ReadNumber(row[2]), Array.ConvertAll(row[3..], values => values.Split(' ')));
}
