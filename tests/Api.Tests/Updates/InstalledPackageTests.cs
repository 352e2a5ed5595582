using System.Text.Json;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Updates;

/// <summary>"Which machines have openssl below this version?", from the agents' reports to the answer.</summary>
[NotQuick]
public sealed class InstalledPackageTests(SharedServer shared) : IAsyncLifetime
{
    private const string Route = "/api/installed-packages";

    private readonly GuestSeen old = Some.Container();
    private readonly GuestSeen current = Some.Container();
    private readonly GuestSeen template = Some.Container() with { Template = true, Status = GuestStatus.Stopped };
    private HostPeer host = null!;
    private Caller viewer = null!;

    public async ValueTask InitializeAsync()
    {
        host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.ConnectWith(shared.Server.Url, old, current, template);
        viewer = await shared.SignIn(("viewer", host.Cluster.Value));
        await Check(old, "3.0.9-1");
        await Check(current, "1:3.5.4-1");
    }

    public ValueTask DisposeAsync() => host.DisposeAsync();

    [Fact]
    public async Task A_search_finds_lower_versions_in_the_clusters_that_one_may_see_and_names_what_is_not_known()
    {
        var answer = (await viewer.Get($"{Route}?name=openssl&below=3.5.4")).Is(200);

        Assert.Equal([$"libssl3 3.0.9-1 {old.Name}"], Found(answer));
        Assert.Equal(["pve1"], Unknown(answer));
        Assert.Equal(answer.Body, (await viewer.Get($"{Route}?name=openssl%3C3.5.4")).Is(200).Body);
        Assert.Equal(
            [$"bash 5.2-1 {current.Name}", $"libssl3 1:3.5.4-1 {current.Name}"],
            Found(await viewer.Get($"{Route}?agent_id={current.Name}")));
        Assert.Equal([template.Name], Unknown(await viewer.Get($"{Route}?name=openssl&agent_id={template.Name}")));
        (await viewer.Get(Route)).NamesField("name");
        (await viewer.Get($"{Route}?name=openssl&version=3")).NamesField("version");
        (await viewer.Get($"{Route}?agent_id=nobody")).IsProblem(404, "not-found");

        await using var other = await HostPeer.Register(shared.Admin, Some.Cluster());
        var hidden = Some.Container();
        await other.ConnectWith(shared.Server.Url, hidden);
        Assert.Equal(["pve1"], Unknown(await viewer.Get($"{Route}?name=openssl")));
        (await viewer.Get($"{Route}?agent_id={Some.GuestId(other, hidden)}")).IsProblem(404, "not-found");

        var again = await Check(old, "3.0.9-1");
        Assert.Equal(PackageListText.IdOf(ListWith("3.0.9-1")), again.KnownPackages);
        Assert.DoesNotContain("libssl3", (await viewer.Get($"/api/patches/{again.Id}")).Is(200).Body, StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public async Task The_command_exits_with_0_only_when_the_answer_is_whole_and_no_version_is_too_low()
    {
        var (code, said) = await Ctl("openssl", "--below", "3.5.4");
        Assert.Equal(3, code);
        Assert.Matches($"{old.Name}.*libssl3.*3.0.9-1", said);
        Assert.Contains("The packages of pve1 are not known now.", said, StringComparison.Ordinal);
        Assert.DoesNotContain(current.Name, said, StringComparison.Ordinal);

        Assert.Equal((0, "No machine has a lower version."), await Ctl("openssl<3", "--on", old.Name, "--on", current.Name));
        Assert.Equal(3, (await Ctl("openssl<3")).Code);
        Assert.Contains("No version of opensl was found", (await Ctl("opensl<3", "--on", old.Name)).Said, StringComparison.Ordinal);

        (code, said) = await Ctl("--on", current.Name, "-o", "json");
        Assert.Equal((0, 2), (code, JsonElement.Parse(said).GetProperty("found").GetArrayLength()));
        (code, said) = await Ctl("openssl", "--below", "latest");
        Assert.Equal((2, "--below:"), (code, said.Split(' ')[0]));
        Assert.Equal(2, (await Ctl()).Code);
    }

    private static string[] Found(Answer answer) =>
    [
        .. from found in answer.Is(200).Json.GetProperty("found").EnumerateArray()
           let package = found.GetProperty("package")
           from machine in found.GetProperty("machines").EnumerateArray()
           select $"{package.GetProperty("name")} {package.GetProperty("version")} {machine.GetProperty("name")}",
    ];

    private static string[] Unknown(Answer answer) =>
        [.. answer.Is(200).Json.GetProperty("unknown").EnumerateArray().Select(one => $"{one.GetProperty("machine").GetProperty("name")}")];

    private static string ListWith(string version) => PackageListText.Write(
        new(PlatformFamily.Debian, "debian", "12", "bookworm", false),
        [
            new("libssl3", version, "openssl", version, PackageOrigin.Distribution),
            new("bash", "5.2-1", "bash", "5.2-1", PackageOrigin.Other),
        ],
        []);

    private async Task<PatchJob> Check(GuestSeen guest, string version)
    {
        (await shared.Admin.PostLikeCurl("/api/patches", Some.Order(Some.GuestId(host, guest)))).Is(202);
        var job = await host.TakePatch(guest, "dry-run");
        var text = ListWith(version);
        var list = JsonSerializer.Serialize(new { id = PackageListText.IdOf(text), text });
        var end = Some.Success(job);
        var now = TimeProvider.System.GetUtcNow();
        await host.Report(end with { StandardOutput = $$"""{{end.StandardOutput[..^1]}},"installed":{{list}}}""", CompletedAt = now });
        return job;
    }

    private async Task<(int Code, string Said)> Ctl(params string[] arguments)
    {
        var environment = new Dictionary<string, string> { ["NANNY_URL"] = shared.Server.Url.ToString(), ["NANNY_TOKEN"] = viewer.Token! };
        await using var program = new RunningProgram([BuiltProgram.Of("Ctl"), "packages", .. arguments], environment);
        return (await program.Exit(), program.Log);
    }
}
