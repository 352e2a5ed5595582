using System.Text.Json;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Jobs;

/// <summary>
/// What the newest rollbacks on this host have undone, in a file each. It outlives the journal, which drops a job's output once the server
/// has it: that server may be restored from an older backup.
/// </summary>
internal sealed class RollbackMemory(Host host)
{
    /// <summary>The most bytes of all files. They are sent in one message, which may have 4 MiB.</summary>
    public const int MaxBytes = 2 * 1024 * 1024;

    private const int MostFailures = 5;

    private readonly string directory = Path.Combine(host.State, "rollbacks");

    /// <summary>The job of an entry if it may end as something to remember; null for any other, and when it can't be read.</summary>
    public static Job? MayUndo(JournalEntry entry)
    {
        try
        {
            var job = entry.Received.Job;
            return job is RollBackGuest or PatchJob { Protection: not null } ? job : null;
        }
        catch (Exception e) when (e is JsonException or NotSupportedException)
        {
            return null;
        }
    }

    /// <summary>Says what there is to remember of a job's end; null when there is nothing.</summary>
    public static RollbackSeen? Of(Job job, JobReport end)
    {
        if (job is RollBackGuest back && end.Evidence is { RolledBack: true } evidence)
        {
            var result = new RollbackResult(back.Update, end.CompletedAt, evidence.StillFailing?.Take(MostFailures).ToArray());
            return new(job.Id, back.Vmid, back.Undoes) { RestoredAs = evidence.RestoredAs, Result = result };
        }

        var ofProjects = job is PatchJob { HasStages: true } ? VersionsOfUndoneProjects(end.StandardOutput) : [];
        var isOnlyRevert = job is PatchJob { Revert: not null } || end.Evidence?.IsReverted() is true;
        var reverted = isOnlyRevert ? end.Evidence?.Repair?.ListHeldVersions() ?? [] : null;
        if (job is not PatchJob || reverted is { Count: 0 } || (reverted is null && !LeavesHold(end) && ofProjects.Count is 0))
        {
            return null;
        }

        GuestType? type = job switch
        {
            PatchGuest => GuestType.Lxc,
            PatchVm => GuestType.Qemu,
            _ => null,
        };
        var versions = reverted ?? (ofProjects.Count > 0 ? ofProjects : VersionsIn(end.StandardOutput));
        var named = versions.Count <= UndonePackages.MaxNamed ? versions : null;
        return new(job.Id, job.Target, new(ExceptionId.Parse(job.Id.Value), type, named))
        {
            StayedUnhealthy = end.Code is JobCode.ProbeFailed,
        };
    }

    /// <summary>Puts one on disk, and forgets the oldest beyond the limits. Repeating it changes nothing.</summary>
    public void Keep(RollbackSeen rollback)
    {
        DurableFile.MakeDirectory(directory);
        DurableFile.SyncDirectory(host.State);
        var content = JsonSerializer.SerializeToUtf8Bytes(rollback, ProtocolJson.Default.RollbackSeen);
        DurableFile.Write(Path.Combine(directory, $"{rollback.Job}.json"), content);
        var kept = Newest();
        foreach (var path in Directory.GetFiles(directory))
        {
            if (!kept.Contains(path))
            {
                File.Delete(path);
            }
        }
    }

    /// <summary>All that are remembered, the oldest first. A damaged file hides none of the others.</summary>
    public List<RollbackSeen> All()
    {
        var all = new List<RollbackSeen>();
        foreach (var path in Newest())
        {
            if (Read(path) is { } rollback && rollback.IsSound())
            {
                all.Add(rollback);
            }
        }

        all.Reverse();
        return all;
    }

    private static bool LeavesHold(JobReport update) => update.Evidence?.BlamesUpdate() is true;

    private static RollbackSeen? Read(string path)
    {
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllBytes(path), ProtocolJson.Default.RollbackSeen);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    // Empty unless some projects were rolled back while others keep their updates. This agent has written such a document.
    private static Dictionary<string, string> VersionsOfUndoneProjects(string output)
    {
        var versions = new Dictionary<string, string>();
        try
        {
            using var document = JsonDocument.Parse(output);
            var root = document.RootElement;
            if (LenientJson.Property(root, "error") is not { } error || LenientJson.Text(error, "code") is not JobCode.ProjectRolledBack)
            {
                return versions;
            }

            foreach (var traits in LenientJson.Items(LenientJson.Property(root, "package_traits")))
            {
                var (name, version) = (LenientJson.Text(traits, "name"), LenientJson.Text(traits, "version"));
                var isBlamed = LenientJson.Property(traits, "half_installed") is { ValueKind: JsonValueKind.True };
                if (isBlamed && UndonePackages.CanName(name, version))
                {
                    versions.TryAdd(name!, version!);
                }
            }
        }
        catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException)
        {
            // It is a script's document, which may be anything.
        }

        return versions;
    }

    // The script does not say the version of a package that failed to install.
    private static Dictionary<string, string> VersionsIn(string output)
    {
        var versions = new Dictionary<string, string>();
        try
        {
            using var document = JsonDocument.Parse(output);
            foreach (var package in LenientJson.Items(LenientJson.Property(document.RootElement, "packages")))
            {
                Add(LenientJson.Text(package, "name"), LenientJson.Text(package, "to"));
            }

            foreach (var name in LenientJson.Texts(LenientJson.Property(document.RootElement, "failed")))
            {
                Add(name, string.Empty);
            }
        }
        catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException)
        {
            // It comes out of a guest. What was read until here stands.
        }

        return versions;

        void Add(string? name, string? version)
        {
            if (UndonePackages.CanName(name, version))
            {
                versions.TryAdd(name!, version!);
            }
        }
    }

    // The files within the limits, the newest first: ids sort by time.
    private List<string> Newest()
    {
        var newest = new List<string>();
        if (!Directory.Exists(directory))
        {
            return newest;
        }

        var paths = Directory.GetFiles(directory, "*.json");
        Array.Sort(paths, StringComparer.Ordinal);
        Array.Reverse(paths);
        long bytes = 0;
        foreach (var path in paths)
        {
            bytes += new FileInfo(path).Length;
            if (newest.Count == RollbackReport.MaxRollbacks || bytes > MaxBytes)
            {
                break;
            }

            newest.Add(path);
        }

        return newest;
    }
}
