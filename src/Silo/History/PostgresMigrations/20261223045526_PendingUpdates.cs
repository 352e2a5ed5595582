using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace NannyOrleans.Silo.History.PostgresMigrations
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
                    Target = table.Column<string>(type: "text", nullable: false, collation: "C"),
                    Package = table.Column<string>(type: "text", nullable: false, collation: "C"),
                    Name = table.Column<string>(type: "text", nullable: false, collation: "C"),
                    Cluster = table.Column<string>(type: "text", nullable: false, collation: "C"),
                    Installed = table.Column<string>(type: "text", nullable: true, collation: "C"),
                    Available = table.Column<string>(type: "text", nullable: true, collation: "C"),
                    Security = table.Column<bool>(type: "boolean", nullable: false),
                    Origin = table.Column<string>(type: "text", nullable: true, collation: "C"),
                    Held = table.Column<string>(type: "text", nullable: true, collation: "C"),
                    Since = table.Column<long>(type: "bigint", nullable: false),
                    Checked = table.Column<long>(type: "bigint", nullable: false)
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
