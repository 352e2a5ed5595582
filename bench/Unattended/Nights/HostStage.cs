namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>Plays the schedule that updates and reboots the node, with the server's own guest on it, and judges the outcome.</summary>
internal sealed class HostStage(NightPlan plan, Estate estate, IUpdater updater, Clients clients, CancellationToken cancellationToken)
{
    private readonly HostUpdate update = plan.Host!;
    private bool hasRebooted;

    public async Task<HostResult> Play()
    {
        await Task.Delay(TimeSpan.FromSeconds(15), cancellationToken);
        var working = Client.All.Except(Client.All.Where(clients.ReadTimeline(DateTimeOffset.UnixEpoch).IsDown)).ToList();
        var began = DateTimeOffset.UtcNow;
        await estate.Lab.Run("reboot-as", Lab.Node, "never");
        await updater.StartHostSchedule();
        string? outcome = null;
        await Wait.Until("the update of the node", async () =>
        {
            await PowerOnAfterShutdown();
            return (outcome = await updater.FindOutcomeOfHostSchedule()) is not null;
        }, cancellationToken);
        await updater.WaitUntilIdle();
        var result = await Judge(outcome!, working, began);
        if (result.Missed is 0)
        {
            return result;
        }

        await Task.Delay(Night.Grace, cancellationToken);
        return await Judge(outcome!, working, began);
    }

    private async Task PowerOnAfterShutdown()
    {
        if (!hasRebooted && (await estate.Lab.Run("referee")).Contains(" off (reboot)", StringComparison.Ordinal))
        {
            hasRebooted = true;
            await updater.OnNodeOff();
            await update.Boot(estate.Lab);

            // As on a real node, the agent starts while Proxmox VE is still starting the guests.
            var booting = estate.Lab.Run("host", Lab.Node, "on");
            await Task.Delay(TimeSpan.FromSeconds(3), cancellationToken);
            updater.OnNodeBoot();
            await booting;
        }
    }

    private async Task<HostResult> Judge(string outcome, List<Client> working, DateTimeOffset began)
    {
        await Task.Delay(TimeSpan.FromSeconds(10), cancellationToken);
        var morning = await updater.ReadMorning();
        var timeline = clients.ReadTimeline(began);
        var result = new HostResult(update, outcome, hasRebooted, await Measure(timeline, working));
        var running = await estate.Lab.ListRunning();
        result.Stopped.AddRange(Guest.All.Except(running));

        foreach (var guest in timeline.ListBroken(working).Select(client => client.Guest).Distinct())
        {
            result.Damage[guest.Name] = morning.ShowsAsFine(guest) ? null : morning.FindReport(guest);
        }

        if (update.HasBrokenNode(hasRebooted))
        {
            result.Damage[Lab.Node] = morning.FindReportOfNode();
        }

        return result;
    }

    private async Task<Impact> Measure(Timeline timeline, List<Client> working)
    {
        var broken = timeline.ListBroken(working);
        var isNodeBroken = update.HasBrokenNode(hasRebooted);
        var hasFault = update.Fault is not HostFault.None;
        var pending = await Command.Run(estate.Lab.BuildNodeCommand("apt-get", "--simulate", "dist-upgrade"));
        return new()
        {
            HasFault = hasFault,
            IsBroken = isNodeBroken || broken.Count > 0,
            IsBrokenBeyondHabits = isNodeBroken || broken.Any(client => !plan.IsCausedByHabit(client, timeline)),
            Incidents = hasFault || broken.Count > 0 ? 1 : 0,
            Outages = [.. working.SelectMany(timeline.ListOutages)],
            UpdatesLeft = pending.Split('\n').Count(line => line.StartsWith("Inst ", StringComparison.Ordinal)),
            OutdatedMachines = hasRebooted ? 0 : 1,
        };
    }
}

/// <summary>How the update of the node went.</summary>
/// <param name="Update">What was drawn.</param>
/// <param name="Outcome">What its rolling update says.</param>
/// <param name="HasRebooted">True if the node has rebooted.</param>
/// <param name="Impact">Its effects on the node, and on the services that worked before it.</param>
internal sealed record HostResult(HostUpdate Update, string Outcome, bool HasRebooted, Impact Impact)
{
    /// <summary>The guests that are not running in the morning.</summary>
    public List<Guest> Stopped { get; } = [];

    /// <summary>The machines that it has broken, each with its alert; null if that is missing or the machine is shown as fine.</summary>
    public Dictionary<string, string?> Damage { get; } = [];

    public int Missed => Damage.Values.Count(report => report is null);

    public bool IsGoodButUnfinished =>
        Update.Fault is HostFault.None && !(HasRebooted && Outcome.StartsWith("completed", StringComparison.Ordinal));

    public IEnumerable<string> Describe()
    {
        yield return $"{(IsGoodButUnfinished ? "MISSED " : "")}host: {Update}, {(HasRebooted ? "rebooted" : "not rebooted")}, {Outcome}";
        foreach (var guest in Stopped)
        {
            yield return $"MISSED start: {guest} was left off";
        }

        foreach (var (machine, report) in Damage)
        {
            yield return report is null
                ? $"MISSED outage: {machine} has been broken since the host update"
                : $"reported: {machine} is broken. The alert says: {report.ReplaceLineEndings(" ")}";
        }
    }
}
