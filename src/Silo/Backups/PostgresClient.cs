using System.ComponentModel;
using System.Diagnostics;
using Npgsql;

namespace NannyOrleans.Silo.Backups;

/// <summary>Runs PostgreSQL's client programs against the server's database.</summary>
internal sealed class PostgresClient(NpgsqlConnectionStringBuilder database)
{
    /// <summary>Follows an open connection, whose driver has already chosen among several hosts and filled in the defaults.</summary>
    public static async Task<PostgresClient> Create(SiloOptions options, NpgsqlConnection connection)
    {
        await using var user = new NpgsqlCommand("SELECT session_user::text", connection);
        return new(new(options.Postgres)
        {
            Host = connection.Host,
            Port = connection.Port,
            Database = connection.Database,
            Username = connection.UserName ?? (string?)await user.ExecuteScalarAsync(),
        });
    }

    /// <summary>Runs a program while <paramref name="use"/> writes its input or reads its output, and kills it if that fails.</summary>
    /// <exception cref="CannotStartException">The program is missing or has failed.</exception>
    public async Task Run(string program, string[] arguments, Func<Process, Task> use)
    {
        using var process = Start(program, arguments);
        var errors = process.StandardError.ReadToEndAsync();
        try
        {
            await use(process);
            process.StandardInput.Close();
        }
        catch (Exception failure)
        {
            // A program that gives up breaks its pipe, and then its own message says more.
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
            if (failure is not IOException || string.IsNullOrWhiteSpace(await errors))
            {
                throw;
            }

            throw new CannotStartException($"{program} failed: {(await errors).Trim()}", failure);
        }

        await process.WaitForExitAsync();
        if (process.ExitCode is not 0)
        {
            throw new CannotStartException($"{program} exited with {process.ExitCode}: {(await errors).Trim()}");
        }
    }

    private Process Start(string program, string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardError = true,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        foreach (var (name, value) in ListVariables(database))
        {
            start.Environment[name] = value;
        }

        // Without a CA certificate, the server's driver uses those that the system trusts, whereas these programs would refuse.
        var own = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".postgresql/root.crt");
        var verifies = database.SslMode is SslMode.VerifyCA or SslMode.VerifyFull;
        if (verifies && !File.Exists(own) && SystemRoots.FirstOrDefault(File.Exists) is { } roots)
        {
            start.Environment.TryAdd("PGSSLROOTCERT", roots);
        }

        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception missing)
        {
            throw new CannotStartException(
                $"{program} can't be started: {missing.Message}. On Debian it is in postgresql-client.", missing);
        }
    }

    // Debian, Red Hat, SUSE, Alpine. PostgreSQL's own name for them, "system", is known from version 16 on only.
    private static readonly string[] SystemRoots =
    [
        "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem",
    ];

    // Environment variables, because everybody on the machine can read arguments.
    private static IEnumerable<(string Name, string Value)> ListVariables(NpgsqlConnectionStringBuilder said)
    {
        (string, string?)[] all =
        [
            ("PGHOST", said.Host),
            ("PGPORT", $"{said.Port}"),
            ("PGDATABASE", said.Database),
            ("PGUSER", said.Username),
            ("PGPASSWORD", said.Password),
            ("PGOPTIONS", said.Options),
            ("PGPASSFILE", said.Passfile),
            ("PGSSLROOTCERT", said.RootCertificate),
            ("PGSSLCERT", said.SslCertificate),
            ("PGSSLKEY", said.SslKey),
            ("PGSSLMODE", said.SslMode switch
            {
                SslMode.VerifyCA => "verify-ca",
                SslMode.VerifyFull => "verify-full",
                var mode => $"{mode}".ToLowerInvariant(),
            }),
        ];
        return all.Where(one => !string.IsNullOrEmpty(one.Item2)).Select(one => (one.Item1, one.Item2!));
    }
}
