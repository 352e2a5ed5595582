using System.Text.Json.Nodes;

namespace NannyOrleans.Lab.Tests;

/// <summary>Ceph itself in a lab: its daemons follow their hosts, and its judge notices harm.</summary>
public sealed class RealCephTests
{
    private const string Hosts = "host 1 pve1 10.99.0.11\nhost 2 pve2 10.99.0.12 8.4\nhost 3 pve3 10.99.0.13\n";

    [Theory]
    [InlineData("real")]
    [InlineData("real on=pve1,pve2 size=2 min_size=1 osds=2 mgr=pve1 mds=pve2")]
    [InlineData("HEALTH_OK size=2")]
    public void Its_line_survives_being_stored(string line) => Assert.Equal(line, PlannedCeph.Parse(line).Format());

    [Theory]
    [InlineData("HEALTH_OK mds=pve1")] // a made-up one has none
    [InlineData("real osds=0")]
    [InlineData("real size=many")]
    public void A_wrong_line_is_refused(string line) => Assert.Throws<LabFailure>(() => PlannedCeph.Parse(line));

    [Long] // EndToEnd's rolling update on Ceph is in every run
    [Fact]
    public async Task Daemons_go_and_come_with_their_hosts_and_nothing_is_left_at_the_end()
    {
        await using var lab = await Up("ceph real osds=2");
        var daemons = JsonNode.Parse(await lab.Must("pve3", "ceph node ls --format json"))!;
        Assert.Equal("""{"pve1":[0,3],"pve2":[1,4],"pve3":[2,5]}""", daemons["osd"]!.ToJsonString());
        var status = JsonNode.Parse(await lab.Must("pve3", "pvesh get /cluster/ceph/status --output-format json"))!;
        Assert.Equal(("HEALTH_OK", "reef"), ((string?)status["health"]!["status"], (string?)status["monmap"]!["min_mon_release_name"]));

        await Verb(lab, "ceph-starts", "pve1", "never", "osd");
        await Verb(lab, "host", "pve1", "reboot");
        var log = await Logged(lab, log => log.Count(line => line is "start mds.pve1 on pve1") is 2);
        Assert.Equal(["mgr.pve1", "osd.0", "osd.3", "mds.pve1", "mon.pve1"], Daemons(log, "stop"));
        Assert.Equal(["ceph-mds@pve1", "ceph-mgr@pve1", "ceph-mon@pve1"], Units(lab, "pve1", _ => true));
        await Verb(lab, "ceph-starts", "pve1", "0");
        await Healthy(lab);

        await Verb(lab, "host", "pve3", "off");
        Assert.Equal(["mon.pve3", "osd.2", "osd.5"], Daemons(await Logged(lab, _ => true), "kill"));
        await Logged(lab, log => log.Contains("osdmap flags= noout= down=2,5 out="));
        await Verb(lab, "host", "pve3", "on");
        await Healthy(lab);

        await OldCodeEndsWithARestart(lab);
        var verdict = await Verb(lab, "ceph-judge");
        Assert.EndsWith("file system: never offline\ndata: never offline\nno client was harmed\n", verdict, StringComparison.Ordinal);

        var processes = Directory.GetDirectories($"{lab.Root("pve1")}/proc").Select(Path.GetFileName).Where(name => char.IsDigit(name![0]));
        var network = new FileInfo($"/proc/{processes.First()}/ns/net").LinkTarget;
        Assert.True(await CountIn(lab, network) > 13, "Ceph's processes are not found by their network.");
        await Verb(lab, "down");
        Assert.Equal(0, await CountIn(lab, network));
        Assert.False(Directory.Exists(lab.Directory));
    }

    [Long]
    [Fact]
    public async Task Questions_that_go_straight_to_the_monitors_get_the_answers_of_the_real_command()
    {
        await using var lab = await Up("ceph real on=pve1");
        foreach (var question in (string[])["osd dump", "mon stat", "node ls"])
        {
            // With -f the lab starts the real command. A map may change once between the calls.
            var before = await lab.Must("pve1", $"ceph {question} -f json");
            var straight = await lab.Must("pve1", $"ceph {question} --format json");
            var after = await lab.Must("pve1", $"ceph {question} -f json");
            Assert.Contains(straight, (string[])[before, after]);
        }
    }

