using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.PostgresMigrations;

/// <summary>Adds the tables of <see cref="FindingHistory"/>. They are not in the model.</summary>
[DbContext(typeof(PostgresHistoryDb))]
[Migration("20261227072001_HoleRecords")]
internal sealed class HoleRecords : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("""
        CREATE TABLE "holes" (
            "Target" text COLLATE "C" NOT NULL,
            "Cve" text COLLATE "C" NOT NULL,
            "Source" text COLLATE "C" NOT NULL,
            "Since" bigint NOT NULL,
            "Cluster" text COLLATE "C" NOT NULL,
            "Until" bigint,
            "EndedBy" text COLLATE "C",
            "IsFinal" integer NOT NULL,
            "Exploited" integer NOT NULL,
            "Name" text COLLATE "C" NOT NULL,
            "Phases" text COLLATE "C" NOT NULL,
            PRIMARY KEY ("Target", "Cve", "Source", "Since"));
        CREATE INDEX "IX_holes_Until" ON "holes" ("Until") WHERE "Until" IS NOT NULL;
        CREATE INDEX "IX_holes_Cluster" ON "holes" ("Cluster") WHERE "Exploited" = 1 AND "Until" IS NULL;
        CREATE TABLE "hole_marks" (
            "Cluster" text COLLATE "C" NOT NULL,
            "Target" text COLLATE "C" NOT NULL,
            "Mark" text COLLATE "C" NOT NULL,
            PRIMARY KEY ("Cluster", "Target"));
        """);
}
