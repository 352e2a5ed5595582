using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests.Protections;

// These are judged by what happens in the lab, and all is asked for with the release's own nannyctl.
public sealed partial class ReleaseUpgradeTests
{
    private const string Never = "0 0 29 2 *";

    private static readonly string[] Hosts = ["pve1", "pve2", "pve3"];

    [Theory]
    [InlineData("83b182da")]
    [InlineData("05759771")]
    [InlineData("6d53e13e")]
    [InlineData("dea34aef")]
    public async Task Nannyctl_and_agents_of_a_release_check_protect_and_roll_with_the_new_server(string commit)
    {
        Cluster.NeedContainers();
        await using var lab = await Begin(commit, Hosts, guests: 2);
        var good = await lab.Guest(breaks: null);
        var bad = await lab.Guest();
        await lab.Server.Restart();
        await lab.Lab.Connect(lab.Server, "pve2", "pve3");
        await lab.Server.Knows(hosts: 3, containers: 2);

        Assert.Contains($"web-{good},4,", await ReleasedCtl(lab, 0, "check", $"{good}", $"{bad}", "-o", "csv"));
        Assert.Matches(@"lab-tls,3\.0\.2,3\.0\.13", await ReleasedCtl(lab, 0, "updates", $"{good}", "-o", "csv"));
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(good));