    [Long]
    [Fact]
    public async Task The_judge_notices_a_lost_write_and_a_file_system_and_a_pool_that_were_offline()
    {
        await using var lab = await Up("ceph real size=2 mds=pve2");
        await lab.Must("pve1", "ceph mds ok-to-stop pve2; [ $? = 16 ]");
        await lab.Must("pve2", "systemctl stop ceph-mds@pve2 && systemctl stop ceph-osd@1");
        await Logged(lab, log => log.Contains("filesystem offline") && log.Contains("data offline"));
        await Verb(lab, "up", "--plan", $"{lab.Directory}/lab.conf");
        await Healthy(lab);
        await lab.Must("pve1", $"nsenter -m -n -t \"$(cut -d' ' -f1 {lab.Directory}/ceph/keeper)\" rados -p vms rm write-0");

        var verdict = await lab.Verb("ceph-judge");
        Assert.Equal(1, verdict.ExitCode);
        Assert.Matches(@"^rados: \d+ writes, 0 failed, 1 lost, .*\ncephfs: \d+ writes, 0 failed, 0 lost, ", verdict.StandardOutput);
        Assert.Matches("file system: was offline\ndata: was offline\nclients were HARMED\n$", verdict.StandardOutput);
    }

    private static async Task OldCodeEndsWithARestart(LabUnderTest lab)
    {
        string[] Old() => Units(lab, "pve1", process => File.ReadLines($"{process}/maps").Any(IsReplacedCode));
        Assert.Empty(Old());
        await Verb(lab, "ceph-update", "pve1");
        Assert.Equal(["ceph-mds@pve1", "ceph-mgr@pve1", "ceph-mon@pve1", "ceph-osd@0", "ceph-osd@3"], Old());
        await lab.Must("pve1", "pvesh create /nodes/pve1/ceph/restart --service mon.pve1");
        await Healthy(lab);

        const string Bulk = "pvesh create /nodes/pve1/ceph/restart-bulk --service-type osd --set-noout 0 --force 1";
        var refused = await lab.Run("pve1", $"{Bulk} --resume 1");
        Assert.Equal((0, "no resumable bulk-restart state found for node 'pve1'\n"), (refused.ExitCode, refused.StandardError));
        Assert.StartsWith("restarting osd.0\nosd.0 is up\nrestarting osd.3\n", await lab.Must("pve1", Bulk), StringComparison.Ordinal);
        Assert.Equal(["ceph-mds@pve1", "ceph-mgr@pve1"], Old());
        Assert.Equal(2, (await lab.Run("pve1", "ceph config-key exists pve/ceph-bulk-restart/node/pve1")).ExitCode);

        Assert.Contains("bulk", await lab.Must("pve1", "pvesh get /nodes/pve1/ceph --output-format json"), StringComparison.Ordinal);
        Assert.DoesNotContain("bulk", await lab.Must("pve2", "pvesh get /nodes/pve2/ceph --output-format json"), StringComparison.Ordinal);
        Assert.Equal(1, (await lab.Run("pve2", Bulk.Replace("pve1", "pve2", StringComparison.Ordinal))).ExitCode);
    }

    private static bool IsReplacedCode(string mapping) =>
        mapping.Contains(" r-xp ", StringComparison.Ordinal)
        && mapping.EndsWith(" /lab/lib/pve1/libanl.so.1 (deleted)", StringComparison.Ordinal);

    private static async Task<LabUnderTest> Up(string line)
    {
        LabUnderTest.NeedsContainers();
        var plan = Path.GetTempFileName();
        await File.WriteAllTextAsync(plan, $"{Hosts}{line}\n");
        var lab = await LabUnderTest.Up("--plan", plan);
        File.Delete(plan);
        return lab;
    }

    private static async Task<string> Verb(LabUnderTest lab, params string[] words)
    {
        var result = await lab.Verb(words);
        Assert.True(result.IsSuccess, result.StandardOutput + result.StandardError);
        return result.StandardOutput;
    }

    // Without their times.
    private static async Task<string[]> Logged(LabUnderTest lab, Func<string[], bool> isThere)
    {
        static string[] Lines(string log) => [.. log.TrimEnd().Split('\n').Select(line => line.Split(' ', 2)[1])];
        return Lines(await Waiting.Until(() => Verb(lab, "ceph-log"), log => isThere(Lines(log)), "a line in Ceph's log"));
    }

    private static Task<string> Healthy(LabUnderTest lab) =>
        Waiting.Until(() => lab.Must("pve2", "sleep 1; ceph health"), health => health is "HEALTH_OK\n", "Ceph to be healthy");

    private static IEnumerable<string> Daemons(string[] log, string happening) =>
        log.Select(line => line.Split(' ')).Where(words => words[0] == happening).Select(words => words[1]);

    private static string[] Units(LabUnderTest lab, string host, Func<string, bool> which) =>
    [
        .. Directory.GetDirectories($"{lab.Root(host)}/proc").Where(process => File.Exists($"{process}/cgroup") && which(process))
            .Select(process => Path.GetFileNameWithoutExtension(File.ReadAllText($"{process}/cgroup").Trim()))
            .Order(StringComparer.Ordinal),
    ];

    private static async Task<int> CountIn(LabUnderTest lab, string? network) =>
        (await lab.Run("pve1", "readlink /proc/[0-9]*/ns/net")).StandardOutput.Split('\n').Count(link => link == network);
}
