using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Data.Sqlite;

namespace NannyOrleans.Dashboard.Tests.Pictures;

/// <summary>Gives a staged fleet a month of history: updates gather during each week, and are installed on Sunday.</summary>
internal static class StagedPast
{
    private const int Days = 29;

    /// <summary>Copies today's record of the one cluster to earlier days, once the server has written it.</summary>
    public static async Task Write(string dataDirectory)
    {
        await using var database = new SqliteConnection($"Data Source={Path.Combine(dataDirectory, "history.db")};Pooling=false");
        await database.OpenAsync();
        await using var read = new SqliteCommand("SELECT Record FROM rosters", database);
        var packed = await Waiting.Until(async () => await read.ExecuteScalarAsync() as byte[], IsChecked, "today's record");
        var today = DateOnly.FromDateTime(DateTime.UtcNow);
        for (var ago = 1; ago <= Days; ago++)
        {
            var day = today.AddDays(-ago);
            var pending = ago > 20 ? 10 + ((Days - ago) / 3) : (int)day.DayOfWeek;
            await using var copy = new SqliteCommand(
                """
                INSERT INTO rosters (Cluster, Day, Machines, Open, Security, Overdue, Unchecked, Record)
                SELECT Cluster, @day, Machines, Open, Security, Overdue, Unchecked, @record FROM rosters LIMIT 1
                """,
                database);
            copy.Parameters.AddWithValue("@day", day.DayNumber);
            copy.Parameters.AddWithValue("@record", WithPending(Unpack(packed!), pending));
            await copy.ExecuteNonQueryAsync();
        }
    }

    private static bool IsChecked(byte[]? packed) =>
        packed is not null
        && MachinesOf(Unpack(packed)).All(machine => $"{machine["facets"]?["packages"]?["state"]}" is "fine" or "needs-work");

    private static IEnumerable<JsonNode> MachinesOf(JsonNode roster) => roster["machines"]!.AsArray().OfType<JsonNode>();

    private static JsonNode Unpack(byte[] packed)
    {
        using var stream = new BrotliStream(new MemoryStream(packed), CompressionMode.Decompress);
        return JsonNode.Parse(stream, new() { PropertyNameCaseInsensitive = true })!;
    }

    private static byte[] WithPending(JsonNode roster, int pending)
    {
        foreach (var (index, machine) in MachinesOf(roster).Index())
        {
            machine["facets"]!["packages"]!["state"] = index < pending ? "needs-work" : "fine";
            machine["facets"]!["vulnerabilities"]!["state"] = "fine"; // today's record may be from between two imports
        }

        using var packed = new MemoryStream();
        using (var stream = new BrotliStream(packed, CompressionLevel.Fastest, leaveOpen: true))
        {
            JsonSerializer.Serialize(stream, roster);
        }

        return packed.ToArray();
    }
}
