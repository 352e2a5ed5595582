using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.PostgresMigrations;

/// <summary>Adds the source of an operation, so that each source has its own expected times.</summary>
[DbContext(typeof(PostgresHistoryDb))]
[Migration("20261226214501_OperationSources")]
internal sealed class OperationSources : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.AddColumn<string>("Source", "operations", "text", nullable: true, collation: "C");
}
