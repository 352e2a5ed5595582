using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.PostgresMigrations;

/// <summary>Adds the source of an update.</summary>
[DbContext(typeof(PostgresHistoryDb))]
[Migration("20261226060001_UpdateSources")]
internal sealed class UpdateSources : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.AddColumn<string>("Source", "pending_updates", "text", nullable: false, defaultValue: "packages", collation: "C");
        migrationBuilder.AddColumn<string>("Source", "exposures", "text", nullable: false, defaultValue: "packages", collation: "C");
    }
}
