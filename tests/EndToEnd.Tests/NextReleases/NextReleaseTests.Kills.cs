using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests.NextReleases;

// The agent is killed at each step: alone, or by a power cut with all that it has started.
public sealed partial class NextReleaseTests
{
    private const string Installing = "installing";

    // The lab's pause points, and whether each goes by the copy's number.
    private static readonly (string Step, bool IsOfCopy)[] RehearsalSteps =
    [
        ("snapshot-locked", false),
        ("clone-reserved", false),
        ("clone-locked", false),
        ("clone-done", false),
        ("set", true),
        ("start", true),
        (Installing, true),
        ("shutdown", true),
        ("destroy", true),
        ("destroy-locked", true),
        ("delsnapshot-locked", false),
    ];

    [Theory]
    [Long]
    [InlineData("agent")]
    [InlineData("power")]
    public async Task Killed_at_each_step_a_rehearsal_leaves_nothing(string victim)
    {
        var old = await shared.Start(Hook);
        foreach (var (step, isOfCopy) in RehearsalSteps)
        {
            var ended = await KilledAt(victim, old, isOfCopy ? OldContainer.Copy : old.Vmid, step, () => old.Rehearse());

            // The agent alone takes nothing with it, so its successor finishes the rehearsal.
            Assert.True(victim is "power" || ended["failure"] is null, $"{step}: {ended["failure"]}");
            await lab.Server.Until(
                () => Task.FromResult(string.Join(' ', old.Leftovers())), left => left is "", $"a clean host after {step}");
            Assert.Equal((step, "12 bookworm"), (step, await old.Release()));
            Assert.Empty(lab.Snapshots(old.Vmid));
            await old.WasHeardAndNoCopy();
            await old.IsKnownAs("12");
        }
    }

    [Theory]
    [Long]
    [InlineData("agent")]
    [InlineData("power")]
    public async Task Killed_at_each_step_an_upgrade_is_finished_or_undone(string victim)
    {
        foreach (var step in (string[])["snapshot-locked", Installing, "shutdown", "start"])
        {
            var old = await shared.Start(Hook);
            await shared.Lab.AcceptDataLoss(old.Vmid);

            var ended = await KilledAt(victim, old, old.Vmid, step, () => old.Upgrade());

            var isUndone = (victim, step) is ("power", Installing);
            Assert.Equal(
                (step, isUndone ? "rolled-back" : null, isUndone ? "12 bookworm" : "13 trixie"),
                (step, (string?)ended["failure"]?["code"], await old.Release()));
            Assert.Empty(old.Leftovers());
        }
    }

    private async Task<JsonNode> KilledAt(
        string victim, OldContainer old, int held, string step, Func<Task<string>> start)
    {
        var pause = lab.State($"pause-{held}-{step}");
        await (step is Installing ? old.Run("mkdir /var/tmp/hold") : File.WriteAllTextAsync(pause, ""));
        var id = start();
        await id;
        await (step is Installing
            ? Reached(held)
            : lab.Server.Until(() => Task.FromResult(File.Exists($"{pause}.reached")), isThere => isThere, step));
        if (step is Installing && held != old.Vmid)
        {
            await old.Run("rmdir /var/tmp/hold");
        }

        await lab.KillAgent(isPowerCut: victim is "power");
        File.Delete(pause);
        File.Delete($"{pause}.reached");
        lab.Lab.StartAgent("pve1");
        if (step is Installing && victim is "agent")
        {
            await lab.Lab.Inside(held, "rmdir", "/var/tmp/hold");
        }

        return await old.End(id);
    }
}
