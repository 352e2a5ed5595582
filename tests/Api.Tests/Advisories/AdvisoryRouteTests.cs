using System.Globalization;
using NannyOrleans.Api.Tests.Support;

namespace NannyOrleans.Api.Tests.Advisories;

[NotQuick]
public sealed class AdvisoryRouteTests(SharedServer shared)
{
    private const string Import = "/api/advisories/import";

    private static readonly DateTimeOffset Now = TimeProvider.System.GetUtcNow();

    [Theory]
    [InlineData("?date=soon", null, "date")]
    [InlineData("?date=2999-01-01", null, "date")]
    [InlineData("?force=perhaps", null, "force")]
    [InlineData("?forced=true", null, "forced")]
    [InlineData("", "multipart/form-data; boundary=x", "body")]
    public async Task A_wrong_import_names_its_field(string query, string? type, string field) =>
        (await shared.Admin.Post(Import + query, "{}"u8.ToArray(), type)).NamesField(field);

    [Fact]
    public async Task A_large_body_that_is_no_feed_is_refused_in_words_and_changes_nothing()
    {
        (await shared.Admin.Post(Import, new byte[3 << 20], null)).IsProblem(409, "feed-not-understood");
        (await shared.Admin.Send("PUT", "/api/advisories", "{}"u8.ToArray())).NamesField("download");
        (await shared.Admin.Send("POST", "/api/advisories/download")).IsProblem(409, "downloads-off");
        (await shared.Admin.Send("DELETE", "/api/advisories/feeds/nothing")).IsProblem(404, "not-found");
        Assert.False((await shared.Admin.Get("/api/advisories")).Is(200).Json.GetProperty("is_on").GetBoolean());
    }

    [Fact]
    public async Task A_file_above_our_own_limit_is_refused_with_that_limit_before_it_is_sent()
    {
        using var files = new DataDirectory();
        await using (var sparse = File.Create(files.PathOf("large.json")))
        {
            sparse.SetLength((2L << 30) + 1);
        }

        var environment = new Dictionary<string, string>
        {
            ["NANNY_URL"] = shared.Server.Url.ToString(),
            ["NANNY_TOKEN"] = shared.Admin.Token!,
            ["XDG_CONFIG_HOME"] = files.Path,
        };
        await using var ctl = new RunningProgram([BuiltProgram.Of("Ctl"), "advisories", "import", files.PathOf("large.json")], environment);

        Assert.Equal(1, await ctl.Exit());
        Assert.Contains("more than 2 GiB, which is the limit", ctl.Log);
    }