        await ReleasedCtl(lab, 3, "install", $"{good}", $"{bad}", "--yes");
        Assert.Equal(LabCluster.New, await lab.Lab.Versions(good));
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(bad));
        Assert.Equal((1, 0), (lab.Tasks("vzsnapshot", good), lab.Tasks("vzrollback", good)));
        Assert.Equal((1, 1), (lab.Tasks("vzsnapshot", bad), lab.Tasks("vzrollback", bad)));
        await ReleasedCtl(lab, 0, "rollback", $"{good}", "--yes");
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(good));

        var boots = await Task.WhenAll(Hosts.Select(lab.Lab.BootId));
        var cluster = $"{(await lab.Server.Get("/api/clusters"))[0]!["id"]}";
        await ReleasedCtl(lab, 0, "rolling-update", "plan", cluster, "--mode", "apply");
        await ReleasedCtl(lab, 0, "rolling-update", "start", cluster, "--mode", "apply", "--settle-seconds", "1", "--detach");
        var ended = await Waiting.Until(
            async () => (await lab.Server.Get("/api/campaigns"))[0]!, campaign => $"{campaign["status"]}" is not "running",
            "the rolling update to end");
        Assert.True($"{ended["status"]}" is "completed", $"{ended}");
        Assert.Contains(",completed,", await ReleasedCtl(lab, 0, "rolling-update", "list", "-o", "csv"));
        Assert.Contains("quorum held", await lab.Lab.Verb("referee"));
        foreach (var host in Hosts)
        {
            Assert.DoesNotContain(await lab.Lab.BootId(host), boots);
            Assert.Equal(CampaignTests.Kernel, await lab.Lab.InHost(host, "uname -r"));
        }

        Assert.Equal("status: running\n", await lab.Pct("status", $"{good}"));
        Assert.Equal("status: running\n", await lab.Pct("status", $"{bad}"));
    }

    [Theory]
    [InlineData("83b182da")]
    [InlineData("05759771")]
    [InlineData("6d53e13e")]
    [InlineData("dea34aef")]
    public async Task A_stored_schedule_freeze_and_protection_do_the_same_before_and_after_the_upgrade(string commit)
    {
        Cluster.NeedContainers();
        await using var lab = await Begin(commit, ["pve1"], guests: 5);
        var guests = new Dictionary<string, int>
        {
            ["good"] = await TaggedGuest(lab, "web"),
            ["bad"] = await TaggedGuest(lab, "web"),
            ["named"] = await TaggedGuest(lab, "mail"),
            ["frozen"] = await TaggedGuest(lab, "db;web"),
            ["other"] = await TaggedGuest(lab, "test"),
        };
        await lab.Break(guests["bad"], "kill $(cat /run/web.pid)");
        await lab.Server.Knows(hosts: 1, containers: guests.Count);
        string[] updating = ["--action", "patch-guests", "--when", Never];
        await ReleasedCtl(lab, 0, ["schedule", "set", "web", .. updating, "--tag", "web", "--machine", $"web-{guests["named"]}"]);
        await ReleasedCtl(lab, 0, ["schedule", "set", "all", .. updating]);
        await ReleasedCtl(lab, 0, "group", "set", "db", "--tag", "db");
        await ReleasedCtl(lab, 0, "freeze", "set", "of-group", "--until", "30d", "--group", "db");
        await ReleasedCtl(lab, 0, "freeze", "set", "of-schedule", "--until", "30d", "--schedule", "all");
        await ReleasedCtl(lab, 0, "protection", "set", $"{guests["named"]}", "--method", "backup", "--storage", "nas");
        await ReleasedCtl(lab, 0, "protection", "set", $"{guests["bad"]}", "--rollback", "with-data");
        string[] expected =
        [
            "the run of all: frozen",
            "good: succeeded, updated, vzsnapshot",
            "bad: failed, rolled-back, vzsnapshot, vzrollback",
            "named: succeeded, updated, vzdump",
            "frozen: skipped, frozen",
            "other: ",
        ];

        Assert.Equal(expected, await RunSchedules(lab, guests, "first"));

        // The server is upgraded first, and the agents at any later time.
        await lab.Server.Restart();
        await lab.Server.Knows(hosts: 1, containers: guests.Count);
        Assert.Equal(expected, await RunSchedules(lab, guests, "second"));

        await lab.Lab.KillAgent("pve1");
        lab.Lab.AgentProgram = null;
        await lab.Lab.StartAgent("pve1").Line("Connected to");
        await lab.Server.Knows(hosts: 1, containers: guests.Count);
        Assert.Equal(expected, await RunSchedules(lab, guests, "third"));
    }

    /// <summary>Starts the release's server and the agent of pve1. Its guests are off, and protected by snapshots.</summary>
    private static async Task<ProtectionLab> Begin(string commit, string[] hosts, int guests)
    {
        var lab = new ProtectionLab
        {
            Release = await BuiltRelease.Of(commit),
            Plan =
            [
                .. hosts.Select((host, at) => $"host {at + 1} {host} 10.97.0.1{at + 1}"),
                .. Enumerable.Range(300, guests).Select(vmid => $"guest {vmid} lxc pve1 off web-{vmid}"),
            ],
        };
        try
        {
            await lab.InitializeAsync();
            return lab;
        }
        catch
        {
            await lab.DisposeAsync();
            throw;
        }
    }

    private static async Task<int> TaggedGuest(ProtectionLab lab, string tags)
    {
        var vmid = await lab.Guest(breaks: null);
        await lab.Lab.Verb("conf", $"{vmid}", "tags", tags);
        await lab.Server.Until(
            () => lab.Server.Get($"/api/agents/{vmid}"), row => $"{row["tags"]}".Contains(tags.Split(';')[0]), $"the tags of {vmid}");
        return vmid;
    }

    private static async Task<string> ReleasedCtl(ProtectionLab lab, int exitCode, params string[] arguments)
    {
        var token = lab.Server.Client.DefaultRequestHeaders.Authorization!.Parameter!;
        await using var program = new RunningProgram(
            [$"{lab.Release}/Ctl/nannyctl", .. arguments],
            new Dictionary<string, string> { ["NANNY_URL"] = lab.Server.Url, ["NANNY_TOKEN"] = token });
        var code = await program.Exit();
        Assert.True(code == exitCode, $"nannyctl {string.Join(' ', arguments)} exited with {code}:\n{program.Log}");
        return program.Log;
    }

    /// <summary>Offers each guest an update, runs both schedules, and tells what has happened to each guest.</summary>
    private static async Task<List<string>> RunSchedules(ProtectionLab lab, Dictionary<string, int> guests, string round)
    {
        await Task.WhenAll(guests.Values.Select(vmid => lab.OfferUpdateOf(vmid, round)));
        var before = guests.Values.ToDictionary(vmid => vmid, vmid => ProtectionTasks(lab, vmid));
        var all = await RunSchedule(lab, "all");
        var targets = (await RunSchedule(lab, "web"))["targets"]!.AsArray();

        List<string> happened = [$"the run of all: {all["run"]!["reason"]?["code"]}"];
        foreach (var (role, vmid) in guests)
        {
            var target = targets.SingleOrDefault(one => $"{one!["name"]}" == $"web-{vmid}");
            List<string?> facts = [(string?)target?["status"], (string?)target?["reason"]?["code"]];
            if (await lab.Lab.Inside(vmid, "dpkg-query", "-W", "-f", "${Version}", $"lab-{round}") is "2")
            {
                facts.Add("updated");
            }

            foreach (var (type, count) in ProtectionTasks(lab, vmid))
            {
                facts.AddRange(Enumerable.Repeat(type, count - before[vmid][type]));
            }

            happened.Add($"{role}: {string.Join(", ", facts.OfType<string>())}");
        }

        // The rollback holds the bad update back, which the next run is to meet again.
        foreach (var hold in (await lab.Server.Get("/api/packages/exceptions")).AsArray())
        {
            Assert.Equal(204, (await lab.Server.Send(HttpMethod.Delete, $"/api/packages/exceptions/{hold!["id"]}")).Status);
        }

        return happened;
    }

    private static Dictionary<string, int> ProtectionTasks(ProtectionLab lab, int vmid) =>
        ((string[])["vzsnapshot", "vzdump", "vzrollback"]).ToDictionary(type => type, type => lab.Tasks(type, vmid));

    private static async Task<JsonNode> RunSchedule(ProtectionLab lab, string schedule)
    {
        var started = await lab.Send(HttpMethod.Post, $"schedules/{schedule}/runs", "null");
        return await lab.Server.Until(
            () => lab.Server.Get($"/api/schedules/{schedule}/runs/{started["id"]}"), run => run["run"]!["ended_at"] is not null,
            $"the run of {schedule} to end");
    }
}
