using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.Migrations;

/// <summary>Moves the package names of <see cref="ChangeIndex"/> to their own table. <see cref="ChangeIndexing"/> refills both.</summary>
[DbContext(typeof(HistoryDb))]
[Migration("20270105200000_ChangeNames")]
internal sealed class ChangeNames : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("""
        DELETE FROM "changes";
        UPDATE "changes_read" SET "At" = 0;
        ALTER TABLE "changes" DROP COLUMN "Names";
        ALTER TABLE "changes" ADD COLUMN "NameList" INTEGER NOT NULL DEFAULT 0;
        CREATE INDEX "IX_changes_NameList" ON "changes" ("NameList");
        CREATE TABLE "change_names" ("Id" INTEGER NOT NULL PRIMARY KEY, "Names" TEXT NOT NULL);
        """);
}
