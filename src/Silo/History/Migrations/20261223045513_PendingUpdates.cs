using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace NannyOrleans.Silo.History.Migrations
{
    /// <inheritdoc />
    public partial class PendingUpdates : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.CreateTable(
                name: "pending_updates",
                columns: table => new
                {
                    Target = table.Column<string>(type: "TEXT", nullable: false),
                    Package = table.Column<string>(type: "TEXT", nullable: false),
                    Name = table.Column<string>(type: "TEXT", nullable: false),
                    Cluster = table.Column<string>(type: "TEXT", nullable: false),
                    Installed = table.Column<string>(type: "TEXT", nullable: true),
                    Available = table.Column<string>(type: "TEXT", nullable: true),
                    Security = table.Column<bool>(type: "INTEGER", nullable: false),
                    Origin = table.Column<string>(type: "TEXT", nullable: true),
                    Held = table.Column<string>(type: "TEXT", nullable: true),
                    Since = table.Column<long>(type: "INTEGER", nullable: false),
                    Checked = table.Column<long>(type: "INTEGER", nullable: false)
                },
                constraints: table =>
                {
                    table.PrimaryKey("PK_pending_updates", x => new { x.Target, x.Package });
                });

            migrationBuilder.CreateIndex(
                name: "IX_pending_updates_Checked",
                table: "pending_updates",
                column: "Checked");

            migrationBuilder.CreateIndex(
                name: "IX_pending_updates_Package",
                table: "pending_updates",
                column: "Package");
        }
    }
}
