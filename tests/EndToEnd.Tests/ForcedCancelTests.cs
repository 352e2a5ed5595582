using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>The same where asking does not help. Each waits for a minute, so all do it at once.</summary>
[Collection(nameof(GuestLab))]
public sealed class ForcedCancelTests(GuestLab lab)
{
    [Fact]
    public async Task A_package_manager_that_does_not_end_is_killed_inside_the_container_too_and_the_next_apply_mends_it()
    {
        Cluster.NeedContainers();
        await Task.WhenAll(GuestLab.Stubborn.Keys.Select(KilledAndMended).Append(CancelProtectedUpdate(GuestLab.StubbornWithReverts)));
    }

    // A revert would run the hanging script again, and nothing could cancel that.
    private async Task CancelProtectedUpdate(int vmid)
    {
        var slow = new SlowPackage(lab.Lab, vmid);
        await slow.Hold();
        var id = await lab.Server.StartPatch(
            new() { ["agent_id"] = $"lxc-{vmid}", ["mode"] = "apply", ["protection"] = new JsonObject { ["tries"] = 1 } });
        await slow.Reached();
        await lab.Server.Cancel(id);

        var ended = await lab.Server.Until(
            () => lab.Server.Get($"/api/patches/{id}"), task => task["completed_at"] is not null, "its end", TimeSpan.FromMinutes(3));

        Assert.Contains("lab-slow is half-configured", $"{ended["failure"]}");
        Assert.False(await slow.IsHeld());
    }

    private async Task KilledAndMended(int vmid)
    {
        var running = await lab.Lab.Running(vmid);
        var slow = new SlowPackage(lab.Lab, vmid);
        await slow.Hold();
        var id = await lab.Server.StartUnprotected($"lxc-{vmid}");
        await slow.Reached();
        await lab.Server.Cancel(id);
        CancelTests.AssertCancelled(await lab.Server.Operation(id, "succeeded", "failed", "interrupted", "cancelled"), "it did not end when asked and was killed");
        await CancelTests.NothingIsLeft(lab.Lab, vmid, running);

        await lab.Lab.Inside(vmid, "rm", "/etc/lab-slow.seconds");
        var again = await lab.Server.Operation(await lab.Server.StartUnprotected($"lxc-{vmid}"), "succeeded", "failed");
        Assert.True((string?)again["status"] is "succeeded", $"{GuestLab.Stubborn[vmid]}: {again}");
        Assert.Contains(PatchingTests.Texts(again["warnings"]), warning => warning.Contains(" had been interrupted ", StringComparison.Ordinal));
        Assert.Equal(LabCluster.New, await lab.Lab.Versions(vmid, GuestLab.Stubborn[vmid]));
    }
}
