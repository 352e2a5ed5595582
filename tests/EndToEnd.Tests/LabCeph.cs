using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>The real Ceph of a lab: what its owner does to it, and what the lab's own client has seen of it.</summary>
internal sealed class LabCeph(LabCluster lab)
{
    private const string OwnersFlags = "nodeep-scrub,noout";

    /// <summary>Runs <c>ceph</c> with these words.</summary>
    public Task<string> Run(string words) => lab.Shell("pve1", $"ceph {words}");

    /// <summary>Gives it the warnings that many clusters have every day: a crash, no deep scrubs, and the owner's <c>noout</c>.</summary>
    public async Task MakeEverydayWarnings()
    {
        var at = $"{TimeProvider.System.GetUtcNow().AddDays(-10):yyyy-MM-dd'T'HH':'mm':'ss}.000000Z";
        var crash = new JsonObject { ["crash_id"] = $"{at}_{Guid.NewGuid()}", ["timestamp"] = at, ["entity_name"] = "mgr.pve1" };
        await lab.Shell("pve1", $"echo '{crash.ToJsonString()}' | ceph crash post -i - && ceph osd set nodeep-scrub && ceph osd set noout");
        await Health("HEALTH_WARN OSDMAP_FLAGS RECENT_CRASH");
    }

    /// <summary>Waits until this is its health, with the codes of all checks.</summary>
    public Task Health(string health) => Until(log => Last(log, "health") == $"health {health}", $"Ceph to be {health}");

    /// <summary>The lines of <c>nanny-lab ceph-log</c>, without their times.</summary>
    public Task<string[]> Log() => Until(_ => true, "Ceph's log");

    /// <summary>The state of the OSDs once it is as awaited.</summary>
    public Task Osds(Func<OsdMap, bool> isThere, string waitedFor) => Until(log => isThere(OsdMap.Of(Last(log, "osdmap"))), waitedFor);

    /// <summary>Asserts the judge's verdict: no write failed or is lost, and neither file system nor pool was ever offline.</summary>
    public async Task AssertNoClientWasHarmed()
    {
        TestContext.Current.TestOutputHelper?.WriteLine(await lab.Verb("ceph-log"));
        var verdict = await lab.Verb("ceph-judge");
        TestContext.Current.TestOutputHelper?.WriteLine(verdict);
        Assert.Contains("no client was harmed", verdict, StringComparison.Ordinal);
    }

    /// <summary>Asserts that the flags of <see cref="MakeEverydayWarnings"/> were there all the while, and no others.</summary>
    public async Task AssertOwnersFlagsStayed()
    {
        var flags = Maps(await Log()).Select(map => map.Flags).SkipWhile(flags => flags is not OwnersFlags);
        Assert.Equal([OwnersFlags], flags.Distinct());
    }

    /// <summary>
    /// Asserts, by every map of the OSDs, that these groups had a <c>noout</c> of their own one after the other and no others; that each
    /// OSD of a group was down meanwhile and at no other time; and that no flag is left.
    /// </summary>
    /// <param name="groups">The OSDs of each host that was walked, such as <c>0,3</c>.</param>
    public async Task AssertNoOutCovered(params string[] groups)
    {
        await Osds(map => map is { NoOut: "", Down: "" }, "all OSDs to be up and without noout");
        var maps = Maps(await Log());
        Assert.DoesNotContain(maps, map => Each(map.Down).Except(Each(map.NoOut)).Any() || map.Out is not "");
        var changes = maps.Where((map, index) => index > 0 && map.NoOut != maps[index - 1].NoOut).Select(map => map.NoOut);
        Assert.Equal(groups.SelectMany(group => (string[])[group, ""]), changes);
        Assert.Equal(groups.SelectMany(Each).Order(), maps.SelectMany(map => Each(map.Down)).Distinct().Order());
    }

    private async Task<string[]> Until(Func<string[], bool> isThere, string waitedFor)
    {
        static string[] Lines(string log) => [.. log.TrimEnd().Split('\n').Select(line => line.Split(' ', 2)[1])];
        return Lines(await Waiting.Until(() => lab.Verb("ceph-log"), log => isThere(Lines(log)), waitedFor, CampaignLab.Patience));
    }

    private static string Last(string[] log, string subject) => log.Last(line => line.Split(' ')[0] == subject);

    private static OsdMap[] Maps(string[] log) => [.. log.Where(line => line.Split(' ')[0] is "osdmap").Select(OsdMap.Of)];

    private static string[] Each(string osds) => osds.Split(',', StringSplitOptions.RemoveEmptyEntries);
}

/// <summary>One map of the OSDs: the cluster's flags, and the numbers of OSDs, each joined by commas.</summary>
internal sealed record OsdMap(string Flags, string NoOut, string Down, string Out)
{
    public static OsdMap Of(string line)
    {
        var values = line.Split(' ').Skip(1).Select(word => word.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]);
        return new(values["flags"], values["noout"], values["down"], values["out"]);
    }
}
