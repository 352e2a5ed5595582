namespace NannyOrleans.EndToEnd.Tests.Protections;

/// <summary>A person cancels a real update that has a snapshot.</summary>
[Collection(nameof(ProtectionLab))]
public sealed class CancelledUpdateTests(ProtectionLab lab)
{
    [Fact]
    public async Task What_it_has_installed_stays_and_its_snapshot_is_the_way_back()
    {
        var vmid = await lab.Guest(breaks: ":");

        var id = await CancelInPostInstall(vmid);

        await lab.Ends(Task.FromResult(id), "cancelled");
        Assert.Equal([$"nanny-{id}"], lab.Snapshots(vmid));
        Assert.NotEqual(LabCluster.Old, await lab.Lab.Versions(vmid));
        await lab.Points(vmid, points => points.Count is 1);
        var rollback = await lab.Send(HttpMethod.Post, "rollbacks", $$"""{"agent_id":"{{vmid}}","to":"nanny-{{id}}"}""");
        await lab.Server.Until(
            () => lab.Server.Get($"/api/operations/{rollback["id"]}"), task => (string?)task["status"] is "succeeded", "the rollback");
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(vmid));
    }

    [Fact]
    [Long]
    public async Task A_guest_that_it_has_broken_is_rolled_back()
    {
        var vmid = await lab.Guest();
        await lab.AcceptDataLoss(vmid, revert: true);

        var id = await CancelInPostInstall(vmid);

        await lab.Ends(Task.FromResult(id), "rolled-back");
        Assert.Equal((1, "status: running\n"), (lab.Tasks("vzrollback", vmid), await lab.Pct("status", $"{vmid}")));
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(vmid));
    }

    [Fact]
    [Long]
    public async Task Its_snapshot_is_removed_when_nothing_was_installed_yet()
    {
        var vmid = await lab.Guest(breaks: ":");

        // apt runs the machine's own hooks before it asks whether it may begin.
        const string Hook = """DPkg::Pre-Invoke { "mkdir -p /var/tmp/reached; while [ -e /var/tmp/hold ]; do sleep 0.1; done"; };""";
        await lab.Lab.Inside(vmid, "sh", "-c", $"echo '{Hook}' >/etc/apt/apt.conf.d/hold");
        var id = await StartAndHold(vmid);
        Assert.Equal([$"nanny-{id}"], lab.Snapshots(vmid));
        await lab.Server.Cancel(id);

        await lab.Ends(Task.FromResult(id), "cancelled");
        await lab.Server.Until(() => Task.FromResult(lab.Snapshots(vmid)), left => left is [], "the snapshot to be removed");
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(vmid));
    }

    private async Task<string> CancelInPostInstall(int vmid)
    {
        var id = await StartAndHold(vmid);
        await lab.Server.Cancel(id);
        await lab.Server.Until(
            () => lab.Server.Client.GetStringAsync($"/api/patches/{id}/output"),
            output => output.Contains("told to stop", StringComparison.Ordinal),
            "the script to know");
        await lab.Lab.Inside(vmid, "rm", "/var/tmp/hold");
        return id;
    }

    // With keep_days 0 a good update's snapshot would go at once.
    private async Task<string> StartAndHold(int vmid)
    {
        await lab.Lab.Inside(vmid, "touch", "/var/tmp/hold");
        var id = await lab.Start(vmid, """{"keep_days":0}""");
        await lab.Server.Until(
            () => lab.Lab.Inside(vmid, "ls", "/var/tmp"), files => files.Contains("reached", StringComparison.Ordinal), "apt");
        return id;
    }
}
