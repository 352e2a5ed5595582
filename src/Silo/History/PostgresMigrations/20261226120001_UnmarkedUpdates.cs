using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.PostgresMigrations;

/// <summary>Marks the updates of repositories that do not say which are for security. The next check of each machine fills it in.</summary>
[DbContext(typeof(PostgresHistoryDb))]
[Migration("20261226120001_UnmarkedUpdates")]
internal sealed class UnmarkedUpdates : Migration
{
    private static readonly string[] Tables = ["pending_updates", "exposures"];

    protected override void Up(MigrationBuilder migrationBuilder)
    {
        foreach (var table in Tables)
        {
            migrationBuilder.AddColumn<bool>("SecurityUnknown", table, "boolean", nullable: false, defaultValue: false);
        }
    }
}
