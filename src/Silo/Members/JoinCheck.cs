using System.Net;
using Npgsql;

namespace NannyOrleans.Silo.Members;

/// <summary>Refuses to join silos on other machines by a loopback address. They would declare each other dead.</summary>
internal sealed class JoinCheck(NpgsqlDataSource database, IPAddress own, string clusterId) : IHostedService
{
    // An active silo (3) renews its row every 10 seconds.
    private const string Others = """
        SELECT HostName, Address FROM OrleansMembership
        WHERE Status = 3 AND IAmAliveTime > now() - interval '30 seconds' AND HostName <> $1 AND DeploymentId = $2
        """;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await using var command = database.CreateCommand(Others);
        command.Parameters.Add(new() { Value = Dns.GetHostName() });
        command.Parameters.Add(new() { Value = clusterId });
        await using var rows = await command.ExecuteReaderAsync(cancellationToken);
        while (await rows.ReadAsync(cancellationToken))
        {
            var (machine, address) = (rows.GetString(0), IPAddress.Parse(rows.GetString(1)));
            if (IPAddress.IsLoopback(own))
            {
                throw Section.Wrong(
                    "Silo:Address", $"The server on {machine} uses the same database, and can't reach {own}. Set this machine's address.");
            }

            if (IPAddress.IsLoopback(address))
            {
                throw Section.Wrong(
                    "Silo:Address", $"The server on {machine} listens on {address}. Set its own address there, and restart it first.");
            }
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
