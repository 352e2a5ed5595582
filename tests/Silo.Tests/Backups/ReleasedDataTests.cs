using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using NannyOrleans.Tests.Postgres;

namespace NannyOrleans.Silo.Tests.Backups;

/// <summary>What a server of a release has stored opens whole: its backup is restored and started, and says what that server said.</summary>
[NotQuick]
public sealed partial class ReleasedDataTests(SharedPostgres postgres, LastRelease last) : IClassFixture<LastRelease>
{
    /// <summary>What hosts say of the present, and these are not there; and the scripts, which each release has of its own.</summary>
    private static readonly string[] OfThePresent = ["agents", "clusters", "scripts"];

    [Theory] // of installations that were made for this and thrown away
    [InlineData("0.1.0-38e5b6a", "syiMXWkZZiRLgAGxhwc5", "2026-12-19 12:00:00", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("0.1.0-38e5b6a-postgres", "t8aZU9yTcfbRSQz29uJt", "2026-12-24 12:00:00", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("0.1.0-990dc8d", "h53T7e6ZsJEGMcxZktHw", "2026-12-25 22:38:00", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("0.1.0-990dc8d-postgres", "h53T7e6ZsJEGMcxZktHw", "2026-12-25 22:38:00", "0.1.0-990dc8d")]
    [InlineData(
        "0.1.0-83b182da-postgres", LastRelease.Password, LastRelease.Time, "0.1.0-83b182da", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_backup_of_a_release_says_what_its_server_said(
        string release, string password, string time, string? answersOf = null)
    {
        var isDump = File.Exists(Path.Combine(RestoredRelease.FolderOf(release), "data", "database.dump"));
        await using var server = new RestoredRelease();
        await server.Start(release, password, time, isDump ? await postgres.NewDatabase() : string.Empty);

        await AssertSaysWhatWasSaid(server, answersOf ?? release);
    }

    [Fact]
    public async Task The_backup_of_the_last_release_says_what_its_server_said() =>
        await AssertSaysWhatWasSaid(await last.Server(), LastRelease.Name);

    [Fact]
    public async Task The_schedules_of_the_last_release_select_the_same_machines()
    {
        var server = await last.Server();
        var released = await File.ReadAllLinesAsync(Path.Combine(RestoredRelease.FolderOf(LastRelease.Name), "selected.txt"));

        var selected = new List<string>();
        foreach (var name in (await server.Get("schedules")).AsArray().Select(schedule => $"{schedule!["name"]}"))
        {
            var targets = (await server.Get($"schedules/{Uri.EscapeDataString(name)}/targets")).AsArray();
            selected.Add($"{name}: {string.Join(", ", targets.Select(target => $"{target!["name"]}"))}".TrimEnd());
        }

        Assert.Equal(released, selected);
    }

    [Fact]
    public async Task The_export_of_the_last_release_applies_to_its_data_without_a_difference()
    {
        var export = Path.Combine(RestoredRelease.FolderOf(LastRelease.Name), "export.yml");

        var (code, lines) = await (await last.Server()).Ctl("apply", "--file", export, "--prune", "--dry-run");

        Assert.True(code is 0 && lines.Contains("Nothing to change."), string.Join('\n', lines));
    }

    private static async Task AssertSaysWhatWasSaid(RestoredRelease server, string release)
    {
        var lost = new List<string>();
        foreach (var file in Directory.GetFiles(Path.Combine(RestoredRelease.FolderOf(release), "answers")))
        {
            var list = Path.GetFileNameWithoutExtension(file);
            var then = ById(JsonNode.Parse(await File.ReadAllTextAsync(file))!);

            // On a busy machine not all nodes are read for the first list.
            var now = await Waiting.Until(
                async () => ById(await server.Get(list.Replace('_', '/'))),
                all => then.Keys.All(all.ContainsKey),
                $"all of {list} to be there");
            if (!OfThePresent.Contains(list))
            {
                lost.AddRange(then.SelectMany(item => Lost(item.Value, now[item.Key], $"{list} {item.Key}")));
            }
        }

        Assert.True(lost is [], string.Join('\n', lost));
    }

    // The items of a list by their ids, or by their places where they have none. Any other answer is one item.
    private static Dictionary<string, JsonNode> ById(JsonNode answer)
    {
        if (answer is not JsonArray items)
        {
            return new() { [string.Empty] = answer };
        }

        return items.Index().ToDictionary(row => $"{row.Item!["id"] ?? row.Item["operation_id"] ?? row.Index}", row => row.Item!);
    }

    /// <summary>Fields that depend on the time, or on hosts that report now.</summary>
    [GeneratedRegex(
        @"restore-points \d+\.warning$|^schedules \d+\.next(_unfrozen)?$|^compliance \.(?!totals(\.(open|security|closed|installs))?$)")]
    private static partial Regex OfThisMoment();

    /// <summary>A restore pauses the schedules, and that withdraws their downloads.</summary>
    [GeneratedRegex(@"^schedules \d+\.download$")]
    private static partial Regex Withdrawn();

    /// <summary>Advice for people. It follows from the kind and code, and each release has its own words for it.</summary>
    [GeneratedRegex(@"^alerts \w+\.cure$")]
    private static partial Regex Advice();

    /// <summary>A run's counts as a sentence for people, which says "updated" where 990dc8d said "patched".</summary>
    [GeneratedRegex(@"^schedules\S* \S+\.text$")]
    private static partial Regex RunInWords();

    /// <summary>Earlier releases counted a machine as updated also when it had nothing to install.</summary>
    private static string AllAsUpdated(string text) => Regex.Replace(
        text, @"(\d+) updated, (\d+) had nothing",
        both => $"{Convert.ToInt32(both.Groups[1].Value, 10) + Convert.ToInt32(both.Groups[2].Value, 10)} updated");

    /// <summary>A schedule's filter includes its tags, pools and names, as in 990dc8d. 83b182da showed it without them.</summary>
    private static bool IsWholeFilter(JsonNode? then, JsonNode? now, string path) =>
        path.StartsWith("schedules ", StringComparison.Ordinal) && path.EndsWith(".spec.filter", StringComparison.Ordinal)
        && $"{now}" is ['(', .., ')'] && $"{now}".Contains($"{then}", StringComparison.Ordinal);

    /// <summary>What is not there any more or says something else. There may be more than there was.</summary>
    private static IEnumerable<string> Lost(JsonNode? then, JsonNode? now, string path) => (then, now) switch
    {
        _ when OfThisMoment().IsMatch(path) => [],
        _ when IsWholeFilter(then, now, path) => [],
        (JsonValue, JsonValue) when Advice().IsMatch(path) => [],
        (JsonValue, JsonValue) when RunInWords().IsMatch(path)
            && $"{then}".Replace(" patched", " updated") == AllAsUpdated($"{now}") => [],
        (JsonObject fields, JsonObject others) => fields.Where(field => !Withdrawn().IsMatch($"{path}.{field.Key}"))
            .SelectMany(field => others.ContainsKey(field.Key)
                ? Lost(field.Value, others[field.Key], $"{path}.{field.Key}")
                : [$"{path}.{field.Key} is gone"]),
        (JsonArray items, JsonArray others) when items.Count == others.Count =>
            items.Zip(others).SelectMany((pair, at) => Lost(pair.First, pair.Second, $"{path}[{at}]")),
        _ => JsonNode.DeepEquals(then, now) ? [] : [$"{path}: {then?.ToJsonString()} is {now?.ToJsonString()}"],
    };
}
