using System.Globalization;

namespace NannyOrleans.Chaos.Tests;

/// <summary>A snapshot, installation or rollback, as a guest or its host has written it down.</summary>
/// <param name="Name">The snapshot, or the item that was installed.</param>
/// <param name="Version">Of an installation; else null.</param>
/// <param name="IsBad">True for an installation that ends the guest's service.</param>
internal sealed record Happening(DateTimeOffset From, DateTimeOffset Until, int Vmid, string Verb, string Name, string? Version, bool IsBad)
{
    /// <summary>Reads <c>FROM UNTIL VMID VERB NAME [VERSION good|bad]</c>, with times in Unix milliseconds.</summary>
    public static Happening Parse(string line)
    {
        var words = line.Split(' ');
        var vmid = int.Parse(words[2], CultureInfo.InvariantCulture);
        return new(TimeOf(words[0]), TimeOf(words[1]), vmid, words[3], words[4], words.ElementAtOrDefault(5), words[^1] is "bad");
    }

    private static DateTimeOffset TimeOf(string word) =>
        DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(word, CultureInfo.InvariantCulture));
}

/// <summary>A snapshot, and what was installed in its guest before the next one.</summary>
internal sealed record TracedUpdate(Happening Snapshot, List<Happening> Installs)
{
    /// <summary>The operation that the snapshot is named after.</summary>
    public string Operation => Snapshot.Name["nanny-".Length..];

    public bool IsBad => Installs.Any(install => install.IsBad);

    public bool IsGood => Installs.Count > 0 && !IsBad;
}

/// <summary>What has happened to the <see cref="Shops"/>, without the server's word.</summary>
internal sealed class ShopTrace
{
    /// <param name="lines">In any order. A line may be there many times: each rollback saves the guest's whole file.</param>
    public ShopTrace(IEnumerable<string> lines)
    {
        foreach (var happening in lines.Distinct().Select(Happening.Parse).OrderBy(happening => happening.From))
        {
            if (happening.Verb is "snapshot")
            {
                Updates.Add(new(happening, []));
            }
            else if (happening.Verb is "rollback")
            {
                Rollbacks.Add(happening);
            }
            else
            {
                var update = Updates.FindLast(update => update.Snapshot.Vmid == happening.Vmid);
                (update?.Installs ?? Unprotected).Add(happening);
            }
        }
    }

    /// <summary>The oldest first.</summary>
    public List<TracedUpdate> Updates { get; } = [];

    public List<Happening> Rollbacks { get; } = [];

    /// <summary>Installations before their guest's first snapshot.</summary>
    public List<Happening> Unprotected { get; } = [];

    /// <summary>
    /// Names the snapshots that a group's <c>keep_days</c> keep: those since the guest's last good update, with its own. With 0 days,
    /// only those of the bad or cut-off updates among them, which stay for a day.
    /// </summary>
    public IEnumerable<string> KeptOnPurpose(IEnumerable<ShopGroup> groups, HashSet<string> cutOff) =>
        from shops in groups
        from vmid in shops.Members
        let ofGuest = Updates.FindAll(update => update.Snapshot.Vmid == vmid)
        from kept in ofGuest.Skip(ofGuest.FindLastIndex(update => update.IsGood && !cutOff.Contains(update.Operation)))
        where shops.KeepDays > 0 || kept.IsBad || cutOff.Contains(kept.Operation)
        select kept.Snapshot.Name;
}
