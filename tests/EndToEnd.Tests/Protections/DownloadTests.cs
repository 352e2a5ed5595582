namespace NannyOrleans.EndToEnd.Tests.Protections;

[Collection(nameof(ProtectionLab))]
public sealed class DownloadTests(ProtectionLab lab)
{
    [Fact]
    public async Task An_installation_uses_what_was_downloaded_and_the_next_one_needs_no_snapshot()
    {
        var vmid = await lab.Guest(breaks: null);
        await lab.OfferUpdate(vmid);
        await lab.Server.Until(() => lab.Server.Get($"/api/agents/{vmid}"), row => $"{row["status"]}" is "running", "the guest to run");

        await lab.Ends(lab.Server.StartPatch(new() { ["agent_id"] = $"{vmid}", ["mode"] = "dry-run", ["download"] = true }), null);
        Assert.Equal(("1", 0), (await Version(), lab.Tasks("vzsnapshot", vmid)));

        // The repository still lists the package, and can't give it any more.
        await lab.Lab.Inside(vmid, "rm", "/var/tmp/extra/extra-2.deb");
        await lab.Ends(lab.Start(vmid), null);
        Assert.Equal(("2", 1), (await Version(), lab.Tasks("vzsnapshot", vmid)));

        var idle = await lab.Ends(
            lab.Server.StartPatch(new() { ["agent_id"] = $"{vmid}", ["mode"] = "apply", ["restart_services"] = true }), null);
        Assert.Equal((1, "[]", "[]"), (lab.Tasks("vzsnapshot", vmid), $"{idle["packages"]}", $"{idle["services_restarted"]}"));
        var row = await lab.Server.Until(
            () => lab.Server.Get($"/api/agents/{vmid}"), one => $"{one["update_operation"]}" == $"{idle["operation_id"]}", "its ledger");
        Assert.Equal(0, (int?)row["pending_updates"]);

        Task<string> Version() => lab.Lab.Inside(vmid, "dpkg-query", "-W", "-f", "${Version}", "lab-extra");
    }
}
