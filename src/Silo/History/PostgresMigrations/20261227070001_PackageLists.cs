using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.PostgresMigrations;

/// <summary>Adds the table of the lists of installed packages.</summary>
[DbContext(typeof(PostgresHistoryDb))]
[Migration("20261227070001_PackageLists")]
internal sealed class PackageLists : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql(
        """CREATE TABLE "package_lists" ("Id" text COLLATE "C" NOT NULL PRIMARY KEY, "Used" bigint NOT NULL, "Packed" bytea NOT NULL)""");
}
