using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.Migrations;

/// <summary>Marks the updates of repositories that do not say which are for security. The next check of each machine fills it in.</summary>
[DbContext(typeof(HistoryDb))]
[Migration("20261226120000_UnmarkedUpdates")]
internal sealed class UnmarkedUpdates : Migration
{
    private static readonly string[] Tables = ["pending_updates", "exposures"];

    protected override void Up(MigrationBuilder migrationBuilder)
    {
        foreach (var table in Tables)
        {
            migrationBuilder.AddColumn<bool>("SecurityUnknown", table, "INTEGER", nullable: false, defaultValue: false);
        }
    }
}
