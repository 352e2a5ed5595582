using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Guests;

/// <summary>The commands that remove one snapshot of a guest.</summary>
internal sealed class SnapshotRemoval(PveGuest guest, string snapshot)
{
    // What ZFS, LVM, Ceph, btrfs and QEMU say of a snapshot that they don't have.
    private static readonly string[] WordsForMissing =
    [
        "could not find any snapshots", "failed to find logical volume", "no such file or directory", "does not exist",
        "snapshot not found", "can't find the snapshot",
    ];

    private static readonly string[] WordsForFailure = ["error", "fail", "cannot", "can't", "unable"];

    // Lines that only repeat that a tool has failed, beside the one that says why.
    private static readonly string[] WordsWithoutReason = ["failed: exit code", "% complete"];

    private readonly PveNode node = guest.Node;

    public async Task Run() => PveNode.OutputOf(await Delete());

    /// <summary>
    /// Removes a snapshot that is half made or half removed. Force drops it from the guest's file whether or not the storage lets it go,
    /// so force comes last, and with a note for a person.
    /// </summary>
    public async Task Finish()
    {
        await guest.Unlock("snapshot", "snapshot-delete");
        var again = await Delete();
        var file = await guest.Read();
        if (again.Problem is null || file.Conf.Lock is not "snapshot-delete")
        {
            // Without the lock it has not reached the storage. Force would only skip what refused it, such as replication.
            PveNode.OutputOf(again);
            return;
        }

        var cost = new SnapshotCost(file.Type, file.Conf, await node.Storages());
        var disks = file.DisksOf(snapshot);
        var isOnlyMissing = Lines(again).Any(SaysMissing) && Failure(again) is null;
        if (!isOnlyMissing)
        {
            Note(Failure(again) ?? again.Problem);
        }

        await guest.Unlock("snapshot-delete");
        var forced = await Delete("--force", "1");
        if (Failure(forced) is { } warning)
        {
            Note(warning);
        }

        PveNode.OutputOf(forced);

        void Note(string reason)
        {
            var volumes = PlainText.Of(string.Join(", ", disks.Select(disk => disk.Volume)), 400);
            var text = $"snapshot {snapshot} was removed by force, and may still take room on {volumes}: {reason}";
            var datasets = disks.Select(cost.DatasetOf).ToArray();
            string[] zfsSnapshots = [];
            if (datasets.All(dataset => dataset is not null))
            {
                zfsSnapshots = Array.ConvertAll(datasets, dataset => $"{dataset}@{snapshot}");
            }

            node.Notes.Write(new(guest.Vmid, ProtectionNote.Left, snapshot, text), zfsSnapshots);
        }
    }

    // A task's warnings come on standard output.
    private static string[] Lines(ProgramEnd end) => $"{end.Output}\n{end.Error}".Split('\n', StringSplitOptions.TrimEntries);

    private static string? Failure(ProgramEnd end) => Lines(end)
        .Where(line => Says(line, WordsForFailure) && !Says(line, WordsWithoutReason) && !SaysMissing(line))
        .Select(line => QuotedOutput.Of(line)).FirstOrDefault();

    private static bool SaysMissing(string line) => Says(line, WordsForMissing);

    private static bool Says(string line, string[] words) => words.Any(word => line.Contains(word, StringComparison.OrdinalIgnoreCase));

    private async Task<ProgramEnd> Delete(params string[] options)
    {
        var file = await guest.Read();
        var cost = new SnapshotCost(file.Type, file.Conf, await node.Storages());
        return await node.Try(await guest.Command("delsnapshot", [snapshot, .. options]), cost.RemovalLimit);
    }
}
