using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.Migrations;

[DbContext(typeof(HistoryDb))]
[Migration("20261225070000_OperationSeconds")]
internal sealed class OperationSeconds : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.AddColumn<int>("Seconds", "operations", "INTEGER", nullable: true);
}
