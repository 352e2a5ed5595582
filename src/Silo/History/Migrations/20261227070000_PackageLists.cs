using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.Migrations;

/// <summary>Adds the table of the lists of installed packages.</summary>
[DbContext(typeof(HistoryDb))]
[Migration("20261227070000_PackageLists")]
internal sealed class PackageLists : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql(
        """CREATE TABLE "package_lists" ("Id" TEXT NOT NULL PRIMARY KEY, "Used" INTEGER NOT NULL, "Packed" BLOB NOT NULL)""");
}
