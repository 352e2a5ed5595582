using System.Text.Json.Nodes;

namespace NannyOrleans.Lab.Tests;

/// <summary>Hosts whose clocks are ahead of this machine's.</summary>
[NotQuick]
public sealed class ClockTests
{
    private const long Week = 7 * 24 * 3600;

    [Fact]
    public async Task Snapshots_and_the_runs_of_a_backup_job_follow_the_hosts_clock()
    {
        await using var lab = await LabUnderTest.Up("--simulated", "--hosts", "1", "--containers", "1");
        await File.WriteAllTextAsync($"{lab.Root("pve1")}/etc/pve/jobs.cfg", "vzdump: weekly\n\tschedule sat 10:00\n\tvmid 100\n");
        var inTenWeeks = DateTimeOffset.UtcNow.ToUnixTimeSeconds() + (10 * Week);

        Assert.Equal(0, (await lab.Verb("clock", $"{10 * Week}")).ExitCode);
        Assert.Equal(0, (await lab.Verb("snapshot", "100", "before")).ExitCode);

        var snapshot = (await Get(lab, "/nodes/pve1/lxc/100/snapshot")).Single(row => (string?)row!["name"] is "before")!;
        Assert.InRange((long)snapshot["snaptime"]!, inTenWeeks, inTenWeeks + Week);
        var job = Assert.Single(await Get(lab, "/cluster/backup"))!;
        var runs = await Get(lab, $"/cluster/jobs/schedule-analyze --schedule '{job["schedule"]}' --iterations 2");
        var first = (long)runs[0]!["timestamp"]!;
        Assert.Equal([first, first + Week], runs.Select(run => (long)run!["timestamp"]!));
        Assert.InRange(first, inTenWeeks, inTenWeeks + (2 * Week));
        var time = DateTimeOffset.FromUnixTimeSeconds(first);
        Assert.Equal((DayOfWeek.Saturday, 10), (time.DayOfWeek, time.Hour));
    }

    private static async Task<JsonArray> Get(LabUnderTest lab, string path) =>
        JsonNode.Parse(await lab.Must("pve1", $"pvesh get {path} --output-format json"))!.AsArray();
}
