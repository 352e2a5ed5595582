namespace NannyOrleans.Lab.Tests;

/// <summary>What Proxmox VE 9.3 knows about a guest's identity: its uid, and the IDs that were used before.</summary>
[NotQuick]
public sealed class GuestIdentityTests
{
    [Fact]
    public async Task A_guest_gets_a_uid_on_a_new_host_and_then_can_not_return_to_an_old_one()
    {
        await using var lab = await Up("host 1 old 10.99.0.11 9.2", "host 2 new 10.99.0.12", "guest 100 lxc old off one");
        Assert.DoesNotContain("uid=", await lab.Must("old", "pct set 100 --onboot 0 && pct config 100"));

        await lab.Must("old", "pct migrate 100 new");

        Assert.Matches("meta: rtime=[0-9]+,uid=[a-z2-7]{20}\n", await lab.Must("new", "pct set 100 --onboot 1 && pct config 100"));
        Assert.Contains("guest-identity-unsupported", await lab.Must("new", "pvesh get /nodes/new/lxc/100/migrate --output-format json"));
        Assert.Contains("requires 9.2.33 or newer", (await lab.Run("new", "pct migrate 100 old")).StandardError);
    }

    [Fact]
    public async Task A_used_ID_is_only_refused_if_the_datacenter_enforces_unique_IDs()
    {
        await using var lab = await Up("host 1 new 10.99.0.11", "guest 100 lxc new off one");
        const string Clone = "pct clone 100 101 --full 1";
        await lab.Must("new", $"{Clone} && pct destroy 101 && {Clone} && pct destroy 101");

        await File.AppendAllTextAsync($"{lab.Root("new")}/etc/pve/datacenter.cfg", "next-id: unique=1,enforce=1\n");

        Assert.Contains("guest ID 101 was used before", (await lab.Run("new", Clone)).StandardError);
        await lab.Must("new", "pct clone 100 102 --full 1");
    }

    private static async Task<LabUnderTest> Up(params string[] lines)
    {
        var plan = Path.GetTempFileName();
        await File.WriteAllLinesAsync(plan, lines);
        var lab = await LabUnderTest.Up("--simulated", "--plan", plan);
        File.Delete(plan);
        return lab;
    }
}
