using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>Recognises a guest's lock that no task is going to remove, as after an interrupted backup.</summary>
internal sealed class StaleLock(Host host, Vmid vmid, TimeProvider clock)
{
    // A task takes its lock a moment before it is listed, and a script may lock a guest between two commands.
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(1);

    private long? withoutTaskSince;

    /// <summary>True once waiting is pointless. Only these locks always have their task on the guest's own node.</summary>
    public bool IsCertain(GuestConfFile? file)
    {
        var held = file is null ? null : GuestConf.Parse(file.Type, file.Text).Lock;
        if (held is not ("backup" or "snapshot" or "snapshot-delete" or "rollback") || MayHaveTask())
        {
            withoutTaskSince = null;
            return false;
        }

        withoutTaskSince ??= clock.GetTimestamp();
        return clock.GetElapsedTime(withoutTaskSince.Value) >= Grace;
    }

    /// <summary>Adds the remedy to the refusal for a lock, if no task is running.</summary>
    public Cause Explain(Cause refusal, GuestType? type)
    {
        if (refusal.Code is not JobCode.Locked || MayHaveTask())
        {
            return refusal;
        }

        var tool = type is GuestType.Qemu ? "qm" : "pct";
        return new(JobCode.Locked, $"{refusal.Text}, but no task is running on it. If the lock is left over, run: {tool} unlock {vmid}");
    }

    private bool MayHaveTask()
    {
        var active = HaFiles.Text(host, "/var/log/pve/tasks/active") ?? string.Empty;
        var (tasks, unclear) = RunningTasks.Read(active, process => process.IsAlive());

        // A task for many guests names none of them.
        return unclear is not null
            || tasks.Any(task => task.Id == $"{vmid}" || (task.WorksOnGuests && !Vmid.TryParse(task.Id, null, out _)));
    }
}
