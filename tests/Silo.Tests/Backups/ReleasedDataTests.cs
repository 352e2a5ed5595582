using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using NannyOrleans.Tests.Postgres;

namespace NannyOrleans.Silo.Tests.Backups;

/// <summary>What a server of a release has stored opens whole: its backup is restored and started, and says what that server said.</summary>
[NotQuick]
[Golden]
public sealed partial class ReleasedDataTests(SharedPostgres postgres, FullRelease full) : IClassFixture<FullRelease>
{
    private const string Newest = "0.1.0-dea34aef";
    private const string NewestPassword = "fCsCingStEjjM4yEGA4g";
    private const string NewestTime = "2027-01-03 16:38:00";

    /// <summary>What hosts say of the present, and these are not there; and the scripts, which each release has of its own.</summary>
    private static readonly string[] OfThePresent = ["agents", "clusters", "scripts"];

    [Theory] // of installations that were made for this and thrown away
    [InlineData("0.1.0-38e5b6a", "syiMXWkZZiRLgAGxhwc5", "2026-12-19 12:00:00", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("0.1.0-38e5b6a-postgres", "t8aZU9yTcfbRSQz29uJt", "2026-12-24 12:00:00")]
    [InlineData("0.1.0-990dc8d", "h53T7e6ZsJEGMcxZktHw", "2026-12-25 22:38:00", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(
        "0.1.0-990dc8d-postgres", "h53T7e6ZsJEGMcxZktHw", "2026-12-25 22:38:00", "0.1.0-990dc8d",
        Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("0.1.0-83b182da", "h53T7e6ZsJEGMcxZktHw", "2026-12-29 03:52:00", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(
        "0.1.0-83b182da-postgres", "h53T7e6ZsJEGMcxZktHw", "2026-12-29 03:52:00", "0.1.0-83b182da",
        Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("0.1.0-05759771", "h53T7e6ZsJEGMcxZktHw", "2026-12-31 19:09:00", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(
        "0.1.0-05759771-postgres", "h53T7e6ZsJEGMcxZktHw", "2026-12-31 19:09:00", "0.1.0-05759771",
        Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(
        "0.1.0-6d53e13e-postgres", FullRelease.Password, FullRelease.Time, FullRelease.Name, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData($"{Newest}-postgres", NewestPassword, NewestTime, Newest, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_backup_of_a_release_says_what_its_server_said(
        string release, string password, string time, string? answersOf = null)
    {
        var isDump = File.Exists(Path.Combine(RestoredRelease.FolderOf(release), "data", "database.dump"));
        await using var server = new RestoredRelease();
        await server.Start(release, password, time, isDump ? await postgres.NewDatabase() : string.Empty);

        await AssertSaysWhatWasSaid(server, answersOf ?? release);
        if (File.Exists(Path.Combine(RestoredRelease.FolderOf(release), "export.yml")))
        {
            await AssertSelectsSameMachines(server, release);
            await AssertExportChangesNothing(server, release);
        }
    }

    [Fact]
    public async Task The_backup_of_the_full_release_says_what_its_server_said() =>
        await AssertSaysWhatWasSaid(await full.Server(), FullRelease.Name);

    [Fact]
    public async Task The_schedules_of_the_full_release_select_the_same_machines() =>
        await AssertSelectsSameMachines(await full.Server(), FullRelease.Name);

    [Fact]
    public async Task The_export_of_the_full_release_applies_to_its_data_without_a_difference() =>
        await AssertExportChangesNothing(await full.Server(), FullRelease.Name);

    [Fact]
    public async Task The_newest_release_opens_whole_and_its_export_leaves_later_settings_alone()
    {
        await using var server = new RestoredRelease();
        await server.Start(Newest, NewestPassword, NewestTime, database: string.Empty);

        // The released way to accept everything must leave a declined offer alone, and those that were added since.
        (await server.Client.PostAsJsonAsync("/api/coverage", new JsonObject { ["update"] = true })).EnsureSuccessStatusCode();
        await AssertSaysWhatWasSaid(server, Newest);
        await AssertSelectsSameMachines(server, Newest);
        await AssertExportChangesNothing(server, Newest);

        var protection = (await server.Get("protections"))[0]!["spec"]!.DeepClone();
        protection["block_bad_versions"] = true;
        (await server.Client.PutAsJsonAsync("/api/protections/default", protection)).EnsureSuccessStatusCode();
        Assert.True((bool)(await server.Get("protections"))[0]!["spec"]!["block_bad_versions"]!);
        await AssertExportChangesNothing(server, Newest);
    }

    private static async Task AssertSelectsSameMachines(RestoredRelease server, string release)
    {
        var released = await File.ReadAllLinesAsync(Path.Combine(RestoredRelease.FolderOf(release), "selected.txt"));

        var selected = new List<string>();
        foreach (var name in (await server.Get("schedules")).AsArray().Select(schedule => $"{schedule!["name"]}"))
        {
            var targets = (await server.Get($"schedules/{Uri.EscapeDataString(name)}/targets")).AsArray();
            selected.Add($"{name}: {string.Join(", ", targets.Select(target => $"{target!["name"]}"))}".TrimEnd());
        }

        Assert.Equal(released, selected);
    }

    private static async Task AssertExportChangesNothing(RestoredRelease server, string release)
    {
        var export = Path.Combine(RestoredRelease.FolderOf(release), "export.yml");
        string[] apply = ["apply", "--file", export, "--dry-run"];

        foreach (var (code, lines) in await Task.WhenAll(server.Ctl(apply), server.Ctl([.. apply, "--prune"])))
        {
            Assert.True(code is 0 && lines.Contains("Nothing to change."), string.Join('\n', lines));
        }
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

        // A wrong or reworded answer of a release is listed with both its old and its new value, so that neither can change unnoticed.
        var corrections = Path.Combine(RestoredRelease.FolderOf(release), "corrected.txt");
        var corrected = File.Exists(corrections) ? await File.ReadAllLinesAsync(corrections) : [];
        var unexpected = lost.Except(corrected).Concat(corrected.Except(lost).Select(line => $"Not corrected: {line}")).ToArray();
        Assert.True(unexpected is [], string.Join('\n', unexpected));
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
    [GeneratedRegex(@"^(alerts \w+|\S+ \S*\.(failure|reason))\.cure$")]
    private static partial Regex Advice();

    /// <summary>A run's counts as a sentence for people, which says "updated" where 990dc8d said "patched".</summary>
    [GeneratedRegex(@"^schedules\S* \S+\.text$")]
    private static partial Regex RunInWords();

    /// <summary>Earlier releases counted a machine as updated also when it had nothing to install.</summary>
    private static string AllAsUpdated(string text) => Regex.Replace(
        text, @"(\d+) updated, (\d+) already up to date",
        both => $"{Convert.ToInt32(both.Groups[1].Value, 10) + Convert.ToInt32(both.Groups[2].Value, 10)} updated");

    /// <summary>What is not there any more or says something else. There may be more than there was.</summary>
    private static IEnumerable<string> Lost(JsonNode? then, JsonNode? now, string path) => (then, now) switch
    {
        _ when OfThisMoment().IsMatch(path) => [],
        (JsonValue, JsonValue) when Advice().IsMatch(path) => [],
        (JsonValue, JsonValue) when RunInWords().IsMatch(path)
            && $"{then}".Replace(" patched", " updated") == AllAsUpdated($"{now}") => [],
        (JsonValue, JsonValue) when RunInWords().IsMatch(path)
            && $"{then}".Replace("had nothing", "already up to date") == $"{now}" => [],
        (JsonObject fields, JsonObject others) => fields.Where(field => !Withdrawn().IsMatch($"{path}.{field.Key}"))
            .SelectMany(field => others.ContainsKey(field.Key)
                ? Lost(field.Value, others[field.Key], $"{path}.{field.Key}")
                : [$"{path}.{field.Key} is gone"]),
        (JsonArray items, JsonArray others) when items.Count == others.Count =>
            items.Zip(others).SelectMany((pair, at) => Lost(pair.First, pair.Second, $"{path}[{at}]")),
        _ => JsonNode.DeepEquals(then, now) ? [] : [$"{path}: {then?.ToJsonString()} is {now?.ToJsonString() ?? "null"}"],
    };
}
