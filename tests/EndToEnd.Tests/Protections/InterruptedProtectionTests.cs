namespace NannyOrleans.EndToEnd.Tests.Protections;

[Collection(nameof(ProtectionLab))]
public sealed partial class InterruptedProtectionTests(ProtectionLab lab)
{
    // The usual test goes straight to its rollbacks. In the long one, the other rows try reverts first.
    private const string NoRevert = """{"revert":false}""";

    // One guest is held at each step. The snapshot is last: a host makes one at a time.
    private static readonly Row[] Table =
    [
        new("backup-locked", """{"method":"backup","storage":"nas"}""", Failure: null, Snapshots: 0),
        new("update", NoRevert, "rolled-back", Snapshots: 1), // a revert would run the held script again
        new("exec", "{}", "rolled-back", Snapshots: 1),
        new("rollback", "{}", "rolled-back", Snapshots: 1),
        new("rollback-locked", NoRevert, "rolled-back", Snapshots: 1),
        new("rollback-removed", NoRevert, "rolled-back", Snapshots: 1),
        new("rollback-done", "{}", "rolled-back", Snapshots: 1),
        new("start", "{}", "rolled-back", Snapshots: 1),
        new("delsnapshot-locked", """{"keep_days":0}""", Failure: null, Snapshots: 0),
        new("snapshot-locked", "{}", Failure: null, Snapshots: 1),
    ];

    // Without --long: in the middle of an installation, a rollback and a snapshot.
    private static readonly string[] UsualSteps = ["update", "rollback-locked", "rollback-removed", "snapshot-locked"];

    [Theory]
    [InlineData("power")] // the agent dies, and all that it has started
    [InlineData("agent", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("server", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task Whatever_dies_at_whichever_step_the_guest_runs_unlocked_and_was_rolled_back_once_at_most(string victim)
    {
        var held = new List<Task<(Row Row, int Vmid, Task<string> Id)>>();
        foreach (var row in Table.Where(row => TestSize.IsLong || UsualSteps.Contains(row.Step)))
        {
            await (row == Table[^1] ? Task.WhenAll(held) : Task.CompletedTask);
            held.Add(Hold(row, await (row.Failure is null ? lab.Guest(breaks: null) : lab.Guest())));
        }

        var all = await Task.WhenAll(held);
        var installing = all.Single(one => one.Row.Step is "update").Vmid;
        await Kill(victim, async () =>
        {
            Array.ForEach(Directory.GetFiles(lab.State(""), "pause-*"), File.Delete);
            await (victim is "power" ? Task.CompletedTask : lab.Lab.Inside(installing, "rmdir", "/var/tmp/hold"));
        });
        foreach (var (row, vmid, id) in all)
        {
            await lab.Ends(id, row.Failure);

            // Only a rollback that the power cut left half done is begun again.
            var isHalfDone = (victim, row.Step) is ("power", "rollback-locked" or "rollback-removed");
            var rollbacks = (row.Failure is null ? 0 : 1) + (isHalfDone ? 1 : 0);
            Assert.Equal(
                (row, "status: running\n", row.Snapshots, rollbacks),
                (row, await lab.Pct("status", $"{vmid}"), lab.Snapshots(vmid).Length, lab.Tasks("vzrollback", vmid)));
            Assert.DoesNotMatch("lock:|snapstate|rolling-back", lab.Conf(vmid));
            Assert.Equal(row.Failure is null ? LabCluster.New : LabCluster.Old, await lab.Lab.Versions(vmid));
        }
    }

    private async Task<(Row, int, Task<string>)> Hold(Row row, int vmid)
    {
        var (pause, isInside) = (lab.State($"pause-{vmid}-{row.Step}"), row.Step is "update" or "exec");

        await (isInside ? lab.Lab.Inside(vmid, "mkdir", "/var/tmp/hold") : File.WriteAllTextAsync(pause, ""));
        await lab.AcceptDataLoss(vmid, revert: true);
        var id = lab.Start(vmid, row.Protection);
        await lab.Server.Until(
            async () => !isInside || (await lab.Lab.Inside(vmid, "ls", "/var/tmp")).Contains("reached"), yes => yes, "dpkg");
        if (row.Step is "exec")
        {
            await File.WriteAllTextAsync(pause, "");
            await lab.Lab.Inside(vmid, "rmdir", "/var/tmp/hold");
        }

        await lab.Server.Until(() => Task.FromResult(row.Step is "update" || File.Exists($"{pause}.reached")), yes => yes, row.Step);
        return (row, vmid, id);
    }

    private async Task Kill(string victim, Func<Task> release)
    {
        if (victim is "server")
        {
            await lab.Server.Restart(release);
            return;
        }

        await lab.KillAgent(isPowerCut: victim is "power");
        lab.Lab.StartAgent("pve1");
        await release();
    }

    private sealed record Row(string Step, string Protection, string? Failure, int Snapshots);
}
