using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.Migrations;

/// <summary>Adds the source of an update.</summary>
[DbContext(typeof(HistoryDb))]
[Migration("20261226060000_UpdateSources")]
internal sealed class UpdateSources : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.AddColumn<string>("Source", "pending_updates", "TEXT", nullable: false, defaultValue: "packages");
        migrationBuilder.AddColumn<string>("Source", "exposures", "TEXT", nullable: false, defaultValue: "packages");
    }
}