    [Fact]
    [Long]
    public async Task Nannyctl_imports_lists_and_removes_through_an_api_without_a_database_and_its_silo_downloads_through_a_proxy()
    {
        using var data = new DataDirectory();
        using var files = new DataDirectory();
        using var proxy = new FeedMirror();
        var gateway = $"{Port.Free()}";
        var ofSilo = new Dictionary<string, string>
        {
            ["NANNY_urls"] = ServerProcess.AnyPort,
            ["NANNY_Silo__DataDirectory"] = data.Path,
            ["NANNY_Silo__Port"] = "0",
            ["NANNY_Silo__GatewayPort"] = gateway,
            ["NANNY_Advisories__ExploitedUrl"] = $"http://127.0.0.2:{Port.Free()}/kev.json", // only the proxy answers for it
            ["http_proxy"] = proxy.Address,
            ["no_proxy"] = "none.invalid",
        };
        await using var silo = new RunningProgram([BuiltProgram.Of("Silo")], ofSilo);
        await silo.Line("Application started");
        await using var server = await ServerProcess.Start(
            data.Path, SharedServer.Password, more: [("NANNY_Silo__Embedded", "false"), ("NANNY_Silo__GatewayPort", gateway)]);
        var admin = await new Caller(server.Url).SignIn("admin", SharedServer.Password);
        var debian = Save("all/json", file => GeneratedFeeds.Debian(file, 3 * GeneratedFeeds.SmallDebianBytes), age: 2);
        Save("all/v3.22/main.json", file => GeneratedFeeds.Alpine(file, "3.22", "main", 100), age: 1);
        Save("all/notes.txt", file => file.Write("no feed"u8), age: 1);
        var small = Save("small.json", file => GeneratedFeeds.Debian(file, GeneratedFeeds.SmallDebianBytes), age: 1);
        var cut = Save("cut.json", file => file.Write(File.ReadAllBytes(debian).AsSpan(0, 9_000_000)), age: 0);
        var page = Save("page.json", file => file.Write([.. "<html>"u8, .. new byte[30_000_000]]), age: 0);

        await Run(0, "There are no advisories", "advisories");
        await Run(2, "There is no file or folder", "advisories", "import", debian, "nothing.json");
        await Run(0, "the feed alpine-3.22-main now has", "advisories", "import", files.PathOf("all"));
        var stored = (await admin.Get("/api/advisories")).Is(200);
        Assert.Equal(2, (Now - stored.Json.GetProperty("feeds")[1].GetProperty("data_at").GetDateTimeOffset()).Days);
        await Run(1, "--force", "advisories", "import", small);
        await Run(1, "cut.json: ", "advisories", "import", cut);
        await Run(1, "page.json: ", "advisories", "import", page);
        Assert.Equal(stored.Body, (await admin.Get("/api/advisories")).Body);
        await Run(3, "older than a week", "advisories", "import", "--force", "--date", "10d", small, page);
        await Run(0, "overdue", "advisories", "list");
        string[] piped = ["/bin/sh", "-c", "cat \"$1\" | \"$0\" advisories import -", BuiltProgram.Of("Ctl"), debian];
        await Start(0, "standard input: the feed debian", piped);
        Assert.Contains(", forced", (await admin.Get("/api/audit?action=import-advisories")).Body);

        await Run(1, "nannyctl advisories enable", "advisories", "download");
        await Run(0, "the feeds that your machines need", "advisories", "enable");
        await Run(1, "NANNY_Advisories__ExploitedUrl", "advisories", "download");
        proxy.Files["/kev.json"] = new(GeneratedFeeds.Bytes(file => GeneratedFeeds.Exploited(file, Now, 1200)), Now);
        await Run(0, "1200", "advisories", "download");
        await Run(1, "ubuntu was not downloaded", "advisories", "download", "Ubuntu");
        (await admin.PostLikeCurl("/api/advisories/download?feed=suse", "")).Is(400);
        Assert.All(proxy.Requests, request => Assert.StartsWith("GET http://127.0.0.2:", request.Head));

        await Run(0, "The data stays", "advisories", "disable");
        await Run(2, "Name one feed", "advisories", "remove", "", "--yes");
        await Run(0, "debian is removed", "advisories", "remove", "debian", "--yes");
        await Run(0, "Advisories are off", "advisories", "remove", "--all", "--yes");
        await Run(0, "\"is_on\": false", "advisories", "-o", "json");

        string Save(string name, Action<Stream> write, int age)
        {
            var path = files.PathOf(name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(path, GeneratedFeeds.Bytes(write));
            File.SetLastWriteTimeUtc(path, Now.AddDays(-age).UtcDateTime);
            return path;
        }

        Task Run(int code, string expected, params string[] arguments) => Start(code, expected, [BuiltProgram.Of("Ctl"), .. arguments]);

        async Task Start(int code, string expected, string[] command)
        {
            var environment = new Dictionary<string, string>
            {
                ["NANNY_URL"] = server.Url.ToString(),
                ["NANNY_TOKEN"] = admin.Token!,
                ["XDG_CONFIG_HOME"] = files.Path,
            };
            await using var program = new RunningProgram(command, environment);
            var exit = await program.Exit();
            Assert.True(
                exit == code && program.Log.Contains(expected, StringComparison.Ordinal),
                string.Create(CultureInfo.InvariantCulture, $"{string.Join(' ', command)}: {exit}\n{program.Log}"));
        }
    }
}
