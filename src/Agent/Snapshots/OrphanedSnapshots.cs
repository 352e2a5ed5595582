using System.Text.Json;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Agent.Proxmox.LenientJson;

namespace NannyOrleans.Agent.Snapshots;

/// <summary>The snapshots and backups that would stay for ever on a node without its agent. In doubt they are named, not removed.</summary>
/// <param name="node">This node.</param>
/// <param name="jobs">The readable jobs of its journal.</param>
/// <param name="say">Writes a line for the person.</param>
internal sealed class OrphanedSnapshots(PveNode node, IReadOnlyList<JournalEntry> jobs, Action<string> say)
{
    private const string Product = "NannyOrleans";
    private const string PromiseOfRemoval = "#NannyOrleans removes this snapshot after ";
    private const string RollingBack = "nanny-rolling-back";

    // A fault may show some minutes after an update, and a VM's own agent may still be installing.
    private static readonly TimeSpan Young = TimeSpan.FromHours(1);
    private static readonly TimeSpan StorageTimeout = TimeSpan.FromMinutes(1);

    private readonly List<Job> orders = OrdersIn(jobs);

    /// <exception cref="IOException">The guests cannot be listed.</exception>
    public async Task RemoveOrNameSnapshots(bool mayRemove)
    {
        var files = await node.Read(() => PveFiles.Read(node.Host, node.Name));
        List<string> problems = [.. files.Problems];
        var guests = GuestList.Of(files, node.Name, GuestList.Places(files, problems), problems);
        if (guests is null)
        {
            throw new IOException(problems.FirstOrDefault() ?? "the list of guests is missing");
        }

        foreach (var guest in guests)
        {
            if (guest.Text is null)
            {
                say($"Guest {guest.Vmid}: its configuration cannot be read. Look for snapshots named nanny-... there.");
            }
            else if (SnapshotsIn(guest.Text) is not [])
            {
                await RemoveOrName(guest, guest.Text, mayRemove);
            }
        }
    }

    /// <summary>Names our backups, but not those of guests on other nodes. A backup may be the only copy of something.</summary>
    public async Task NameBackups()
    {
        var places = ClusterFiles.ParseVmList(await node.Text("/etc/pve/.vmlist"));
        var storages = await node.Storages();
        foreach (var storage in storages.Where(storage => storage.Content.Contains("backup") && !storage.Disabled))
        {
            var rows = await BackupsOn(storage.Name);
            var ours = rows.Where(row => Text(row, "notes")?.StartsWith(Product, StringComparison.Ordinal) is true);
            var here = ours.Where(row => !IsElsewhere(row) && Text(row, "volid") is not null).ToList();
            if (here.Count > 0)
            {
                say($"Storage {storage.Name} keeps the backups that were made before updates. When their guests work, remove them:");
                here.ForEach(row => say($"  {RemovalOf(row, storage.Name)}"));
            }
        }

        bool IsElsewhere(JsonElement row)
        {
            if (!Vmid.TryParse(Property(row, "vmid")?.ToString(), null, out var vmid))
            {
                return false;
            }

            return places.TryGetValue(vmid, out var place) && place.Node != node.Name;
        }
    }

    private string RemovalOf(JsonElement backup, string storage)
    {
        var volume = Text(backup, "volid");
        if (!IsSet(backup, "protected"))
        {
            return $"pvesm free {volume}";
        }

        return $"pvesh set /nodes/{node.Name}/storage/{storage}/content/{volume} --protected 0 && pvesm free {volume}";
    }

    private static List<Job> OrdersIn(IReadOnlyList<JournalEntry> jobs)
    {
        var orders = new List<Job>();
        foreach (var entry in jobs)
        {
            try
            {
                orders.Add(entry.Received.Job);
            }
            catch (Exception e) when (e is JsonException or NotSupportedException)
            {
                // An ended job of a newer agent, of a kind that this one does not know.
            }
        }

        return orders;
    }

    // All that have our name, whatever their description and state.
    private static List<(string Name, bool PromisesRemoval)> SnapshotsIn(string text)
    {
        var found = new List<(string, bool)>();
        foreach (var section in text.Split("\n[").Skip(1))
        {
            var lines = section.Split('\n', StringSplitOptions.TrimEntries);
            var name = lines[0].TrimEnd(']');
            if (RestorePoint.UpdateOf(name) is not null)
            {
                found.Add((name, lines.Any(line => Uri.UnescapeDataString(line).StartsWith(PromiseOfRemoval, StringComparison.Ordinal))));
            }
        }

        return found;
    }

