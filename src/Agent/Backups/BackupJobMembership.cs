using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Backups;

/// <summary>
/// Gives a restored guest the old one's place in the owner's backup jobs, or keeps an alert open until somebody has. A job for all guests
/// keeps the old one, because an exclusion would outlive it and silently apply to the next guest with that ID.
/// </summary>
internal sealed class BackupJobMembership(PveNode node)
{
    // An alert's text is cut, and half a list of IDs would drop guests from the job.
    private const int LongestCommand = 140;

    private readonly BackupJobs jobs = new(node.Host, node.Name, node.Reads, node.Clock);

    /// <summary>Updates the jobs if asked to, and lists what the owner still has to do. May be repeated.</summary>
    public async Task<List<string>> HandOver(PveGuest old, Vmid restored, bool updatesJobs)
    {
        var warnings = new List<string>();
        try
        {
            foreach (var job in await jobs.ListAll(node.Stopping))
            {
                if (updatesJobs && BuildCommand(job, old.Vmid, restored) is { } command
                    && (await node.Try(command, CommandLimits.Question)).Problem is { } problem)
                {
                    warnings.Add(PlainText.Of($"backup job {job.Id} could not be changed: {problem}"));
                }
            }

            await PassOnAlerts(old.Vmid, restored);
            warnings.AddRange(await RaiseAlerts(old.Vmid, restored));
            var current = await jobs.Enabled(node.Stopping);
            var excluding = current.Where(job => job.Excludes(old.Vmid) && job.Includes(restored));
            Warn($"exclude guest {restored} from the backup jobs that exclude the old guest", excluding.Select(job => job.Id));
            var replications = ConfigSection.Parse(await node.Text("/etc/pve/replication.cfg"))
                .Where(job => job.Id.StartsWith($"{old.Vmid}-", StringComparison.Ordinal)).Select(job => job.Id);
            Warn($"recreate these replication jobs for guest {restored}", replications);
            if ((await old.Read()).Type is GuestType.Lxc)
            {
                var paths = current.Where(job => job.Includes(old.Vmid) || job.Includes(restored))
                    .SelectMany(job => job.Values("exclude-path")).Append(new VzdumpSettings(node.Host).Option(null, "exclude-path"));
                Warn("copy from the old guest what backups leave out", paths.OfType<string>().Distinct());
            }
        }
        catch (Exception failure) when (failure is StepException or UnreadableException)
        {
            warnings.Add(PlainText.Of($"check that guest {restored} is in your backup jobs ({failure.Message})"));
        }

        return warnings;

        void Warn(string advice, IEnumerable<string> names)
        {
            if (string.Join(", ", names) is [_, ..] list)
            {
                warnings.Add(PlainText.Of($"{advice}: {list}"));
            }
        }
    }

    /// <summary>Raises an alert for each job that selects the old guest but not the restored one, and returns their texts.</summary>
    public async Task<List<string>> RaiseAlerts(Vmid old, Vmid restored)
    {
        var texts = new List<string>();
        foreach (var job in await jobs.ListAll(node.Stopping))
        {
            if (job.IsEnabled && job.Includes(old) && !job.Includes(restored) && !job.Excludes(restored))
            {
                texts.Add(RaiseAlert(job, restored, BuildCommand(job, old, restored)));
            }
        }

        return texts;
    }

    public void EndAlerts(Vmid restored)
    {
        foreach (var stored in node.Notes.All())
        {
            node.Notes.Remove(restored, ProtectionNote.MissingFromJob, stored.Note.About);
        }
    }

    /// <summary>True when an alert can end. Deleting the old guest doesn't end it, even if that deletes the job too.</summary>
    public async Task<bool> IsResolved(ProtectionNote alert)
    {
        var placement = await new PveGuest(node, alert.Vmid).Placement();
        if (placement.On is null)
        {
            return true;
        }

        var enabled = Array.FindAll(await jobs.ListAll(node.Stopping), job => job.IsEnabled);
        var guest = SpareTags.Kept(placement.Conf?.Tags) ?? alert.Vmid; // it may have been restored once more
        if (Array.Find(enabled, job => job.Id == alert.About) is { } named)
        {
            return named.Includes(guest) || named.Excludes(guest);
        }

        return enabled.Any(job => job.Includes(guest));
    }

    // Null when the job doesn't name the old guest by its ID.
    private static string[]? BuildCommand(BackupJob job, Vmid old, Vmid restored)
    {
        string[] command = ["pvesh", "set", $"/cluster/backup/{job["id"]}"];
        if (job["pool"] is null && job["vmid"] is { } selected && job.Includes(old))
        {
            var ids = ConfigSection.Words(selected).Select(id => id == $"{old}" ? $"{restored}" : id).Distinct();
            return [.. command, "--vmid", string.Join(',', ids)];
        }

        if (job["pool"] is null && job.Excludes(old) && job.Includes(restored))
        {
            return [.. command, "--exclude", $"{job["exclude"]},{restored}"];
        }

        return null;
    }

    // After a second restore, the command in the first one's alert would select a stopped guest.
    private async Task PassOnAlerts(Vmid old, Vmid restored)
    {
        foreach (var job in await jobs.ListAll(node.Stopping))
        {
            if (node.Notes.Has(old, ProtectionNote.MissingFromJob, job.Id) && !job.Includes(restored))
            {
                RaiseAlert(job, restored, command: null);
            }

            node.Notes.Remove(old, ProtectionNote.MissingFromJob, job.Id);
        }
    }

    private string RaiseAlert(BackupJob job, Vmid restored, string[]? command)
    {
        var line = string.Join(' ', command ?? []);
        var fix = line.Length is > 0 and <= LongestCommand ? $"Run `{line}` to fix that" : "Select it there instead of the old guest";
        var text = $"the restored guest {restored} is missing from backup job {job.Id}. {fix}";
        var note = new ProtectionNote(restored, ProtectionNote.MissingFromJob, job.Id, text);
        if (node.Notes.All().All(stored => stored.Note != note))
        {
            node.Notes.Write(note);
        }

        return text;
    }
}
