using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.Migrations;

/// <summary>Adds the source of an operation, so that each source has its own expected times.</summary>
[DbContext(typeof(HistoryDb))]
[Migration("20261226214500_OperationSources")]
internal sealed class OperationSources : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.AddColumn<string>("Source", "operations", "TEXT", nullable: true);
}
