using NannyOrleans.Tests.Postgres;

namespace NannyOrleans.Silo.Tests.Postgres;

/// <summary>After a power cut of the whole site everything starts at once, or in whatever order.</summary>
[NotQuick]
public sealed class StartOrderTests : IDisposable
{
    private const string Up = "Application started";
    private const string Waits = "Waiting for the database";
    private readonly DataDirectory keys = new();

    public void Dispose() => keys.Dispose();

    [Fact]
    [Long] // the next test has a silo that waits
    public async Task Servers_wait_for_the_database_say_so_and_work_once_it_is_there()
    {
        Assert.SkipWhen(PrivatePostgres.WhyNot is not null, PrivatePostgres.WhyNot ?? "");
        await using var postgres = await PrivatePostgres.Start();
        var database = await postgres.NewDatabase();
        await postgres.Stop();
        await using var api = SharedDatabaseTests.Start("Api", database, keys, embedded: true);
        await api.Line(Waits); // the first makes the keys
        await using var silo = SharedDatabaseTests.Start("Silo", database, keys);
        Assert.Contains($"127.0.0.1:{postgres.Port}", await silo.Line("Failed to connect"), StringComparison.Ordinal);

        await postgres.Start();
        await Comes(silo, () => SharedDatabaseTests.Start("Silo", database, keys));
        await Comes(api, () => SharedDatabaseTests.Start("Api", database, keys, embedded: true));
    }

    [Fact]
    public async Task One_that_waits_can_be_stopped_and_a_verb_does_not_wait()
    {
        const string Nowhere = "Host=127.0.0.1;Port=9;Username=nanny;Database=nanny";
        await using (var silo = SharedDatabaseTests.Start("Silo", Nowhere, keys))
        {
            await silo.Line(Waits);
            Assert.Equal(0, await silo.Terminate());
        }

        await using var migrate = SharedDatabaseTests.Start("Silo", Nowhere, keys, arguments: "migrate");
        Assert.Equal(1, await migrate.Exit());
        Assert.Contains("127.0.0.1:9", Assert.Single(migrate.Lines), StringComparison.Ordinal);
    }

    /// <summary>
    /// As its service manager has it: of two that start on a busy machine, one may not answer the other for six seconds, is declared dead,
    /// and ends.
    /// </summary>
    private static async Task Comes(RunningProgram server, Func<RunningProgram> again)
    {
        try
        {
            await server.Line(Up);
        }
        catch (InvalidOperationException) when (server.Log.Contains("I have been told I am dead", StringComparison.Ordinal))
        {
            await using var next = again();
            await next.Line(Up);
        }
    }
}
