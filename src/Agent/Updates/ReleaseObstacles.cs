using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Metrics;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Snapshots;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>Finds what a host sees in the way of a container's release upgrade, for its plan, its rehearsal and the upgrade.</summary>
internal static class ReleaseObstacles
{
    /// <summary>The container lacks the feature that a newer systemd needs.</summary>
    public const string NestingMissing = "nesting-missing";

    /// <summary>Only a backup can be made, so there is no automatic rollback.</summary>
    public const string NoSnapshot = "no-snapshot";

    /// <summary>Reads the host's files, and lists the obstacles. What cannot be read is a blocking one.</summary>
    /// <param name="guest">The container.</param>
    /// <param name="policy">The protection of the upgrade; null when it may be a snapshot or a backup.</param>
    public static async Task<Obstacle[]> Find(PveGuest guest, Protection? policy)
    {
        var node = guest.Node;
        try
        {
            var file = await node.Read(() => GuestConfFile.Read(node.Host, node.Name, guest.Vmid))
                ?? throw new StepException($"container {guest.Vmid} is not on this host any more");
            var files = await node.Read(() => PveFiles.Read(node.Host, node.Name));
            var figures = Storages.Read(files, node.Name, new(node.Host), []) ?? [];
            return Of(guest.Vmid, file.Text, await node.Storages(), figures, HostMemory.Available(node.Host), policy);
        }
        catch (Exception e) when (e is StepException or UnreadableException)
        {
            var message = $"The container's configuration cannot be read: {PlainText.Of(e.Message).TrimEnd('.')}.";
            return [new(JobCode.StateUnknown, message, "Check the host, and try again.", Blocks: true)];
        }
    }

    /// <summary>Lists the obstacles of a plan or a rehearsal: also what the cluster has against a copy.</summary>
    public static async Task<Obstacle[]> FindForPlan(PveGuest guest, Protection? policy, bool mayPauseHa = false)
    {
        var found = await Find(guest, policy);
        if (found.Any(obstacle => obstacle.Code is Obstacle.NoCopy or JobCode.StateUnknown))
        {
            return found;
        }

        try
        {
            var hazard = await CopyHazards.Find(guest, mayPauseHa);
            return hazard is null ? found : [.. found, hazard];
        }
        catch (Exception e) when (e is StepException or UnreadableException)
        {
            var message = $"No copy can be made for a rehearsal: {PlainText.Of(e.Message).TrimEnd('.')}.";
            return [.. found, new(Obstacle.NoCopy, message, "Check the host, and try again.", Blocks: false)];
        }
    }

    /// <summary>Lists the obstacles by what was read. It does no I/O.</summary>
    public static Obstacle[] Of(
        Vmid vmid, string text, IReadOnlyList<StorageCfg> storages, IReadOnlyList<StorageSeen> figures, long? availableMemory,
        Protection? policy)
    {
        var conf = GuestConf.Parse(GuestType.Lxc, text);
        var wayBack = OfWayBack(conf, storages, figures, policy);
        Obstacle?[] found =
        [
            OfNesting(vmid, text, isPrivileged: conf.Unprivileged is not true),
            wayBack,
            .. wayBack is { Blocks: true } ? [] : OmittedMounts.Of(text, isBackup: wayBack is not null),
            CopyRules.WhyNot(text, storages, figures, availableMemory),
        ];
        return [.. found.OfType<Obstacle>()];
    }

    /// <summary>Says why the upgrade is refused; null when no obstacle blocks it.</summary>
    public static Cause? Refusal(IReadOnlyList<Obstacle> obstacles)
    {
        var blocking = obstacles.Where(obstacle => obstacle.Blocks).Select(obstacle => $"{obstacle.Message} {obstacle.Cure}").ToArray();
        return blocking is [] ? null : new(JobCode.UpgradeBlocked, $"Nothing was changed. {string.Join(' ', blocking)}");
    }

    // Features of a running container change only at its next start, and wait in a section of their own until then.
    private static Obstacle? OfNesting(Vmid vmid, string text, bool isPrivileged)
    {
        var sections = text.Split("\n[");
        var features = Features(sections[0]) ?? [];
        if (HasNesting(features))
        {
            return null;
        }

        const string Message = "The container does not have the feature nesting. Services of the new release can fail without it.";
        var pending = Features(Array.Find(sections, section => section.StartsWith("pve:pending]", StringComparison.Ordinal)) ?? "");
        if (pending is not null && HasNesting(pending))
        {
            return new(NestingMissing, Message, $"It is set, and waits for a reboot. Run on its host: pct reboot {vmid}", Blocks: true);
        }

        var others = (pending ?? features).Where(feature => !feature.StartsWith("nesting=", StringComparison.Ordinal));
        var wanted = PlainText.Of(string.Join(',', others.Append("nesting=1")), 300);
        if (!wanted.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '=' or ',' or '_'))
        {
            wanted = $"'{wanted.Replace("'", "", StringComparison.Ordinal)}'"; // such as mount=nfs;cifs
        }

        var cure = $"Run on its host: pct set {vmid} --features {wanted} && pct reboot {vmid}";
        if (isPrivileged)
        {
            cure = $"The container is privileged, and nesting weakens its isolation from the host. Decide if you accept that. {cure}";
        }

        return new(NestingMissing, Message, cure, Blocks: true);
    }

    private static string[]? Features(string section)
    {
        const string Key = "features:";
        var line = Array.Find(section.Split('\n'), candidate => candidate.StartsWith(Key, StringComparison.Ordinal));
        return line?[Key.Length..].Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
    }

    private static bool HasNesting(string[] features) =>
        features.Any(feature => feature.ToLowerInvariant() is "nesting=1" or "nesting=on" or "nesting=yes" or "nesting=true");

    private static Obstacle? OfWayBack(
        GuestConf conf, IReadOnlyList<StorageCfg> storages, IReadOnlyList<StorageSeen> figures, Protection? policy)
    {
        var noSnapshot = GuestSnapshots.Obstacle(conf, storages) ?? new SnapshotCost(GuestType.Lxc, conf, storages).NoRoom(figures);
        if (policy?.Method is ProtectionMethod.Backup)
        {
            noSnapshot = "its protection has the method backup";
        }

        if (noSnapshot is null)
        {
            return null;
        }

        if (WhyNoBackup(conf, storages, policy) is { } noBackup)
        {
            return new(
                JobCode.NoProtection,
                $"An upgrade needs a snapshot or a backup. No snapshot: {noSnapshot}. No backup: {noBackup}.",
                "Remove one of the two causes.",
                Blocks: true);
        }

        return new(
            NoSnapshot,
            $"A backup is made instead of a snapshot, so a failed upgrade can only be undone by a restore. The cause: {noSnapshot}.",
            "Remove the cause, or be ready to restore the backup in Proxmox VE.",
            Blocks: false);
    }

    private static string? WhyNoBackup(GuestConf conf, IReadOnlyList<StorageCfg> storages, Protection? policy)
    {
        if (policy?.Method is ProtectionMethod.Snapshot)
        {
            return "its protection has the method snapshot";
        }

        if (GuestBackups.Obstacle(conf) is { } obstacle)
        {
            return obstacle;
        }

        var only = policy?.Storage;
        if (storages.Any(storage => storage.TakesBackups && (only is null || storage.Name == only)))
        {
            return null;
        }

        return only is null ? "no storage of this host takes backups" : $"no storage named {only} of this host takes backups";
    }
}
