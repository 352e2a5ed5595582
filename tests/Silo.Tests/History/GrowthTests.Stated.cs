using System.Reflection;
using System.Text.RegularExpressions;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Silo.Backups;
using NannyOrleans.Silo.Storage;

namespace NannyOrleans.Silo.Tests.History;

// Whatever is stored has a row in docs/development/ceilings.md.
public sealed partial class GrowthTests
{
    [Fact]
    [Golden]
    public async Task Every_table_has_a_stated_ceiling()
    {
        using var data = new DataDirectory();
        var settings = new Dictionary<string, string>
        {
            ["NANNY_Silo__DataDirectory"] = data.Path,
            ["NANNY_urls"] = "http://127.0.0.1:0",
            ["NANNY_Silo__Port"] = "0",
        };
        await using (var server = new RunningProgram([BuiltProgram.Of("Api")], settings))
        {
            await server.Line("Now listening on: ");
        }

        // The accounts have the same tables on both databases.
        await using var onPostgres = await new HistoryOnPostgres(postgres).Made();
        string[] lists =
        [
            .. BackupContents.Databases.Select(file => data.Ask<string>(
                file, "SELECT group_concat(name) FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite%'")),
            await onPostgres.Ask<string>("SELECT string_agg(tablename, ',') FROM pg_tables WHERE schemaname = current_schema()"),
            RestoreMarkTable.Name,
            MoveMark.Table,
        ];

        var stated = Stated("Tables");
        AssertSame(lists.SelectMany(list => list.Split(',')), stated.Select(row => row.Name));
        var shownHere = stated.Where(row => row.ShownBy.Contains(nameof(GrowthTests), StringComparison.Ordinal));
        AssertSame(Filled, shownHere.Select(row => row.Name));
    }

    [Fact]
    [Golden]
    public void Every_grain_state_has_a_stated_ceiling()
    {
        var parameters = typeof(IFleetGrain).Assembly.GetTypes()
            .SelectMany(type => type.GetConstructors())
            .SelectMany(constructor => constructor.GetParameters());
        var states = parameters.Select(parameter => parameter.GetCustomAttribute<PersistentStateAttribute>()?.StateName).OfType<string>();

        AssertSame(states, Stated("Grain states").Select(row => row.Name));
    }

    private static void AssertSame(IEnumerable<string> stored, IEnumerable<string> stated)
    {
        var names = stored.ToHashSet(StringComparer.OrdinalIgnoreCase);
        names.SymmetricExceptWith(stated);
        Assert.True(names.Count is 0, $"docs/development/ceilings.md differs from what is stored in: {string.Join(", ", names)}");
    }

    private static (string Name, string ShownBy)[] Stated(string heading)
    {
        var page = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "ceilings.md"));
        var section = page.Split("\n## ").Single(part => part.StartsWith($"{heading}\n", StringComparison.Ordinal));
        return
        [
            .. StatedRow().Matches(section).SelectMany(
                row => row.Groups["name"].Captures, (row, name) => (name.Value, row.Groups["shown"].Value)),
        ];
    }

    // Names, a ceiling that is not empty, and the test.
    [GeneratedRegex(@"^\| (?:`(?<name>[^`]+)`(?:, )?)+ \| [^|]{10,} \|(?<shown>[^|]*)\|$", RegexOptions.Multiline)]
    private static partial Regex StatedRow();
}
