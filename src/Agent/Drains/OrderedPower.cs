using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Drains;

/// <summary>
/// Shuts down and starts guests outside HA with Proxmox VE's own bulk actions, which obey each guest's <c>startup</c> order and delays.
/// Those commands succeed even if a guest fails, so only the guests' state counts. Both may be repeated.
/// </summary>
internal sealed class OrderedPower(PveNode node)
{
    // The owner's delays add up, and a large VM takes minutes to start.
    private static readonly TimeSpan StartLimit = TimeSpan.FromHours(2);
    private static readonly TimeSpan BootLimit = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan CommandMargin = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Shuts guests down, never by force, and returns why one is still running; null when all have stopped. Each order gets a command of
    /// its own, because Proxmox VE would go on to stop the NAS under a guest that has failed to shut down.
    /// </summary>
    public async Task<string?> ShutDown(IReadOnlyList<Vmid> vmids, DateTimeOffset deadline, CancellationToken cancelled)
    {
        var guests = new List<(PveGuest Guest, int Order)>();
        foreach (var vmid in vmids)
        {
            var guest = new PveGuest(node, vmid);
            if ((await guest.Placement()).Conf is { } conf)
            {
                guests.Add((guest, conf.StartupOrder ?? int.MaxValue));
            }
        }

        while (guests is not [] && !cancelled.IsCancellationRequested)
        {
            var last = guests.Max(one => one.Order);
            var wave = guests.FindAll(one => one.Order == last).ConvertAll(one => one.Guest);
            if (await ShutDownTogether(wave, deadline, cancelled) is { } problem)
            {
                return problem;
            }

            guests.RemoveAll(one => one.Order == last);
        }

        return null;
    }

    /// <summary>Starts guests, whether or not they start at boot. Returns what Proxmox VE has said.</summary>
    public async Task<string> Start(IReadOnlyList<Vmid> vmids)
    {
        var end = await node.Try(["pvenode", "startall", "--force", "1", "--vms", string.Join(',', vmids)], StartLimit);
        return Describe(end);
    }

    /// <summary>Waits until Proxmox VE has started the guests that start at boot, so that their order is not disturbed.</summary>
    public Task WaitForBoot() => node.Until(async () => !await IsStartingGuests(), BootLimit);

    private static string Describe(ProgramEnd end) =>
        end.ExitCode is null ? end.Problem! : CommandWords.Of(end.Output, end.Error);

    private static async Task<List<PveGuest>> ListRunning(List<PveGuest> guests)
    {
        var running = new List<PveGuest>();
        foreach (var guest in guests)
        {
            if (!await guest.IsStopped())
            {
                running.Add(guest);
            }
        }

        return running;
    }

    private async Task<string?> ShutDownTogether(List<PveGuest> wave, DateTimeOffset deadline, CancellationToken cancelled)
    {
        var running = await ListRunning(wave);
        if (running is [])
        {
            return null;
        }

        var said = "the time for the shutdown was over";
        if (deadline - node.Clock.GetUtcNow() is { TotalSeconds: >= 1 } left)
        {
            // Each guest gets Proxmox VE's 180 seconds, or its own "down" delay, because the others are down while it takes longer.
            var vms = string.Join(',', running.Select(guest => guest.Vmid));
            string[] command = ["pvenode", "stopall", "--force-stop", "0", "--vms", vms];
            var end = await node.Try(command, left + CommandMargin);
            said = Describe(end);
            if (end.Problem is null)
            {
                // A guest may need longer than its "down" delay, but others are down meanwhile.
                left = deadline - node.Clock.GetUtcNow();
                await node.Until(
                    async () => cancelled.IsCancellationRequested || await ListRunning(running) is [], left < Grace ? left : Grace);
            }
        }

        running = await ListRunning(running);
        return running is [] ? null : $"guest {string.Join(", ", running.Select(guest => guest.Vmid))} did not shut down: {said}";
    }

    private async Task<bool> IsStartingGuests()
    {
        var jobs = await new Programs(node.Host).Run("systemctl", ["list-jobs"], CommandMargin, 64 << 10, node.Stopping);
        return jobs.Output.Contains("pve-guests.service", StringComparison.Ordinal)
            || RunningTasks.On(node.Host).Any(task => task.Type is "startall" or "stopall");
    }
}
