using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.PostgresMigrations;

/// <summary>Adds indexes for the first page of pending updates, and for the open updates of a few clusters.</summary>
[DbContext(typeof(PostgresHistoryDb))]
[Migration("20261228003001_UpdateIndexes")]
internal sealed class UpdateIndexes : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.CreateIndex(
            "IX_pending_updates_Security_Since", "pending_updates", ["Security", "Since"], descending: [true, false]);
        migrationBuilder.CreateIndex("IX_exposures_Cluster", "exposures", "Cluster", filter: "\"Until\" IS NULL");
    }
}
