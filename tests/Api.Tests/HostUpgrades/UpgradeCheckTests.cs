using System.Text.Json;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Domain.HostUpgrades;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.HostUpgrades;

/// <summary>The upgrade check over REST and with <c>nannyctl</c>.</summary>
[NotQuick]
public sealed class UpgradeCheckTests(SharedServer shared)
{
    private const string Checks = "/api/upgrade-checks";
    private const string Clean = "PASS: fine\n= SUMMARY =\nWARNINGS: 0\nFAILURES: 0\n";
    private const string Failed = "\e[1;31mFAIL: no quorum\n\e[0m= SUMMARY =\nWARNINGS: 0\nFAILURES: 1\n";

    [Fact]
    public async Task A_cluster_is_checked_and_only_the_newest_result_of_a_host_counts()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await using var old = await HostPeer.Register(shared.Admin, host.Cluster, "pve2", host.ClusterName);
        await Connect(host, "8.4.14", Capability.All);
        await Connect(old, "9.2.11", []);

        var started = await Start(new { cluster = host.ClusterName });
        var job = await host.TakeOwn<Diagnose>();
        Assert.True(job is { UpgradeCheck: true, Vmid: null });
        Assert.Equal("unsupported-job", started[1].GetProperty("refusal").GetProperty("code").GetString());
        Assert.Equal(job.Id.Value, (await Start(new { agent_id = host.Id.Value }))[0].GetProperty("operation_id").GetString());
        Assert.Equal(["pve2 unknown", "pve1 running"], await Verdicts($"cluster={host.Cluster}"));

        await host.Report(new(job.Id, JobOutcome.Succeeded, null) { StandardOutput = Failed });
        Assert.Equal(["pve1 failures", "pve2 unknown"], await Verdicts($"cluster={host.Cluster}"));
        Assert.StartsWith("FAIL: no quorum\n=", (await shared.Admin.Get($"/api/operations/{job.Id}")).Is(200).Text("stdout"));
        (await shared.Admin.Get($"/api/diagnoses/{job.Id}")).IsProblem(404, "not-found");
        var mixed = (await shared.Admin.Get($"/api/clusters/{host.Cluster}")).Is(200).Json.GetProperty("mixed_releases");
        Assert.Equal("""[{"release":8,"hosts":["pve1"]},{"release":9,"hosts":["pve2"]}]""", mixed.GetRawText());

        await Start(new { agent_id = host.Id.Value });
        await Answer(host, Clean);
        (await shared.Admin.Send("POST", $"/api/agents/{host.Id}/diagnose")).Is(202);
        Assert.Equal(["pve1 passed"], await Verdicts($"agent_id={host.Id}"));
    }

    [Fact]
    public async Task Wrong_requests_and_missing_rights_start_nothing()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await using var other = await HostPeer.Register(shared.Admin, Some.Cluster());
        var guest = Some.Container();
        await host.ConnectWith(shared.Server.Url, guest);
        var person = await shared.SignIn(("viewer", host.Cluster.Value), ("operator", other.Cluster.Value));

        (await shared.Admin.PostJson(Checks, new { cluster = host.ClusterName, agent_id = host.Id.Value })).NamesField("cluster");
        (await shared.Admin.PostJson(Checks, new { agent_id = Some.GuestId(host, guest) })).IsProblem(404, "not-found");
        (await shared.Admin.PostJson(Checks, new { cluster = string.Empty })).IsProblem(404, "not-found");
        (await person.PostJson(Checks, new { cluster = host.Cluster.Value })).Is(403);
        (await person.PostJson(Checks, new { agent_id = host.Id.Value })).Is(403);
        var only = Assert.Single((await person.PostJson(Checks, new { })).Is(202).Json.EnumerateArray());
        Assert.Equal(other.Id.Value, only.GetProperty("agent_id").GetString());
        Assert.Equal("agent-offline", only.GetProperty("refusal").GetProperty("code").GetString());
        Assert.Equal(2, (await person.Get(Checks)).Is(200).Json.GetProperty("hosts").GetArrayLength());
    }

    [Fact]
    public async Task The_command_waits_and_prints_the_failures()
    {
        using var config = new DataDirectory();
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await using var upgraded = await HostPeer.Register(shared.Admin, host.Cluster, "pve2", host.ClusterName);
        await Connect(host, "8.4.14", Capability.All);
        await Connect(upgraded, "9.2.11", Capability.All);

        await using var command = new RunningProgram(
            [BuiltProgram.Of("Ctl"), "upgrade-check", "--cluster", host.ClusterName],
            new Dictionary<string, string>
            {
                ["NANNY_URL"] = shared.Server.Url.ToString(),
                ["NANNY_TOKEN"] = shared.Admin.Token!,
                ["XDG_CONFIG_HOME"] = config.Path,
            });
        await Answer(host, Failed);
        await Answer(upgraded, Failed);

        Assert.Equal(3, await command.Exit());
        Assert.Contains("FAIL on pve1, pve2:\n  no quorum", command.Log, StringComparison.Ordinal);
        Assert.Contains("run different releases: 8 on pve1; 9 on pve2.", command.Log, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("passed warnings", false, 0)]
    [InlineData("passed", true, 4)] // an older result does not stand in for a check that did not start
    [InlineData("passed unknown", false, 4)]
    [InlineData("running", false, 4)]
    [InlineData("passed of-a-later-release", false, 4)]
    [InlineData("", false, 4)]
    [InlineData("unknown failures", false, 3)]
    public void The_exit_code_is_0_only_when_every_host_is_known_to_have_no_failure(string verdicts, bool isAnyRefused, int code)
    {
        var ofHosts = verdicts.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Ctl.ApiJson.MemberOf<UpgradeVerdict>);

        Assert.Equal(code, Ctl.Tasks.UpgradeCheckCommand.ExitCode([.. ofHosts], isAnyRefused));
    }

    private static async Task Answer(HostPeer host, string output) =>
        await host.Report(new((await host.TakeOwn<Diagnose>()).Id, JobOutcome.Succeeded, null) { StandardOutput = output });

    private async Task Connect(HostPeer host, string version, IReadOnlyList<string> capabilities)
    {
        await host.Connect(shared.Server.Url);
        await host.ReportInventory(Some.Inventory(host) with { PveVersion = $"pve-manager/{version}/0", Capabilities = capabilities });
    }

    private async Task<JsonElement> Start(object hosts) => (await shared.Admin.PostJson(Checks, hosts)).Is(202).Json;

    private async Task<string[]> Verdicts(string query)
    {
        var hosts = (await shared.Admin.Get($"{Checks}?{query}")).Is(200).Json.GetProperty("hosts").EnumerateArray();
        return [.. hosts.Select(host => $"{host.GetProperty("name")} {host.GetProperty("verdict")}")];
    }
}
