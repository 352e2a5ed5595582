namespace NannyOrleans.EndToEnd.Tests.Protections;

/// <summary>Reverts with a real apt, in a container that can't have a snapshot.</summary>
[Collection(nameof(ProtectionLab))]
public sealed class RevertTests(ProtectionLab lab)
{
    [Fact]
    public async Task A_bad_package_is_reverted_and_held_while_the_other_fixes_stay_and_a_user_reverts_one_more()
    {
        var vmid = await lab.Guest(storage: "local", breaks: "false");
        await lab.OfferUpdate(vmid);
        await lab.Put($"{vmid}", """{"method":"snapshot","need":"if-possible"}""");

        await lab.Ends(lab.Start(vmid), "reverted");

        Assert.Equal("lab-extra 2, lab-web 1.18.0,", await Describe(vmid));
        Assert.Equal(["lab-web"], await ListHeld(vmid));

        var output = await lab.Ctl("revert", $"{vmid}", "lab-extra", "--yes");

        Assert.Contains("held until newer versions appear: lab-extra.", output);
        Assert.Equal("lab-extra 1, lab-web 1.18.0,", await Describe(vmid));
        Assert.Equal(["lab-extra", "lab-web"], await ListHeld(vmid));
    }

    private async Task<string> Describe(int vmid)
    {
        const string Script = "dpkg --audit; dpkg-query -Wf '${Package} ${Version}, ' lab-extra lab-web";
        return (await lab.Lab.Inside(vmid, "sh", "-ec", Script)).Trim();
    }

    private async Task<string[]> ListHeld(int vmid) =>
        [.. (await lab.Server.PatchToEnd($"{vmid}", "dry-run"))["packages_held"]!.AsArray().Select(held => $"{held}").Order()];
}
