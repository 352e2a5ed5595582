using System.Globalization;
using NannyOrleans.Grains.FeatureLevels;
using Npgsql;

namespace NannyOrleans.Silo.FeatureLevels;

/// <summary>
/// The mark on PostgreSQL: the one row of <c>data_level</c>. A silo announces its level in its row of <c>OrleansMembership</c>. The
/// triggers of the migration <c>FeatureLevels</c> refuse a silo whose connections name a lower level than the data has.
/// </summary>
internal sealed class PostgresLevelMark(NpgsqlDataSource database, ILocalSiloDetails silo) : ILevelMark
{
    // PostgreSQL cuts an application's name off after 63 bytes.
    private const int LongestName = 48;

    // The level that the database sees, so that it is never raised behind a proxy which hides the name, and would lock this release out.
    private const string Announce = """
        UPDATE OrleansMembership SET FeatureLevel = connection_level()
        WHERE Address = $1 AND Port = $2 AND Generation = $3 AND FeatureLevel <> connection_level()
        """;

    // A silo that joins holds this row too. So the next statement sees that silo, or that silo sees the new level.
    private const string Lock = "SELECT level FROM data_level FOR UPDATE";

    // An older silo that has just stopped (6) counts until another has started in its place: if that one fails, it must start again.
    private const string RaiseIfAllHave = """
        UPDATE data_level SET level = $1
        WHERE level < $1 AND NOT EXISTS (
            SELECT FROM OrleansMembership older
            WHERE older.FeatureLevel < $1 AND (older.Status <> 6 OR (
                older.IAmAliveTime > now() - interval '10 minutes' AND NOT EXISTS (
                    SELECT FROM OrleansMembership newer
                    WHERE newer.FeatureLevel >= $1 AND newer.Address = older.Address AND newer.Port = older.Port
                      AND newer.Generation > older.Generation))))
        """;

    /// <summary>Gives the application name of this release's connections, from which <c>connection_level()</c> reads its level.</summary>
    public static string WithLevel(string? name)
    {
        var ascii = string.Concat((name ?? string.Empty).Where(char.IsAscii).Take(LongestName));
        return string.Create(CultureInfo.InvariantCulture, $"{ascii} (level {FeatureLevel.Own})");
    }

    /// <inheritdoc/>
    public async Task<int> Read()
    {
        await using var command = database.CreateCommand("SELECT level FROM data_level");
        return (int)(await command.ExecuteScalarAsync())!;
    }

    /// <inheritdoc/>
    public async Task<int> Raise()
    {
        var own = silo.SiloAddress;
        await using var announce = database.CreateCommand(Announce);
        announce.Parameters.Add(new() { Value = own.Endpoint.Address.ToString() });
        announce.Parameters.Add(new() { Value = own.Endpoint.Port });
        announce.Parameters.Add(new() { Value = own.Generation });
        await announce.ExecuteNonQueryAsync();

        await using var raise = database.CreateBatch(); // one transaction
        raise.BatchCommands.Add(new(Lock));
        raise.BatchCommands.Add(new(RaiseIfAllHave) { Parameters = { new() { Value = FeatureLevel.Own } } });
        await raise.ExecuteNonQueryAsync();
        return await Read();
    }
}
