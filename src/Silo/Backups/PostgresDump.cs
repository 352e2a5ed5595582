using System.ComponentModel;
using System.Diagnostics;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Silo.Storage;
using Npgsql;

namespace NannyOrleans.Silo.Backups;

/// <summary>The PostgreSQL database by its own programs, <c>pg_dump</c> and <c>pg_restore</c>, which know how to copy it while others write.</summary>
internal static class PostgresDump
{
    /// <summary>Writes a dump, all of it as it is at one instant.</summary>
    public static async Task Write(SiloOptions options, string path)
    {
        await using var file = BackupFiles.Create(path);

        // Not which silos run: after a restore none of those does, and the new ones would try to reach them.
        var source = await FindPrimary(options);
        await Run(source, "pg_dump", dump => BackupRoom.Copy(options, dump, file), "--format=custom", "--no-owner", "--no-privileges",
            "--exclude-table-data=orleansmembership*", $"--exclude-table={RestoreMarkTable.Name}");
        file.Flush(flushToDisk: true);
    }

    /// <exception cref="CannotStartException">The database has tables.</exception>
    public static async Task CheckEmpty(SiloOptions options)
    {
        await using var database = PostgresDatabase.Open(options);
        await using var connection = await database.OpenConnectionAsync();
        await using var command = new NpgsqlCommand(
            "SELECT count(*) FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema') "
            + $"AND tablename <> '{RestoreMarkTable.Name}'",
            connection);
        if (await command.ExecuteScalarAsync() is not 0L)
        {
            throw new CannotStartException(
                $"There are tables in the database {connection.Database} already. Stop the servers and make a new database.");
        }
    }

    /// <summary>Reads a dump into the database, which has to be there and empty: all of it or nothing.</summary>
    /// <returns>Which database that is.</returns>
    public static async Task<string> Restore(SiloOptions options, string path, RestoredBackup restored)
    {
        await using var database = PostgresDatabase.Open(options);
        var target = await FindPrimary(options);

        // The mark first: there must be no moment in which the data is there without it.
        await new RestoreMarkTable(database).Write(restored);
        await Run(target, "pg_restore", output => output.CopyToAsync(Stream.Null), "--single-transaction", "--exit-on-error",
            "--no-owner", "--no-privileges", $"--dbname={target.Database}", path);
        return $"the database {target.Database}";
    }

    // The server's own driver chooses among several hosts and fills in the defaults, so these programs need not know its syntax.
    private static async Task<NpgsqlConnectionStringBuilder> FindPrimary(SiloOptions options)
    {
        await using var database = PostgresDatabase.Open(options);
        await using var connection = database.CreateConnection();
        try
        {
            await connection.OpenAsync();
        }
        catch (NpgsqlException failure)
        {
            throw new CannotStartException($"Connecting to PostgreSQL failed: {failure.GetBaseException().Message}", failure);
        }

        await using var user = new NpgsqlCommand("SELECT session_user::text", connection);
        return new(options.Postgres)
        {
            Host = connection.Host,
            Port = connection.Port,
            Database = connection.Database,
            Username = connection.UserName ?? (string?)await user.ExecuteScalarAsync(),
        };
    }

    private static async Task Run(
        NpgsqlConnectionStringBuilder database, string program, Func<Stream, Task> readOutput, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardError = true,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        foreach (var (name, value) in Settings(database))
        {
            start.Environment[name] = value;
        }

        // Where nobody names a certificate and the user has none, the server's driver checks against those that the system trusts; these programs
        // would refuse.
        var own = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".postgresql/root.crt");
        if (start.Environment.TryGetValue("PGSSLMODE", out var mode) && mode is "verify-ca" or "verify-full" && !File.Exists(own) && SystemRoots.FirstOrDefault(File.Exists) is { } roots)
        {
            start.Environment.TryAdd("PGSSLROOTCERT", roots);
        }

        try
        {
            using var run = Process.Start(start)!;
            run.StandardInput.Close(); // it could ask for a password
            var saying = run.StandardError.ReadToEndAsync();
            try
            {
                await readOutput(run.StandardOutput.BaseStream);
            }
            catch
            {
                run.Kill(entireProcessTree: true);
                await run.WaitForExitAsync();
                throw;
            }

            var said = await saying;
            await run.WaitForExitAsync();
            if (run.ExitCode is not 0)
            {
                throw new CannotStartException($"{program} exited with {run.ExitCode}: {said.Trim()}");
            }
        }
        catch (Win32Exception missing)
        {
            throw new CannotStartException($"{program} can't be started: {missing.Message}. On Debian it is in postgresql-client.", missing);
        }
    }

    // Debian, Red Hat, SUSE, Alpine. PostgreSQL's own name for them, "system", is known from version 16 on only.
    private static readonly string[] SystemRoots =
    [
        "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem",
    ];

    /// <summary>The connection string in the words of PostgreSQL's own programs. Not as arguments, which everybody on the machine can read.</summary>
    internal static IEnumerable<(string Name, string Value)> Settings(NpgsqlConnectionStringBuilder said)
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
            ("PGSSLMODE", said.SslMode switch { SslMode.VerifyCA => "verify-ca", SslMode.VerifyFull => "verify-full", var mode => $"{mode}".ToLowerInvariant() }),
        ];
        return all.Where(one => !string.IsNullOrEmpty(one.Item2)).Select(one => (one.Item1, one.Item2!));
    }
}
