using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.Migrations;

/// <summary>Adds the tables of <see cref="FindingHistory"/>. They are not in the model.</summary>
[DbContext(typeof(HistoryDb))]
[Migration("20261227072000_HoleRecords")]
internal sealed class HoleRecords : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("""
        CREATE TABLE "holes" (
            "Target" TEXT NOT NULL,
            "Cve" TEXT NOT NULL,
            "Source" TEXT NOT NULL,
            "Since" INTEGER NOT NULL,
            "Cluster" TEXT NOT NULL,
            "Until" INTEGER,
            "EndedBy" TEXT,
            "IsFinal" INTEGER NOT NULL,
            "Exploited" INTEGER NOT NULL,
            "Name" TEXT NOT NULL,
            "Phases" TEXT NOT NULL,
            PRIMARY KEY ("Target", "Cve", "Source", "Since")) WITHOUT ROWID;
        CREATE INDEX "IX_holes_Until" ON "holes" ("Until") WHERE "Until" IS NOT NULL;
        CREATE INDEX "IX_holes_Cluster" ON "holes" ("Cluster") WHERE "Exploited" = 1 AND "Until" IS NULL;
        CREATE TABLE "hole_marks" (
            "Cluster" TEXT NOT NULL,
            "Target" TEXT NOT NULL,
            "Mark" TEXT NOT NULL,
            PRIMARY KEY ("Cluster", "Target")) WITHOUT ROWID;
        """);
}
