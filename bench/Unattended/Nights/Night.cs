using System.Diagnostics;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>Plays one night in a lab of its own.</summary>
/// <param name="plan">What happens in it.</param>
/// <param name="folder">Its directory.</param>
/// <param name="options">The tool that installs the updates, and where logs are kept.</param>
/// <param name="cancellationToken">Ends the night early, and still removes its lab.</param>
internal sealed class Night(NightPlan plan, string folder, Options options, CancellationToken cancellationToken)
{
    // The real morning is hours away, so the tool gets this much longer before anything counts as missed.
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(45);

    private readonly string logs = options.Keep is null ? $"{folder}/logs" : $"{options.Keep}/night-{plan.Seed}";
    private readonly List<string> diary = [];
    private DateTimeOffset began;

    public async Task<NightResult> Play(Template template, ArchiveKey archiveKey, Build? build)
    {
        var clock = Stopwatch.StartNew();
        Directory.CreateDirectory(folder);
        if (Directory.Exists(logs))
        {
            Directory.Delete(logs, recursive: true);
        }

        Directory.CreateDirectory(logs);
        await using var site = new Site(folder, logs, Guest.All);
        var estate = new Estate(site);
        await using IUpdater updater = build is null
            ? new Rival(options, plan.Seed, estate.Lab, template, logs, cancellationToken)
            : new Product(site, build, options.RebootsGuests, logs, cancellationToken);
        List<Tally> tallies = [];
        try
        {
            await estate.Start(plan, template, archiveKey, build);
            var jobs = new OwnersJobs(options.HasOwnersJobs ? plan.OwnersJobs : [], estate.Lab, cancellationToken);
            await jobs.Prepare();
            await updater.Install();
            await using var clients = new Clients(site, logs, Scripts.GetPath("clients.py"), estate.CertificateFile);
            await WaitUntilAllServicesWork(clients);
            if (!plan.HasOnlyHostUpdate)
            {
                await PlaySchedules(updater, estate, jobs);
            }

            var judgement = await Judge(updater, estate, clients);
            if (judgement.Missed > 0 || (judgement.IsFaultFree && judgement.HasLeftServiceDown))
            {
                await Task.Delay(Grace, cancellationToken);
                await updater.WaitUntilIdle();
                judgement = await Judge(updater, estate, clients);
            }

            var next = updater is Product product && judgement.RepairSeconds is not null ? await UpdateAgain(product, estate) : null;
            var jobResults = await jobs.Verify();
            diary.AddRange(jobs.ListErrors());
            var stores = (await clients.ReadBack("guests", cancellationToken)).ConvertAll(judgement.CountLossByRollback);
            if (!plan.HasOnlyHostUpdate)
            {
                tallies.Add(new("guests", judgement.Impact, judgement.Missed, await updater.CollectNotifications(), stores));
            }

            HostResult? host = null;
            if (plan.Host is not null)
            {
                host = await new HostStage(plan, estate, updater, clients, cancellationToken).Play();
                var earlier = stores;
                stores = await clients.ReadBack("hosts", cancellationToken);
                var added = stores.Zip(earlier, (after, before) => after.Subtract(before));
                tallies.Add(new("hosts", host.Impact, host.Missed, await updater.CollectNotifications(), [.. added]));
            }

            return new(plan, diary, judgement, stores, clock.Elapsed) { Next = next, Host = host, Tallies = tallies, Jobs = jobResults };
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            diary.Add($"MISSED night: it could not be finished: {exception.Message}");
            return new(plan, diary, null, [], clock.Elapsed) { Tallies = tallies };
        }
        finally
        {
            await SaveLogs(updater, site);
        }
    }

    private async Task WaitUntilAllServicesWork(Clients clients)
    {
        var started = DateTimeOffset.UtcNow;
        await Wait.Until("all services to work", () => Task.FromResult(Client.All.All(clients.ReadTimeline(started).HasJustSucceeded)),
            cancellationToken);
        began = DateTimeOffset.UtcNow;
    }

    private async Task PlaySchedules(IUpdater updater, Estate estate, OwnersJobs jobs)
    {
        foreach (var schedule in updater.GuestSchedules)
        {
            var run = RunSchedule(updater, schedule);
            var endedJobs = await jobs.RunBeside(run);
            await run;
            if (updater is Product product && endedJobs.Exists(job => job.Stops is not null))
            {
                // The backup may also have interrupted the guests that use its service.
                await Task.WhenAll(Guest.All.Except(plan.Fault?.Guests ?? []).Select(product.WaitForRecovery));
            }

            // A late fault must get the time to show, however soon the tool is done. A hang also takes two of a client's timeouts.
            if (plan.Fault is { Delay: > 0 } fault && (await estate.Inspect(fault.Guests[0])).Installed.Contains(fault.Package))
            {
                await Task.Delay(TimeSpan.FromSeconds(fault.Delay + 30), cancellationToken);
            }

            await updater.WaitUntilIdle();
        }
    }

    private async Task RunSchedule(IUpdater updater, string schedule)
    {
        var start = DateTimeOffset.UtcNow - began;
        var summary = await updater.RunSchedule(schedule);
        diary.Add($"{schedule}, from {start.TotalSeconds:F0} s to {(DateTimeOffset.UtcNow - began).TotalSeconds:F0} s: {summary}");
    }

    private async Task<Judgement> Judge(IUpdater updater, Estate estate, Clients clients)
    {
        // The slowest clients need this long to show that the last reboot is over.
        await Task.Delay(TimeSpan.FromSeconds(10), cancellationToken);
        var morning = await updater.ReadMorning();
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

    private async Task SaveLogs(IUpdater updater, Site site)
    {
        if (options.Keep is null)
        {
            return;
        }

        await File.WriteAllTextAsync($"{logs}/began.txt", $"{began.ToUnixTimeSeconds()} {began:u}\n");
        await site.SaveJournals();
        try
        {
            await updater.SaveState();
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException or TaskCanceledException)
        {
            diary.Add($"The server's tasks and alerts could not be saved: {exception.Message}");
        }
    }
}
