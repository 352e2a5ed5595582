using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.Migrations;

/// <summary>Adds the tables of <see cref="FeedTables"/>, which are not in the model.</summary>
[DbContext(typeof(HistoryDb))]
[Migration("20261227071000_Feeds")]
internal sealed class Feeds : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql("""
            CREATE TABLE "feed_generations" (
                "Id" TEXT NOT NULL PRIMARY KEY,
                "State" INTEGER NOT NULL,
                "Rows" INTEGER NOT NULL,
                "UsedAt" INTEGER NOT NULL)
            """);
        migrationBuilder.Sql("""
            CREATE TABLE "feed_rows" (
                "Generation" TEXT NOT NULL,
                "Release" TEXT NOT NULL,
                "Key" TEXT NOT NULL,
                "Part" INTEGER NOT NULL,
                "Data" BLOB NOT NULL,
                PRIMARY KEY ("Generation", "Release", "Key", "Part"))
            """);
    }
}
