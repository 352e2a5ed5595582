using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.PostgresMigrations;

/// <summary>Moves the package names of <see cref="ChangeIndex"/> to their own table. <see cref="ChangeIndexing"/> refills both.</summary>
[DbContext(typeof(PostgresHistoryDb))]
[Migration("20270105200001_ChangeNames")]
internal sealed class ChangeNames : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("""
        DELETE FROM "changes";
        UPDATE "changes_read" SET "At" = 0;
        ALTER TABLE "changes" DROP COLUMN "Names";
        ALTER TABLE "changes" ADD COLUMN "NameList" bigint NOT NULL;
        CREATE INDEX "IX_changes_NameList" ON "changes" ("NameList");
        CREATE TABLE "change_names" ("Id" bigint NOT NULL PRIMARY KEY, "Names" text COLLATE "C" NOT NULL);
        """);
}
