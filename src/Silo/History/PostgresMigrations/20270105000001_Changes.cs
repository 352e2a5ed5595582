using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.PostgresMigrations;

/// <summary>Adds the tables of <see cref="ChangeIndex"/> and <see cref="ChangeIndexing"/>. They are not in the model.</summary>
[DbContext(typeof(PostgresHistoryDb))]
[Migration("20270105000001_Changes")]
internal sealed class Changes : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("""
        CREATE TABLE "changes" (
            "At" bigint NOT NULL,
            "Id" text COLLATE "C" NOT NULL UNIQUE,
            "Cluster" text COLLATE "C" NOT NULL,
            "Target" text COLLATE "C" NOT NULL,
            "Work" text COLLATE "C" NOT NULL,
            "Names" text COLLATE "C" NOT NULL,
            PRIMARY KEY ("At", "Id"));
        CREATE INDEX "IX_changes_Target" ON "changes" ("Target", "At", "Id");
        CREATE TABLE "changes_read" ("At" bigint NOT NULL);
        INSERT INTO "changes_read" ("At") VALUES (0);
        """);
}
