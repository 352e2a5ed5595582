using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.History.PostgresMigrations;

/// <summary>Adds the tables of <see cref="FeedTables"/>, which are not in the model.</summary>
[DbContext(typeof(PostgresHistoryDb))]
[Migration("20261227071001_Feeds")]
internal sealed class Feeds : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql("""
            CREATE TABLE "feed_generations" (
                "Id" text COLLATE "C" NOT NULL PRIMARY KEY,
                "State" integer NOT NULL,
                "Rows" integer NOT NULL,
                "UsedAt" bigint NOT NULL)
            """);
        migrationBuilder.Sql("""
            CREATE TABLE "feed_rows" (
                "Generation" text COLLATE "C" NOT NULL,
                "Release" text COLLATE "C" NOT NULL,
                "Key" text COLLATE "C" NOT NULL,
                "Part" integer NOT NULL,
                "Data" bytea NOT NULL,
                PRIMARY KEY ("Generation", "Release", "Key", "Part"))
            """);
    }
}
