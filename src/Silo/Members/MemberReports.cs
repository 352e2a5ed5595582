using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using System.Reflection;
using NannyOrleans.Domain.Servers;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Recurring;
using NannyOrleans.Grains.Telemetry;
using Npgsql;

namespace NannyOrleans.Silo.Members;

/// <summary>Reports this process as a member of its installation, and publishes the number of members as a metric.</summary>
internal sealed class MemberReports(
    SiloOptions options, string role, IGrainFactory grains, Instruments instruments, Passes passes, NpgsqlDataSource? database = null)
    : RecurringService("server-members", passes)
{
    private static readonly string[] Statuses = ["online", "missing", "unknown"];

    private static readonly string Version =
        typeof(MemberReports).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "unknown";

    private IReadOnlyList<MemberStatus>? members;

    protected override TimeSpan Period => ServerMembers.MissingAfter / 6;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        instruments.Meter.CreateObservableGauge(
            "nanny.servers", Measure, "{server}", "The servers of this installation, by nanny_server_status: online, missing or unknown.");
        return base.StartAsync(cancellationToken);
    }

    protected override async Task Pass(CancellationToken stopping)
    {
        if (!await grains.AreAllSilosUpgraded().WaitAsync(stopping))
        {
            return;
        }

        var member = new ServerMember(NameOf(options, role), role)
        {
            Macs = [.. ServerMachine.Macs.Order(StringComparer.Ordinal)],
            IsContainer = File.Exists("/.dockerenv") || Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST") is not null,
        };
        var addresses = database is null ? null : await FindDatabase(database, stopping);
        await grains.Servers().Report(new(member, Version, addresses)).WaitAsync(stopping);
        members = await grains.Servers().List().WaitAsync(stopping);
    }

    // Host names alone are not unique: the installer gives each container the same one.
    private static string NameOf(SiloOptions options, string role)
    {
        if (!options.OnPostgres || role is "api" || options.Address == Environment.MachineName)
        {
            return Environment.MachineName;
        }

        var port = options.Port == new SiloOptions().Port ? null : $":{options.Port}";
        return $"{Environment.MachineName}@{options.Address}{port}";
    }

    // The hosts of the connection string, and the server behind a pooler or a virtual address.
    private async Task<string[]> FindDatabase(NpgsqlDataSource source, CancellationToken stopping)
    {
        var found = new List<IPAddress>();
        foreach (var host in new NpgsqlConnectionStringBuilder(options.Postgres).Host!.Split(',', StringSplitOptions.TrimEntries))
        {
            var name = IPAddress.TryParse(host, out _) || !Uri.TryCreate($"tcp://{host}", UriKind.Absolute, out var url) ? host : url.Host;
            await Try(async limit => found.AddRange(name is ['/', ..] or "" ? [] : await Dns.GetHostAddressesAsync(name, limit)));
        }

        await Try(async limit =>
        {
            await using var command = source.CreateCommand("SELECT inet_server_addr()");
            found.AddRange(await command.ExecuteScalarAsync(limit) is IPAddress address ? [address] : []);
        });
        return [.. found.Where(address => !IPAddress.IsLoopback(address)).Select(address => address.ToString()).Distinct()];

        async Task Try(Func<CancellationToken, Task> find)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            limit.CancelAfter(TimeSpan.FromSeconds(3));
            try
            {
                await find(limit.Token);
            }
            catch (Exception failure) when (failure is SocketException or NpgsqlException or OperationCanceledException)
            {
                // Addresses that were found earlier are stored, and this server must not count as missing for it.
            }
        }
    }

    private IEnumerable<Measurement<int>> Measure() => members is not { } known ? [] : Statuses.Select(status => new Measurement<int>(
        known.Count(member => member.Status == status), KeyValuePair.Create<string, object?>("nanny.server.status", status)));
}
