using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.PostgresMigrations;

/// <summary>Marks the failures that a search for alerts has taken: all but those of the last minute before the upgrade.</summary>
[DbContext(typeof(PostgresHistoryDb))]
[Migration("20261226061001_SearchedFailures")]
internal sealed class SearchedFailures : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.AddColumn<bool>("Searched", "operations", "boolean", nullable: true);
        migrationBuilder.Sql("""
            UPDATE "operations" SET "Searched" = TRUE
            WHERE "Status" IN ('Failed', 'Interrupted', 'Timeout') AND "Completed" < (SELECT MAX("At") FROM "audit_log") - 60000
            """);
        migrationBuilder.CreateIndex(
            "IX_operations_Created", "operations", "Created",
            filter: "\"Searched\" IS NULL AND \"Status\" IN ('Failed', 'Interrupted', 'Timeout')");
    }
}
