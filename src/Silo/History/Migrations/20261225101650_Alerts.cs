using Microsoft.EntityFrameworkCore.Migrations;
using NannyOrleans.Domain.Targets;

#nullable disable

namespace NannyOrleans.Silo.History.Migrations
{
    /// <inheritdoc />
    public partial class Alerts : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.CreateTable(
                name: "alerts",
                columns: table => new
                {
                    Id = table.Column<string>(type: "TEXT", nullable: false),
                    Cluster = table.Column<string>(type: "TEXT", nullable: true),
                    Kind = table.Column<string>(type: "TEXT", nullable: false),
                    Severity = table.Column<int>(type: "INTEGER", nullable: false),
                    Muted = table.Column<bool>(type: "INTEGER", nullable: false),
                    Ended = table.Column<long>(type: "INTEGER", nullable: true),
                    Settled = table.Column<bool>(type: "INTEGER", nullable: false),
                    Record = table.Column<string>(type: "TEXT", nullable: false),
                    SeenBy = table.Column<string>(type: "TEXT", nullable: true),
                    SeenAt = table.Column<long>(type: "INTEGER", nullable: true)
                },
                constraints: table =>
                {
                    table.PrimaryKey("PK_alerts", x => x.Id);
                });

            migrationBuilder.CreateTable(
                name: "exposures",
                columns: table => new
                {
                    Target = table.Column<string>(type: "TEXT", nullable: false),
                    Package = table.Column<string>(type: "TEXT", nullable: false),
                    Since = table.Column<long>(type: "INTEGER", nullable: false),
                    Cluster = table.Column<string>(type: "TEXT", nullable: false),
                    Security = table.Column<bool>(type: "INTEGER", nullable: false),
                    Installed = table.Column<string>(type: "TEXT", nullable: true),
                    Available = table.Column<string>(type: "TEXT", nullable: true),
                    Cves = table.Column<string>(type: "TEXT", nullable: true),
                    Until = table.Column<long>(type: "INTEGER", nullable: true),
                    Operation = table.Column<string>(type: "TEXT", nullable: true)
                },
                constraints: table =>
                {
                    table.PrimaryKey("PK_exposures", x => new { x.Target, x.Package, x.Since });
                });

            migrationBuilder.CreateTable(
                name: "notices",
                columns: table => new
                {
                    Number = table.Column<long>(type: "INTEGER", nullable: false),
                    At = table.Column<long>(type: "INTEGER", nullable: false),
                    Record = table.Column<string>(type: "TEXT", nullable: false)
                },
                constraints: table =>
                {
                    table.PrimaryKey("PK_notices", x => x.Number);
                });

            migrationBuilder.CreateTable(
                name: "rosters",
                columns: table => new
                {
                    Cluster = table.Column<string>(type: "TEXT", nullable: false),
                    Day = table.Column<int>(type: "INTEGER", nullable: false),
                    Machines = table.Column<int>(type: "INTEGER", nullable: false),
                    Open = table.Column<int>(type: "INTEGER", nullable: false),
                    Security = table.Column<int>(type: "INTEGER", nullable: false),
                    Overdue = table.Column<int>(type: "INTEGER", nullable: false),
                    Unchecked = table.Column<int>(type: "INTEGER", nullable: false),
                    Record = table.Column<byte[]>(type: "BLOB", nullable: false)
                },
                constraints: table =>
                {
                    table.PrimaryKey("PK_rosters", x => new { x.Cluster, x.Day });
                });

            migrationBuilder.CreateIndex(
                name: "IX_alerts_Settled",
                table: "alerts",
                column: "Settled");

            migrationBuilder.CreateIndex(
                name: "IX_exposures_Until_Target",
                table: "exposures",
                columns: new[] { "Until", "Target" });

            migrationBuilder.CreateIndex(
                name: "IX_rosters_Day",
                table: "rosters",
                column: "Day");

            // What is pending keeps its age.
            migrationBuilder.Sql("""
                INSERT INTO exposures ("Target", "Package", "Since", "Cluster", "Security", "Installed", "Available")
                SELECT "Target", "Package", "Since", "Cluster", "Security", "Installed", "Available" FROM pending_updates;
                """);
        }
    }
}
