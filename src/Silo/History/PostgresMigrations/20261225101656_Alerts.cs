using Microsoft.EntityFrameworkCore.Migrations;
using NannyOrleans.Domain.Targets;

#nullable disable

namespace NannyOrleans.Silo.History.PostgresMigrations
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
                    Id = table.Column<string>(type: "text", nullable: false, collation: "C"),
                    Cluster = table.Column<string>(type: "text", nullable: true, collation: "C"),
                    Kind = table.Column<string>(type: "text", nullable: false, collation: "C"),
                    Severity = table.Column<int>(type: "integer", nullable: false),
                    Muted = table.Column<bool>(type: "boolean", nullable: false),
                    Ended = table.Column<long>(type: "bigint", nullable: true),
                    Settled = table.Column<bool>(type: "boolean", nullable: false),
                    Record = table.Column<string>(type: "text", nullable: false, collation: "C"),
                    SeenBy = table.Column<string>(type: "text", nullable: true, collation: "C"),
                    SeenAt = table.Column<long>(type: "bigint", nullable: true)
                },
                constraints: table =>
                {
                    table.PrimaryKey("PK_alerts", x => x.Id);
                });

            migrationBuilder.CreateTable(
                name: "exposures",
                columns: table => new
                {
                    Target = table.Column<string>(type: "text", nullable: false, collation: "C"),
                    Package = table.Column<string>(type: "text", nullable: false, collation: "C"),
                    Since = table.Column<long>(type: "bigint", nullable: false),
                    Cluster = table.Column<string>(type: "text", nullable: false, collation: "C"),
                    Security = table.Column<bool>(type: "boolean", nullable: false),
                    Installed = table.Column<string>(type: "text", nullable: true, collation: "C"),
                    Available = table.Column<string>(type: "text", nullable: true, collation: "C"),
                    Cves = table.Column<string>(type: "text", nullable: true, collation: "C"),
                    Until = table.Column<long>(type: "bigint", nullable: true),
                    Operation = table.Column<string>(type: "text", nullable: true, collation: "C")
                },
                constraints: table =>
                {
                    table.PrimaryKey("PK_exposures", x => new { x.Target, x.Package, x.Since });
                });

            migrationBuilder.CreateTable(
                name: "notices",
                columns: table => new
                {
                    Number = table.Column<long>(type: "bigint", nullable: false),
                    At = table.Column<long>(type: "bigint", nullable: false),
                    Record = table.Column<string>(type: "text", nullable: false, collation: "C")
                },
                constraints: table =>
                {
                    table.PrimaryKey("PK_notices", x => x.Number);
                });

            migrationBuilder.CreateTable(
                name: "rosters",
                columns: table => new
                {
                    Cluster = table.Column<string>(type: "text", nullable: false, collation: "C"),
                    Day = table.Column<int>(type: "integer", nullable: false),
                    Machines = table.Column<int>(type: "integer", nullable: false),
                    Open = table.Column<int>(type: "integer", nullable: false),
                    Security = table.Column<int>(type: "integer", nullable: false),
                    Overdue = table.Column<int>(type: "integer", nullable: false),
                    Unchecked = table.Column<int>(type: "integer", nullable: false),
                    Record = table.Column<byte[]>(type: "bytea", nullable: false)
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
