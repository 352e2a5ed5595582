using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.Migrations;

/// <summary>Adds the tables of <see cref="ChangeIndex"/> and <see cref="ChangeIndexing"/>. They are not in the model.</summary>
[DbContext(typeof(HistoryDb))]
[Migration("20270105000000_Changes")]
internal sealed class Changes : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("""
        CREATE TABLE "changes" (
            "At" INTEGER NOT NULL,
            "Id" TEXT NOT NULL UNIQUE,
            "Cluster" TEXT NOT NULL,
            "Target" TEXT NOT NULL,
            "Work" TEXT NOT NULL,
            "Names" TEXT NOT NULL,
            PRIMARY KEY ("At", "Id")) WITHOUT ROWID;
        CREATE INDEX "IX_changes_Target" ON "changes" ("Target", "At", "Id");
        CREATE TABLE "changes_read" ("At" INTEGER NOT NULL);
        INSERT INTO "changes_read" ("At") VALUES (0);
        """);
}
