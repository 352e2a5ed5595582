using System.Text.Json;

namespace NannyOrleans.Bench.Applications;

/// <summary>Plays cases with one build, as two runs of the weekly schedule in one lab.</summary>
internal sealed class Round(string folder, string logs, bool measuresDowntime)
{
    public static readonly string ScriptFolder = $"{AppContext.BaseDirectory}/Scripts";

    // Three times the default, because most of a case is spent waiting for health checks.
    private const int GuestsAtOnce = 12;

    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);

    private readonly Dictionary<Case, SmallDisk> disks = [];

    // The cases whose missing alert has already been waited for.
    private readonly HashSet<Case> graced = [];

    public async Task<List<CaseResult>> Play(IReadOnlyList<Case> cases, Programs programs)
    {
        var build = new Build($"{folder}/build");
        await build.CopyFrom(programs);
        var planned = cases.Select(CaseGuest.Plan).ToList();
        List<Guest> siteGuests = [Guest.Server, .. planned];
        await using var site = new Site(folder, logs, siteGuests);
        var guests = cases.Zip(planned, (upgrade, guest) => new CaseGuest(upgrade, guest, site)).ToList();
        await CreateGuests(site, guests, build);
        var roster = new Roster(site, siteGuests, guests, logs);
        await Publish(site, roster);

        var registry = Scripts.Launch(
            $"{logs}/registry.log", "nsenter", $"--net={site.Network}", "python3", $"{ScriptFolder}/registry.py", site.Mirror);
        try
        {
            await Task.WhenAll(roster.ForEach(guest => guest.Start(), GuestsAtOnce), StartServer(site));
            return roster.Guests.Count is 0 ? [] : await Update(site, roster, build);
        }
        finally
        {
            await site.SaveJournals();
            await Scripts.Stop(registry);
            foreach (var disk in disks.Values)
            {
                await disk.DisposeAsync();
            }
        }
    }

    private async Task Publish(Site site, Roster roster)
    {
        await using var key = new ArchiveKey($"{folder}/gpg");
        await key.Create();
        await PublishDebian(site, key);
        File.Copy(key.PublicKeyFile, $"{site.Mirror}/mirror.gpg");
        var vendor = new Vendor(site.Mirror, key, $"{folder}/downloads");
        await roster.ForEach(guest => guest.Publish(vendor));
    }

    // Debian offers no update, but lists one installed package, because a check fails if all indexes are empty.
    private static async Task PublishDebian(Site site, ArchiveKey key)
    {
        var archive = Directory.CreateDirectory($"{site.Mirror}/debian").FullName;
        var package = site.Lab.ListPackageFiles(Guest.Server).First(file => file.Contains("/base-files_", StringComparison.Ordinal));
        File.Copy(package, $"{archive}/base-files.deb");
        var entry = await Archive.DescribePackage(archive, "base-files.deb");
        await key.WriteSuite(archive, "trixie", "Debian", [entry]);
        await key.WriteSuite(archive, "trixie-security", "Debian-Security", [entry]);
    }

    private async Task CreateGuests(Site site, List<CaseGuest> guests, Build build)
    {
        var layer = $"{folder}/scripts";
        await Command.Run("cp", "-rT", ScriptFolder, Directory.CreateDirectory(layer + CaseGuest.ScriptFolder).FullName);
        await Command.Run("chmod", "-R", "a+rX", layer);
        await site.Create(Lab.BuildPlan(site.Guests, tools: ""));
        await site.Lab.AddLayer(Guest.Server, $"{build.ServerLayer}:{layer}");
        foreach (var guest in guests)
        {
            await site.Lab.AddLayer(guest.Guest, layer);
            await site.Lab.Configure(guest.Guest, "memory", "2048");
            if (guest.Case.FreeMebibytes is not null)
            {
                disks[guest.Case] = new(site.Lab.GetFolder(guest.Guest));
                await disks[guest.Case].Mount();
            }
        }
    }

    private async Task StartServer(Site site)
    {
        await site.Boot(Guest.Server);
        await Command.Run(site.Lab.BuildCommand(Guest.Server, Scripts.BuildCommand("set-up.sh", Guest.Server.Name)));

        // Waiting for the processor would count as downtime.
        var atOnce = measuresDowntime ? Environment.ProcessorCount : GuestsAtOnce;
        await site.RunShell(Guest.Server, $"systemctl set-environment NANNY_Silo__GuestJobsAtOnce={atOnce}");
        await site.RunShell(Guest.Server, $"sh {CaseGuest.ScriptFolder}/guest.sh prepare_system && systemctl start nanny-api");
    }

    private async Task<List<CaseResult>> Update(Site site, Roster roster, Build build)
    {
        await using var product = new Product(site, build, rebootsGuests: false, logs, CancellationToken.None)
        {
            AgentSettings = "update_commands: true\n",
        };
        await product.Install();
        await product.RunCtl("nannyctl schedule set guests --source all");
        await roster.ForEach(guest => guest.Configure(product));

        var settings = JsonSerializer.Serialize(roster.Guests.Select(guest => guest.ClientSettings));
        await using var clients = new Clients(site, logs, $"{ScriptFolder}/clients.py", settings);
        await VerifyClients(clients, roster);
        await roster.ForEach(guest => guest.RememberSchema(), GuestsAtOnce);
        foreach (var (upgrade, disk) in disks)
        {
            disk.LeaveFree(upgrade.FreeMebibytes!.Value);
        }

        await product.WaitUntilIdle();
        var first = await PlayNight("first", product, clients, roster);
        var next = measuresDowntime ? null : await PlayNight("next", product, clients, roster);
        List<CaseResult> results = [];
        foreach (var guest in roster.Guests)
        {
            var needsRecovery = guest.Case.ErasesData && !first[guest].State.WasRolledBack;
            var recovery = needsRecovery ? await Recovery.RollBack(guest, site, product, logs) : null;
            results.Add(first[guest] with { NextNight = next?[guest], Recovery = recovery });
        }

        await product.SaveState();
        return results;
    }

    private async Task<Dictionary<CaseGuest, CaseResult>> PlayNight(string name, Product product, Clients clients, Roster roster)
    {
        var began = DateTimeOffset.UtcNow;
        var summary = await product.RunSchedule("guests");
        Console.WriteLine($"The {name} night's run took {(DateTimeOffset.UtcNow - began).TotalSeconds:F0} s: {summary}");
        await product.WaitUntilIdle();

        var results = await Judge(product, clients, roster, began);
        var unreported = results.Values.Where(result => result.IsDownUnreported).Select(result => result.Case).ToList();
        if (!graced.IsSupersetOf(unreported))
        {
            graced.UnionWith(unreported);
            await Task.Delay(Night.Grace);
            await product.WaitUntilIdle();
            results = await Judge(product, clients, roster, began);
        }

        await File.WriteAllLinesAsync($"{logs}/{name}-night.txt", results.Values.SelectMany(result => result.Describe()));
        return results;
    }

    // Otherwise a mistake in a case would be counted against the product.
    private static async Task VerifyClients(Clients clients, Roster roster)
    {
        var started = DateTimeOffset.UtcNow;
        var failing = roster.Guests.SelectMany(guest => guest.Clients).ToList();
        await Wait.Until("all clients to work", () =>
        {
            failing.RemoveAll(clients.ReadTimeline(started).HasJustSucceeded);
            return Task.FromResult(failing.Count is 0 || DateTimeOffset.UtcNow - started > StartTimeout);
        }, CancellationToken.None);

        var stores = await clients.ReadBack("before", CancellationToken.None);
        foreach (var guest in roster.Guests.ToList())
        {
            if (guest.Clients.FirstOrDefault(failing.Contains) is { } client)
            {
                await roster.Drop(guest, $"{client.Name} fails before the update: {clients.ReadTimeline(started).FindLastProblem(client)}");
            }
            else if (stores.Any(store => guest.Owns(store) && store.Lost is not 0))
            {
                await roster.Drop(guest, "its writes can't be read back before the update");
            }
        }
    }

    private static async Task<Dictionary<CaseGuest, CaseResult>> Judge(
        Product product, Clients clients, Roster roster, DateTimeOffset began)
    {
        var morning = await product.ReadMorning();
        var stores = await clients.ReadBack($"at-{DateTime.UtcNow:HHmmss}", CancellationToken.None);
        var timeline = clients.ReadTimeline(began);
        Dictionary<CaseGuest, CaseResult> results = [];
        await roster.ForEach(async guest => results.Add(guest, new(guest.Case, await guest.Inspect(product))
        {
            Outages = [.. timeline.ListOutages(guest.Clients[0])],
            KeptAliveOutageSeconds = guest.Clients.Where(client => client.Name.EndsWith("/kept-alive", StringComparison.Ordinal))
                .Max(client => (double?)timeline.ListOutages(client).Select(outage => outage.Seconds).DefaultIfEmpty().Max()),
            Symptom = guest.Clients.Where(timeline.IsDown).Select(timeline.FindLastProblem).FirstOrDefault(),
            Alert = morning.ShowsAsFine(guest.Guest) ? null : morning.FindReport(guest.Guest),
            Stores = stores.FindAll(guest.Owns),
        }));
        return results;
    }
}
