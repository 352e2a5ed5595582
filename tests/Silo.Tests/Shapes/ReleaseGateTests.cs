using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Silo.FeatureLevels;
using NannyOrleans.Silo.History;
using NannyOrleans.Silo.Storage;
using NannyOrleans.Tests.Postgres;
using Npgsql;

namespace NannyOrleans.Silo.Tests.Shapes;

/// <summary>When the gate opens, and what the data then refuses. The statements of an older release are played here.</summary>
public sealed class ReleaseGateTests(SharedSilo shared, SharedPostgres postgres) : IDisposable
{
    private const string OlderStartOnSqlite = "INSERT OR REPLACE INTO OrleansQuery SELECT * FROM OrleansQuery";
    private const string OlderStart = "INSERT INTO OrleansMembershipVersion VALUES ('other', 0) ON CONFLICT DO NOTHING";

    private readonly DataDirectory data = new();

    public void Dispose() => data.Dispose();

    [Fact]
    public async Task A_single_process_has_taken_its_data_over_when_it_has_started()
    {
        Assert.Null(await shared.Silo.Grains.RefusedByOlderRelease("A test"));

        SqliteGrainStorageSchema.Apply(shared.Data.PathOf("grains.db")); // its own next start
        var refused = Assert.Throws<SqliteException>(() => shared.Data.Tell("grains.db", OlderStartOnSqlite));
        Assert.Contains(NewerData.Message, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_start_that_fails_after_the_silo_has_started_leaves_the_data_to_the_release_before()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Logging.ClearProviders();
        builder.AddSilo(data.Options, withGateway: false);
        builder.Services.AddHostedService<AddressInUse>();
        using (var host = builder.Build())
        {
            await Assert.ThrowsAsync<IOException>(() => host.StartAsync());
            await host.StopAsync();
        }

        data.Tell("grains.db", OlderStartOnSqlite);
        Assert.Equal(0, data.Ask<long>("grains.db", "PRAGMA user_version"));
    }

    [Fact]
    public async Task Data_of_a_higher_level_is_refused_on_SQLite()
    {
        data.Tell("grains.db", $"PRAGMA user_version = {FeatureLevel.Own + 1}");

        Assert.Equal(NewerData.Message, (await Assert.ThrowsAsync<CannotStartException>(() => RunningSilo.Start(data))).Message);
    }

    [Fact]
    public async Task On_PostgreSQL_the_gate_opens_when_the_last_older_silo_is_replaced_and_then_none_joins()
    {
        var options = new SiloOptions { DataDirectory = data.Path, Port = 0, Postgres = await postgres.NewDatabase() };
        await using var older = NpgsqlDataSource.Create(options.Postgres);
        await Migrate(options);
        await Tell(older, OlderStart);
        await Tell(older, Join(generation: 1));

        await using (var silo = await RunningSilo.Start(options))
        {
            var refusal = await silo.Grains.RefusedByOlderRelease("A restart of services");
            Assert.Equal("older-release", refusal?.Code);
            Assert.StartsWith("A restart of services is not possible until", refusal!.Message, StringComparison.Ordinal);

            // It has stopped, and the start of its replacement may still fail.
            await Tell(older, "UPDATE OrleansMembership SET Status = 6 WHERE DeploymentId = 'other'");
            await Tell(older, Join(generation: 2));
            Assert.False(await silo.Grains.AreAllSilosUpgraded());
            await Tell(older, "UPDATE OrleansMembership SET Status = 6 WHERE DeploymentId = 'other'");
            Assert.False(await silo.Grains.AreAllSilosUpgraded());

            await Tell(older, Join(generation: 3));
            await Tell(older, $"UPDATE OrleansMembership SET FeatureLevel = {FeatureLevel.Own} WHERE Generation = 3");
            Assert.True(await silo.Grains.AreAllSilosUpgraded());
        }

        foreach (var statement in (string[])[OlderStart, Join(generation: 4)])
        {
            Assert.Equal(NewerData.Message, (await Assert.ThrowsAsync<PostgresException>(() => Tell(older, statement))).MessageText);
        }

        await Tell(older, $"UPDATE data_level SET level = {FeatureLevel.Own + 1}");
        Assert.Equal(NewerData.Message, (await Assert.ThrowsAsync<CannotStartException>(() => RunningSilo.Start(options))).Message);
    }

    // Under another cluster's name, so that the real silo does not try to reach it.
    private static string Join(int generation) =>
        $"INSERT INTO OrleansMembership VALUES ('other', '127.0.0.1', 1, {generation}, 'older', 'older', 3, 0, NULL, now(), now())";

    private static async Task Tell(NpgsqlDataSource database, string statement)
    {
        await using var command = database.CreateCommand(statement);
        await command.ExecuteNonQueryAsync();
    }

    private static async Task Migrate(SiloOptions options)
    {
        await using var database = PostgresDatabase.Open(options);
        await using var tables = new PostgresHistoryDb(new DbContextOptionsBuilder<PostgresHistoryDb>().UseNpgsql(database).Options);
        await TablesMigration.Apply(tables.Database, CancellationToken.None);
    }

    private sealed class AddressInUse : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => throw new IOException("The address is in use.");

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
