using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.PostgresMigrations;

[DbContext(typeof(PostgresHistoryDb))]
[Migration("20261225070001_OperationSeconds")]
internal sealed class OperationSeconds : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.AddColumn<int>("Seconds", "operations", "integer", nullable: true);
}
