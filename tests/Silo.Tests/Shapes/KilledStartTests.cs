using NannyOrleans.Silo.Tests.Postgres;
using NannyOrleans.Tests.Postgres;

namespace NannyOrleans.Silo.Tests.Shapes;

/// <summary>Power fails while a server starts for the first time, again and again, each time after twice as long.</summary>
[NotQuick]
public sealed class KilledStartTests(SharedPostgres postgres) : IDisposable
{
    private static readonly TimeSpan First = TimeSpan.FromMilliseconds(300);
    private readonly DataDirectory data = new();
    private readonly int port = Port.Free(); // as in an installation: by it a silo knows that the one before is gone

    public void Dispose() => data.Dispose();

    [Theory]
    [Long]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Whatever_it_has_left_the_next_one_starts(bool onPostgres)
    {
        var database = onPostgres ? await postgres.NewDatabase() : "";
        var killed = 0;
        while (!await IsUpWithin(First * Math.Pow(2, killed), database))
        {
            killed++;
        }

        Assert.True(killed > 2, $"It was killed {killed} times only.");
        Assert.True(await IsUpWithin(Waiting.Limit, database));
    }

    private async Task<bool> IsUpWithin(TimeSpan time, string database)
    {
        await using var server = SharedDatabaseTests.Start("Api", database, data, embedded: true, port: port);
        var up = server.Line("Application started");
        if (await Task.WhenAny(up, Task.Delay(time, CancellationToken.None)) == up)
        {
            await up; // or it has ended by itself, and says why
            return true;
        }

        await server.Kill();
        await Assert.ThrowsAsync<InvalidOperationException>(() => up);
        return false;
    }
}
