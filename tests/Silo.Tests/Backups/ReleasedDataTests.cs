using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using NannyOrleans.Tests.Postgres;

namespace NannyOrleans.Silo.Tests.Backups;

/// <summary>What a server of a release has stored opens whole: its backup is restored and started, and says what that server said.</summary>
[NotQuick]
public sealed partial class ReleasedDataTests(SharedPostgres postgres) : IDisposable
{
    /// <summary>What hosts say of the present, and these are not there; and the scripts, which each release has of its own.</summary>
    private static readonly string[] OfThePresent = ["agents", "clusters", "scripts"];

    private readonly DataDirectory data = new();

    public void Dispose() => data.Dispose();

    [Theory] // of installations that were made for this and thrown away, at their own time: later some of it has expired
    [InlineData("0.1.0-38e5b6a", "syiMXWkZZiRLgAGxhwc5", "2026-12-19 12:00:00")]
    [InlineData("0.1.0-38e5b6a-postgres", "t8aZU9yTcfbRSQz29uJt", "2026-12-24 12:00:00", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("0.1.0-990dc8d", "h53T7e6ZsJEGMcxZktHw", "2026-12-25 22:38:00", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("0.1.0-990dc8d-postgres", "h53T7e6ZsJEGMcxZktHw", "2026-12-25 22:38:00", "0.1.0-990dc8d")]
    public async Task A_backup_of_a_release_says_what_its_server_said(
        string release, string password, string time, string? answersOf = null)
    {
        var released = Path.Combine(AppContext.BaseDirectory, "Golden", "released", release);
        var clock = await SetClock.Begin(data.PathOf("clock"));
        await clock.Set($"@{time}");
        var database = File.Exists(Path.Combine(released, "data", "database.dump")) ? await postgres.NewDatabase() : string.Empty;

        // The time is set once, so the programs need not read its file at each look at the clock.
        var cachedClock = clock.Environment.Where(setting => setting.Name is not "FAKETIME_NO_CACHE");
        (string, string)[] settings = [("NANNY_Silo__DataDirectory", data.PathOf("data")), ("NANNY_Silo__Postgres", database),
            ("NANNY_Silo__AlertSeconds", "3600"), .. cachedClock];
        string[] command = [BuiltProgram.Of("Api"), "restore", Path.Combine(released, "data")];
        await using (var restore = new RunningProgram(command, settings.ToDictionary()))
        {
            Assert.True(await restore.Exit() is 0, restore.Log);
        }

        await using var server = await NannyOrleans.Tests.Support.ServerProcess.Start(data.PathOf("data"), adminPassword: null, more: settings);
        using var client = new HttpClient { BaseAddress = server.Url };
        var signedIn = await client.PostAsync("/connect/token", new FormUrlEncodedContent(
            [new("grant_type", "password"), new("client_id", "nanny-cli"), new("scope", "api"), new("username", "admin"), new("password", password)]));
        Assert.True(signedIn.IsSuccessStatusCode, await signedIn.Content.ReadAsStringAsync());
        var token = (string)(await signedIn.Content.ReadFromJsonAsync<JsonNode>())!["access_token"]!;
        client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        Assert.Contains("was restored from its backup", $"{(await client.GetFromJsonAsync<JsonNode>("/api/pause"))!["notice"]}");
        (await client.DeleteAsync("/api/pause")).EnsureSuccessStatusCode();
        var lost = new List<string>();
        foreach (var file in Directory.GetFiles(Path.Combine(released, "..", answersOf ?? release, "answers")))
        {
            var list = Path.GetFileNameWithoutExtension(file);
            var then = ById(JsonNode.Parse(await File.ReadAllTextAsync(file))!);

            // On a busy machine not all nodes are read for the first list.
            var now = await Waiting.Until(
                async () => ById((await client.GetFromJsonAsync<JsonNode>($"/api/{list.Replace('_', '/')}"))!),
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
    [GeneratedRegex(@"restore-points \d+\.warning$|^schedules \d+\.next$|^compliance \.(?!totals(\.(open|security|closed|installs))?$)")]
    private static partial Regex OfThisMoment();

    /// <summary>Advice for people. It follows from the kind and code, and each release has its own words for it.</summary>
    [GeneratedRegex(@"^alerts \w+\.cure$")]
    private static partial Regex Advice();

    /// <summary>A run's counts as a sentence for people, which says "updated" where 990dc8d said "patched".</summary>
    [GeneratedRegex(@"^schedules\S* \S+\.text$")]
    private static partial Regex RunInWords();

    /// <summary>What is not there any more or says something else. There may be more than there was.</summary>
    private static IEnumerable<string> Lost(JsonNode? then, JsonNode? now, string path) => (then, now) switch
    {
        _ when OfThisMoment().IsMatch(path) => [],
        (JsonValue, JsonValue) when Advice().IsMatch(path) => [],
        (JsonValue, JsonValue) when RunInWords().IsMatch(path) && $"{then}".Replace(" patched", " updated") == $"{now}" => [],
        (JsonObject fields, JsonObject others) => fields.SelectMany(field => others.ContainsKey(field.Key)
            ? Lost(field.Value, others[field.Key], $"{path}.{field.Key}")
            : [$"{path}.{field.Key} is gone"]),
        (JsonArray items, JsonArray others) when items.Count == others.Count =>
            items.Zip(others).SelectMany((pair, at) => Lost(pair.First, pair.Second, $"{path}[{at}]")),
        _ => JsonNode.DeepEquals(then, now) ? [] : [$"{path}: {then?.ToJsonString()} is {now?.ToJsonString()}"],
    };
}
