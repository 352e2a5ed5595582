using Microsoft.Data.Sqlite;
using NannyOrleans.Api.Tests.Support;

namespace NannyOrleans.Api.Tests.Accounts;

/// <summary>Tokens that were given out are rows. An agent renews its own each hour for years.</summary>
[NotQuick]
public sealed class TokenPruningTests(SharedServer shared) : IDisposable
{
    private readonly DataDirectory data = new();

    private string Accounts => data.PathOf("accounts.db");

    public void Dispose() => data.Dispose();

    [Fact]
    public async Task Of_a_year_the_last_two_days_are_left()
    {
        await Ask(shared.Accounts, $"VACUUM INTO '{Accounts}'"); // for its tables
        await Ask(Accounts, """
            INSERT INTO OpenIddictTokens (Id, Type, Subject, Status, CreationDate, ExpirationDate)
            WITH RECURSIVE n(hour) AS (SELECT 0 UNION ALL SELECT hour + 1 FROM n WHERE hour < 365 * 24)
            SELECT 'old-' || type || hour, type, 'an agent', 'valid', datetime('now', '-' || (hour + 1) || ' hours'), datetime('now', '-' || hour || ' hours')
            FROM n, (SELECT 'access_token' AS type UNION SELECT 'device_code' UNION SELECT 'user_code')
            """);
        await using var server = await ServerProcess.Start(data.Path, adminPassword: null);
        var left = await Waiting.Until(
            () => Ask(Accounts, "SELECT count(*) FROM OpenIddictTokens WHERE Id LIKE 'old-%'"),
            count => count < 200,
            "what is old to be dropped");
        Assert.InRange(left, 3 * 47, 3 * 50);
    }

    private static async Task<long> Ask(string file, string statement)
    {
        await using var accounts = new SqliteConnection($"Data Source={file};Pooling=False");
        await accounts.OpenAsync();
        await using var command = accounts.CreateCommand();
        command.CommandText = statement;
        return await command.ExecuteScalarAsync() is long count ? count : 0;
    }
}
