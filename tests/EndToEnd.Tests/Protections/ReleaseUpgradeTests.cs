namespace NannyOrleans.EndToEnd.Tests.Protections;

/// <summary>
/// The real server and agent of a release, built from this repository's history, are replaced in the middle of their work.
/// </summary>
[Long]
public sealed partial class ReleaseUpgradeTests
{
    [Theory]
    [InlineData("990dc8d")]
    [InlineData("83b182da")]
    [InlineData("05759771")]
    [InlineData("6d53e13e")]
    [InlineData("dea34aef")]
    public async Task A_protected_update_and_one_that_waits_for_its_group_end_under_the_new_server(string commit)
    {
        Cluster.NeedContainers();
        await using var lab = new ProtectionLab { Release = await BuiltRelease.Of(commit) };
        await lab.InitializeAsync();
        var broken = await lab.Guest();
        var next = await lab.Guest(breaks: null);
        await lab.Send(HttpMethod.Post, "groups", $$"""
            {"name":"web","filter":"name=='web-{{broken}}'||name=='web-{{next}}'","max_unavailable":1}
            """);
        await lab.Server.Until(() => lab.Server.Get($"/api/agents/{next}"), row => $"{row["status"]}" is "running", "the guests to run");
        await lab.Lab.Inside(broken, "touch", "/var/tmp/hold");
        var underWay = lab.Start(broken);
        await lab.Server.Until(
            () => lab.Lab.Inside(broken, "ls", "/var/tmp"), files => files.Contains("reached"), "dpkg to be at work");
        var waiting = lab.Start(next);
        await waiting;

        await lab.Server.Restart();
        await lab.Lab.Inside(broken, "rm", "/var/tmp/hold");

        await lab.Ends(underWay, "rolled-back");
        await lab.Ends(waiting, null);
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(broken));
        Assert.Equal(LabCluster.New, await lab.Lab.Versions(next));
        Assert.Equal(1, lab.Tasks("vzrollback", broken));
        Assert.Equal(4, (await lab.Ends(lab.Start(broken), null))["packages_held"]!.AsArray().Count);

        // This build's agent takes over the journal and the snapshots of the release's.
        await lab.Lab.KillAgent("pve1");
        lab.Lab.AgentProgram = null;
        lab.Lab.StartAgent("pve1");
        Assert.Equal("succeeded", $"{(await lab.Server.PatchToEnd($"{next}", "dry-run"))["status"]}");
        await lab.Ctl("rollback", $"{next}", "--yes");
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(next));
    }
}
