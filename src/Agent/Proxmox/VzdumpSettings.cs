using NannyOrleans.Agent.Linux;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>The options of backup jobs, with this host's defaults from <c>/etc/vzdump.conf</c>.</summary>
internal sealed class VzdumpSettings(Host host)
{
    private string[] Defaults => field ??= (HaFiles.Text(host, "/etc/vzdump.conf") ?? string.Empty).Split('\n');

    /// <summary>An option of a job, else its default; null when neither is set.</summary>
    public string? Option(BackupJob? job, string name)
    {
        if (job?[name] is { } own)
        {
            return own;
        }

        var line = Defaults.LastOrDefault(candidate => candidate.StartsWith($"{name}:", StringComparison.Ordinal));
        return line?[(name.Length + 1)..].Trim() is [_, ..] value ? value : null;
    }

    /// <summary>The storage that a job writes to; null for one that writes to a plain directory.</summary>
    public string? StorageOf(BackupJob job)
    {
        if (job["dumpdir"] is not null)
        {
            return null;
        }

        return Option(job, "storage") ?? (Option(job, "dumpdir") is null ? "local" : null);
    }
}
