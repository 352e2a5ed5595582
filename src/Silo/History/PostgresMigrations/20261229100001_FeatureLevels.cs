using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using NannyOrleans.Silo.FeatureLevels;

namespace NannyOrleans.Silo.History.PostgresMigrations;

// It refuses nobody until a silo raises the level. The first trigger ends the start of an older silo at once: each silo inserts the
// version's row, and no API process does. The second is for one that had passed the first before the level was raised.
[DbContext(typeof(PostgresHistoryDb))]
[Migration("20261229100001_FeatureLevels")]
internal sealed class FeatureLevelTables : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql($"""
        ALTER TABLE OrleansMembership ADD COLUMN FeatureLevel integer NOT NULL DEFAULT 1;

        CREATE TABLE data_level (level integer PRIMARY KEY);
        INSERT INTO data_level VALUES (1);

        CREATE FUNCTION connection_level() RETURNS integer LANGUAGE sql STABLE AS $$
            SELECT coalesce(substring(current_setting('application_name') FROM '[(]level ([0-9]+)[)]')::integer, 1)
        $$;

        CREATE FUNCTION refuse_older_release() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN
            IF connection_level() < (SELECT level FROM data_level FOR SHARE) THEN
                RAISE EXCEPTION '{NewerData.Message}';
            END IF;
            RETURN NEW;
        END $$;

        CREATE TRIGGER refuse_older_release BEFORE INSERT ON OrleansMembershipVersion FOR EACH ROW EXECUTE FUNCTION refuse_older_release();
        CREATE TRIGGER refuse_older_release BEFORE INSERT ON OrleansMembership FOR EACH ROW EXECUTE FUNCTION refuse_older_release();
        """);
}
