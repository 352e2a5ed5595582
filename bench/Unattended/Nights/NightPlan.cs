using System.Security.Cryptography;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>
/// Everything that happens in one night, drawn from its seed. Every third seed has no fault, and every fourth also updates the node.
/// </summary>
internal sealed class NightPlan
{
    // D-Bus loads both, and it can't be restarted, so a guest needs a reboot after their update.
    private static readonly string[] RebootLibraries = ["libexpat1", "libexpat1", "libc6"];
    private static readonly string[] OtherSharedPackages = ["libssl3t64", "zlib1g", "tzdata"];
    private static readonly Service[] Providers = [Service.Unbound, Service.PostgreSql, Service.MariaDb];
    private static readonly Service[] Backends = [Service.Notes, Service.Apache, Service.Lighttpd];

    private readonly Random random;
    private readonly List<Update> updates = [];

    public NightPlan(int seed, bool hasOnlyHostUpdate = false)
    {
        Seed = seed;
        HasOnlyHostUpdate = hasOnlyHostUpdate;

        // Random's sequences for neighbouring seeds are correlated.
        random = new Random(BitConverter.ToInt32(SHA256.HashData(BitConverter.GetBytes(seed))));
        if (seed % 3 is not 0)
        {
            Add(DrawFault());
        }

        HasManualNatRules = random.Next(6) is 0 && Fault?.Service != Service.Nftables;
        HasManualService = random.Next(6) is 0;
        DrawGoodUpdates();
        if (hasOnlyHostUpdate || seed % 4 is 0)
        {
            var fault = Fault is null ? HostFault.None : Enum.GetValues<HostFault>()[1 + (seed % 5)];
            Host = new(fault, Pick([.. Service.All.Where(service => service != Service.Shop)]));
        }

        if (hasOnlyHostUpdate)
        {
            updates.Clear();
        }
        else
        {
            OwnersJobs = DrawOwnersJobs();
        }
    }

    public IReadOnlyList<OwnersJob> OwnersJobs { get; } = [];

    /// <summary>True if the guests get no updates.</summary>
    public bool HasOnlyHostUpdate { get; }

    /// <summary>The update of the node, which follows those of the guests; null for none.</summary>
    public HostUpdate? Host { get; }

    public int Seed { get; }

    public IReadOnlyList<Update> Updates => updates;

    public Update? Fault => updates.Find(update => update.IsBad);

    /// <summary>True if the owner has loaded the gateway's rules by hand, so that a reboot loses them.</summary>
    public bool HasManualNatRules { get; }

    /// <summary>True if the owner has started the rsync daemon without enabling it.</summary>
    public bool HasManualService { get; }

    /// <summary>True if a client is down because of a weakness in the owner's setup, which good updates also trigger.</summary>
    public bool IsCausedByHabit(Client client, Timeline timeline) => client.Name switch
    {
        "notes" => Client.IsStuckApplication(timeline.FindLastProblem(client) ?? ""),
        "nat" => HasManualNatRules,
        "rsync" => HasManualService && Fault?.Service?.Unit is not "rsync",
        _ => false,
    };

    private Update DrawFault()
    {
        var service = Pick(Service.All);
        var fault = Update.Create(service, Pick(service.Breakages));
        if (random.Next(4) is 0 && service.Library is { } library)
        {
            fault = fault with { Package = library, Breakage = Pick(Service.LibraryBreakages) };
        }

        if (fault.Breakage is Breakage.CrashesLate or Breakage.HangsLate)
        {
            // The image's delay is built into it.
            fault = fault with { Delay = service == Service.Shop ? 60 : 30 * random.Next(1, 4) };
        }

        return fault;
    }

    private void DrawGoodUpdates()
    {
        Add(Update.Create(Pick(Providers)));
        if (random.Next(3) is 0)
        {
            Add(Update.Create(Pick(Backends), Breakage.RestartsSlowly) with { Delay = 30 * random.Next(1, 4) });
        }

        Add(Update.Create(Pick(Service.All)));
        Add(Update.Create(Pick(Service.All)));
        Add(new Update(Pick(OtherSharedPackages), DrawGuests(1, [Guest.Proxy, .. Fault?.Guests ?? []])));

        // These faults and habits show only at a reboot, so their guests always need one.
        List<Guest> rebooted = [];
        if (Fault?.Breakage is Breakage.FailsAtNextBoot)
        {
            rebooted.AddRange(Fault.Guests);
        }

        if (HasManualNatRules)
        {
            rebooted.Add(Guest.Gateway);
        }

        if (HasManualService)
        {
            rebooted.Add(Guest.Files);
        }

        if (random.Next(2) is 0)
        {
            var guests = random.Next(5) is 0 ? Guest.All : DrawGuests(2, [Guest.Dns, Guest.Proxy, .. rebooted]);
            Add(new Update(Pick(RebootLibraries), guests));
        }
        else if (rebooted.Count > 0)
        {
            Add(new Update(Pick(RebootLibraries), DrawGuests(1, rebooted)));
        }
    }

    private List<OwnersJob> DrawOwnersJobs()
    {
        // Stopping one of these breaks other guests, whichever tool updates them. A service's own package would start it again.
        Service[] needed = [Service.Unbound, Service.PostgreSql, Service.Nftables];
        var updatedGuests = updates.Where(update => update.Service != Service.Shop).SelectMany(update => update.Guests).ToHashSet();

        // In the faulty guest, the judge couldn't tell whether a revert was caused by the fault or by the backup.
        updatedGuests.ExceptWith(Fault?.Guests ?? []);
        var stoppable = Service.All.Except(needed)
            .Where(service => updatedGuests.Contains(service.Guest) && updates.All(update => update.Service?.Unit != service.Unit))
            .ToList();

        // The download forbids a rollback by itself, so half of the nights leave that to the clients' writes.
        List<OwnersJob> jobs = random.Next(2) is 0 ? [new(Fault?.Guests[0] ?? Guest.Proxy, Stops: null)] : [];
        if (stoppable.Count > 0)
        {
            var stopped = Pick(stoppable);
            jobs.Add(new(stopped.Guest, stopped));
        }

        return jobs;
    }

    private List<Guest> DrawGuests(int more, IReadOnlyList<Guest> required)
    {
        var others = Guest.All.Except(required).ToArray();
        random.Shuffle(others);
        return [.. required.Union(others.Take(more)).OrderBy(guest => guest.Vmid)];
    }

    private void Add(Update update)
    {
        var isSecurity = random.Next(2) is 0;
        if (updates.All(other => other.Package != update.Package))
        {
            updates.Add(update with { IsSecurity = isSecurity });
        }
    }

    private T Pick<T>(IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];
}
