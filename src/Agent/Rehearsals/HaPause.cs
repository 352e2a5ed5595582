using System.Globalization;
using System.Text;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Rollbacks;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Rehearsals;

/// <summary>
/// Has HA ignore a container while a clone locks it. Only the state <c>started</c> is ever paused. A note in the agent's directory says
/// that the state <c>ignored</c> is ours: it is written first, removed last, and outlives the journal.
/// </summary>
internal sealed record HaPause(PveGuest Guest, JobId Job)
{
    private const string Prefix = "ha-paused-";

    // HA takes two or three of its rounds to take a container back, as after an earlier pause.
    private static readonly TimeSpan RestWait = TimeSpan.FromMinutes(1);

    /// <summary>The command with which a person ends it.</summary>
    public string Cure => $"ha-manager set {Resource} --state started";

    private PveNode Node => Guest.Node;

    private string Resource => $"ct:{Guest.Vmid}";

    // Its lines are the host's boot, and the Unix time at which the pause began.
    private string Note => Path.Combine(Node.Host.State, $"{Prefix}{Guest.Vmid}-{Job}");

    /// <summary>Lists the pauses of this agent that have not ended.</summary>
    public static List<HaPause> All(PveNode node)
    {
        var pauses = new List<HaPause>();
        if (!Directory.Exists(node.Host.State))
        {
            return pauses;
        }

        foreach (var note in Directory.EnumerateFiles(node.Host.State, $"{Prefix}*"))
        {
            if (Path.GetFileName(note)[Prefix.Length..].Split('-') is [var guest, var job]
                && Vmid.TryParse(guest, null, out var vmid) && JobId.TryParse(job, null, out var id))
            {
                pauses.Add(new(new(node, vmid), id));
            }
        }

        return pauses;
    }

    /// <summary>Notes the pause, and gives the command that begins it; null when HA does not manage the container.</summary>
    public async Task<string[]?> Prepare()
    {
        // Its manager would forget a migration or a stop that it has begun.
        await Node.Until(async () => IsAtRest(await Guest.Placement()), RestWait);
        var place = await Guest.Placement();
        if (place.HaAsked is null or "ignored")
        {
            return null;
        }

        if (place.HaAsked is not "started" || !IsAtRest(place))
        {
            var state = place.HaAsked is "started" ? place.HaState : place.HaAsked;
            throw new StepException($"HA has the container in the state {state}. Try again when that is started");
        }

        var now = Node.Clock.GetUtcNow().ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
        DurableFile.Write(Note, Encoding.UTF8.GetBytes($"{Node.Host.BootId()}\n{now}\n"));
        return ["ha-manager", "set", Resource, "--state", "ignored"];
    }

    /// <summary>Gives the container back to HA. A state that a person has set meanwhile stays. Does nothing without a pause.</summary>
    public async Task End()
    {
        if (!File.Exists(Note))
        {
            return;
        }

        try
        {
            await GiveBack();
        }
        catch (Exception e) when (e is StepException or UnreadableException)
        {
            throw new StepException($"HA still ignores container {Guest.Vmid} ({e.Message}). To end that yourself, run: {Cure}");
        }

        File.Delete(Note);
        DurableFile.SyncDirectory(Node.Host.State);
    }

    private static bool IsAtRest(GuestPlacement place) => place.HaAsked is not "started" || place.HaState is null or "started";

    private async Task GiveBack()
    {
        var place = await Guest.Placement();
        if (!place.Cluster.Quorate)
        {
            throw new StepException("its host has no quorum");
        }

        // Only a person takes an ignored container to another host. The state is theirs from then on.
        if (place.HaAsked is not "ignored" || place.Conf is null)
        {
            return;
        }

        // HA could not start it, and would give it up.
        if (place.Conf.Lock is "disk" or "rollback")
        {
            throw new StepException($"it has the lock {place.Conf.Lock}");
        }

        if (place.Conf.Tags.Contains(GuestRollback.Tag))
        {
            throw new StepException("its rollback has not finished");
        }

        var state = "started";
        if (await Guest.IsStopped())
        {
            state = await StateOfStopped();
        }

        // A start takes time, in which a person may have decided.
        if ((await Guest.Placement()).HaAsked is "ignored")
        {
            await Node.Run("ha-manager", "set", Resource, "--state", state);
        }
    }

    private async Task<string> StateOfStopped()
    {
        var lines = await File.ReadAllLinesAsync(Note, Node.Stopping);
        if (lines is not [var boot, var time] || !long.TryParse(time, CultureInfo.InvariantCulture, out var seconds))
        {
            return "started";
        }

        if (boot != (Node.Host.BootId() ?? string.Empty))
        {
            await TryStart();
            return "started";
        }

        // Without the pause, a person's shutdown would have set the state stopped. That of the whole host would not, and that
        // takes its guests one by one, so it may have begun earlier.
        var since = DateTimeOffset.FromUnixTimeSeconds(seconds);
        var isStoppedByPerson = Guest.StoppedBy(since) is not null && !RunningTasks.HasStoppedAll(Node.Host, since.AddMinutes(-15));
        return isStoppedByPerson ? "stopped" : "started";
    }

    // HA's own start could meet the lock of the snapshot's removal, and HA would then move the container away.
    private async Task TryStart()
    {
        try
        {
            await Guest.Start();
        }
        catch (StepException)
        {
            // HA tries again, and reports it.
        }
    }
}