    private async Task<List<JsonElement>> BackupsOn(string storage)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(node.Stopping);
        limit.CancelAfter(StorageTimeout);
        try
        {
            var impatient = node with { Stopping = limit.Token };
            return [.. Items(await impatient.Ask($"storage/{storage}/content", "--content", "backup"))];
        }
        catch (Exception e) when (e is StepException or OperationCanceledException && !node.Stopping.IsCancellationRequested)
        {
            say($"Storage {storage} does not answer. Look there for backups whose notes begin with {Product}.");
            return [];
        }
    }

    private async Task RemoveOrName(GuestFile file, string text, bool mayRemove)
    {
        var reason = "The removal of the agent is forced.";
        if (mayRemove)
        {
            reason = await Remove(new(node, file.Vmid));
        }

        var now = await node.Read(() => GuestConfFile.Read(node.Host, node.Name, file.Vmid));
        var staying = SnapshotsIn(now?.Text ?? text);
        foreach (var (name, _) in SnapshotsIn(text).Except(staying))
        {
            say($"Guest {file.Vmid}: snapshot {name} is removed.");
        }

        if (staying is [])
        {
            return;
        }

        var program = file.Type is GuestType.Lxc ? "pct" : "qm";
        say($"Guest {file.Vmid} keeps snapshots that are no longer removed automatically. {reason} When the guest works, remove them:");
        staying.ForEach(snapshot => say($"  {program} delsnapshot {file.Vmid} {snapshot.Name}"));
        try
        {
            await new PveGuest(node, file.Vmid).NoteThatAgentIsGone();
        }
        catch (StepException failure)
        {
            say($"Guest {file.Vmid}: their descriptions may still promise a removal. They cannot be changed: {failure.Message}.");
        }
    }

    // Gives the reason for which some stay, should any stay.
    private async Task<string> Remove(PveGuest guest)
    {
        try
        {
            if ((await guest.Read()).Conf.Tags.Contains(RollingBack))
            {
                return "Its rollback did not finish: check its disks, its lock and its HA state.";
            }

            // The agent may have been removing a snapshot when it was stopped. That lock would keep the guest from starting.
            await guest.Mend();
            var conf = await node.Read(() => GuestConfFile.Read(node.Host, node.Name, guest.Vmid));
            if (conf is null)
            {
                return "It has left this host.";
            }

            if (WhyKept(new(conf.Type, conf.Text), SnapshotsIn(conf.Text)) is { } reason)
            {
                return reason;
            }

            await guest.Remove(_ => true);
            return "They may still be needed.";
        }
        catch (StepException failure)
        {
            return $"The removal failed: {failure.Message}.";
        }
    }

    private string? WhyKept(GuestSnapshots file, List<(string Name, bool PromisesRemoval)> snapshots)
    {
        if (snapshots.Exists(snapshot => !snapshot.PromisesRemoval))
        {
            return "One of them is marked to be kept.";
        }

        if (snapshots.Exists(snapshot => IsInDoubt(RestorePoint.UpdateOf(snapshot.Name)!.Value)))
        {
            return "It is not known whether its last update succeeded.";
        }

        if (file.Conf.Lock is { } held)
        {
            return $"It is locked ({held}).";
        }

        if (file.Conf.Template)
        {
            return "It is a template.";
        }

        if (file.Conf.Disks.Any(disk => disk.Volume.EndsWith(".qcow2", StringComparison.Ordinal)))
        {
            return "Removing a qcow2 snapshot can pause the VM for minutes.";
        }

        if (file.Ours().Any(point => point.At > node.Clock.GetUtcNow() - Young))
        {
            return "It was updated within the last hour.";
        }

        return null;
    }

    // Of an update by a VM's own agent this host only learns that it was good, by the order to prune.
    private bool IsInDoubt(JobId update)
    {
        if (jobs.FirstOrDefault(entry => entry.Id == update) is { } own)
        {
            return own.End?.Outcome is not JobOutcome.Succeeded;
        }

        var wasProtected = orders.Any(job => job is ProtectGuest protect && protect.Update == update);
        var wasPruned = orders.Any(job => job is PruneSnapshots prune && prune.Update == update);
        return wasProtected && !wasPruned;
    }
}
