using Npgsql.EntityFrameworkCore.PostgreSQL.Infrastructure;

namespace NannyOrleans.Silo.Storage;

/// <summary>The oldest PostgreSQL that we support, which is Debian 12's.</summary>
public static class PostgresVersion
{
    /// <summary>Limits the generated SQL to what that version understands. Npgsql would otherwise assume a newer one.</summary>
    public static void SupportOldest(NpgsqlDbContextOptionsBuilder options) => options.SetPostgresVersion(15, 0);
}
