using System.Diagnostics;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>Plays one night in a lab of its own.</summary>
/// <param name="plan">What happens in it.</param>
/// <param name="folder">Its directory.</param>
/// <param name="keptLogs">Where to keep its logs; null to discard them.</param>
/// <param name="cancellationToken">Ends the night early, and still removes its lab.</param>
internal sealed class Night(NightPlan plan, string folder, string? keptLogs, CancellationToken cancellationToken)
{
    // The real morning is hours away, so the product gets this much longer before anything counts as missed.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(45);

    private readonly string logs = keptLogs ?? $"{folder}/logs";
    private readonly List<string> diary = [];
    private DateTimeOffset began;

    public async Task<NightResult> Play(Template template, Archive archive, Build build)
    {
        var clock = Stopwatch.StartNew();
        Directory.CreateDirectory(folder);
        if (Directory.Exists(logs))
        {
            Directory.Delete(logs, recursive: true);
        }

        Directory.CreateDirectory(logs);
        await using var estate = new Estate(folder, logs);
        await using var product = new Product(estate, build, logs, cancellationToken);
        try
        {
            await estate.Start(plan, template, archive, build);
            await product.Install();
            await using var clients = new Clients(estate, logs);
            await WaitUntilAllServicesWork(clients);
            if (!plan.HasOnlyHostUpdate)
            {
                await PlaySchedules(product, estate);
            }

            var judgement = await Judge(product, estate, clients);
            if (judgement.Missed > 0 || (judgement.IsFaultFree && judgement.HasLeftServiceDown))
            {
                await Task.Delay(Grace, cancellationToken);
                await product.WaitUntilIdle();
                judgement = await Judge(product, estate, clients);
            }

            var next = judgement.RepairSeconds is null ? null : await UpdateAgain(product, estate);
            var host = plan.Host is null ? null : await new HostStage(plan.Host, estate, product, clients, cancellationToken).Play();
            return new(plan, diary, judgement, await clients.ReadBack(), clock.Elapsed) { Next = next, Host = host };
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            diary.Add($"MISSED night: it could not be finished: {exception.Message}");
            return new(plan, diary, null, [], clock.Elapsed);
        }
        finally
        {
            await SaveLogs(product, estate);
        }
    }

    private async Task WaitUntilAllServicesWork(Clients clients)
    {
        var started = DateTimeOffset.UtcNow;
        await Wait.Until("all services to work", () => Task.FromResult(Client.All.All(clients.ReadTimeline(started).HasJustSucceeded)),
            cancellationToken);
        began = DateTimeOffset.UtcNow;
    }

    private async Task PlaySchedules(Product product, Estate estate)
    {
        foreach (var schedule in new[] { "guests", "restarts" })
        {
            var start = DateTimeOffset.UtcNow - began;
            var summary = await product.RunSchedule(schedule);
            diary.Add($"{schedule}, from {start.TotalSeconds:F0} s to {(DateTimeOffset.UtcNow - began).TotalSeconds:F0} s: {summary}");

            // A late fault must get the time to show, however soon the product considers its work done.
            if (plan.Fault is { Delay: > 0 } fault && (await estate.Inspect(fault.Guests[0])).Installed.Contains(fault.Package))
            {
                await Task.Delay(TimeSpan.FromSeconds(fault.Delay + 10), cancellationToken);
            }

            await product.WaitUntilIdle();
        }
    }

    private async Task<Judgement> Judge(Product product, Estate estate, Clients clients)
    {
        // The slowest clients need this long to show that the last reboot is over.
        await Task.Delay(TimeSpan.FromSeconds(10), cancellationToken);
        var morning = await product.ReadMorning();
        Dictionary<Guest, GuestState> guests = [];
        foreach (var guest in Guest.All)
        {
            guests[guest] = await estate.Inspect(guest);
        }

        return new(plan, clients.ReadTimeline(began), guests, morning);
    }

    private async Task<NextUpdate> UpdateAgain(Product product, Estate estate)
    {
        var guest = plan.Fault!.Guests[0];
        var before = await estate.Inspect(guest);
        await product.Update(guest, plan.Fault.Service == Service.Shop ? "compose" : "packages");
        return NextUpdate.Judge(plan, before, await estate.Inspect(guest));
    }

    private async Task SaveLogs(Product product, Estate estate)
    {
        if (keptLogs is null)
        {
            return;
        }

        await File.WriteAllTextAsync($"{logs}/began.txt", $"{began.ToUnixTimeSeconds()} {began:u}\n");
        await estate.SaveJournals();
        try
        {
            await product.SaveState();
        }
        catch (HttpRequestException exception)
        {
            diary.Add($"The server's tasks and alerts could not be saved: {exception.Message}");
        }
    }
}
