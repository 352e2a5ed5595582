using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Silo.History;

namespace NannyOrleans.Silo.Tests.Storage;

[NotQuick]
public sealed class RemovedDatabaseTests
{
    [Fact]
    public async Task A_new_connection_does_not_put_an_empty_file_in_the_place_of_a_removed_history()
    {
        using var data = new DataDirectory();
        await using var silo = await RunningSilo.Start(data);
        await using var history = await silo.Services.GetRequiredService<IDbContextFactory<HistoryDb>>().CreateDbContextAsync();
        await using var connection = new SqliteConnection($"{history.Database.GetConnectionString()};Pooling=False");
        var file = data.PathOf("history.db");

        File.Move(file, data.PathOf("away"));
        var failure = Record.Exception(connection.Open);
        var isMadeAgain = File.Exists(file);
        File.Move(data.PathOf("away"), file, overwrite: true);

        Assert.IsType<SqliteException>(failure);
        Assert.False(isMadeAgain);
    }
}
