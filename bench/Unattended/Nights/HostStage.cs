namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>Plays the schedule that updates and reboots the node, with the server's own guest on it, and judges the outcome.</summary>
internal sealed class HostStage(HostUpdate update, Estate estate, Product product, Clients clients, CancellationToken cancellationToken)
{
    private bool hasRebooted;

    public async Task<HostResult> Play()
    {
        var began = DateTimeOffset.UtcNow;
        await Task.Delay(TimeSpan.FromSeconds(15), cancellationToken);
        var working = Client.All.Where(client => !clients.ReadTimeline(began).IsDown(client)).ToList();
        await estate.Lab.Run("reboot-as", Lab.Node, "never");
        await product.StartHostSchedule();
        string? outcome = null;
        await Wait.Until("the update of the node", async () =>
        {
            await PowerOnAfterShutdown();
            return (outcome = await product.FindOutcomeOfHostSchedule()) is not null;
        }, cancellationToken);
        await product.WaitUntilIdle();

        var result = new HostResult(update, outcome!, hasRebooted);
        await Judge(result, working, began);
        return result;
    }

    private async Task PowerOnAfterShutdown()
    {
        if (!hasRebooted && (await estate.Lab.Run("referee")).Contains(" off (reboot)", StringComparison.Ordinal))
        {
            hasRebooted = true;
            await product.StopAgent();
            await update.Boot(estate.Lab);

            // As on a real node, the agent starts while Proxmox VE is still starting the guests.
            var booting = estate.Lab.Run("host", Lab.Node, "on");
            await Task.Delay(TimeSpan.FromSeconds(3), cancellationToken);
            product.StartAgent();
            await booting;
        }
    }

    private async Task Judge(HostResult result, List<Client> working, DateTimeOffset began)
    {
        await Task.Delay(TimeSpan.FromSeconds(10), cancellationToken);
        var morning = await product.ReadMorning();
        var running = await estate.Lab.ListRunning();
        result.Stopped.AddRange(Guest.All.Except(running));

        var down = working.FindAll(clients.ReadTimeline(began).IsDown);
        foreach (var guest in down.Where(client => !down.Any(client.DependsOn)).Select(client => client.Guest).Distinct())
        {
            result.Damage[guest.Name] = morning.ShowsAsFine(guest) ? null : morning.FindReport(guest);
        }

        if (update.HasBrokenNode(hasRebooted))
        {
            result.Damage[Lab.Node] = morning.FindReportOfNode();
        }
    }
}

/// <summary>How the update of the node went.</summary>
/// <param name="Update">What was drawn.</param>
/// <param name="Outcome">What its rolling update says.</param>
/// <param name="HasRebooted">True if the node has rebooted.</param>
internal sealed record HostResult(HostUpdate Update, string Outcome, bool HasRebooted)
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
