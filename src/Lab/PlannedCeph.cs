using System.Globalization;

namespace NannyOrleans.Lab;

/// <summary>The Ceph of a lab, made up or real: a monitor and OSDs on each host that has it.</summary>
/// <param name="Health">What something that belongs to no host makes of a made-up one's health; <c>real</c> for Ceph itself.</param>
/// <param name="Hosts">Names joined by commas; empty for all hosts.</param>
/// <param name="MinSize">Copies without which the pool <c>vms</c> stops.</param>
public sealed record PlannedCeph(string Health, string Hosts = "", int MinSize = 2)
{
    /// <summary>True when Ceph's own daemons run.</summary>
    public bool IsReal => Health is "real";

    /// <summary>Copies in the pool <c>vms</c>, if there are so many hosts.</summary>
    public int Size { get; init; } = 3;

    /// <summary>OSDs on each host of a real one.</summary>
    public int Osds { get; init; } = 1;

    /// <summary>The hosts of a real one that have a manager, joined by commas; empty for the first two.</summary>
    public string Managers { get; init; } = "";

    /// <summary>The same for metadata servers.</summary>
    public string MetadataServers { get; init; } = "";

    /// <summary>Whether a host has a monitor and an OSD.</summary>
    public bool IsOn(string host) => Hosts.Length is 0 || Hosts.Split(',').Contains(host);

    /// <summary>
    /// Reads a line <c>ceph HEALTH|real [on=HOSTS] [size=N] [min_size=N] [osds=N] [mgr=HOSTS] [mds=HOSTS]</c> without its first word.
    /// </summary>
    public static PlannedCeph Parse(string value)
    {
        var words = value.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var ceph = new PlannedCeph(words[0]);
        foreach (var word in words.Skip(1))
        {
            ceph = word.Split('=') switch
            {
                ["on", var hosts] => ceph with { Hosts = hosts },
                ["size", var text] when Count(text) is { } copies => ceph with { Size = copies },
                ["min_size", var text] when Count(text) is { } copies => ceph with { MinSize = copies },
                ["osds", var text] when ceph.IsReal && Count(text) is { } osds => ceph with { Osds = osds },
                ["mgr", var hosts] when ceph.IsReal => ceph with { Managers = hosts },
                ["mds", var hosts] when ceph.IsReal => ceph with { MetadataServers = hosts },
                _ => throw new LabFailure($"`{word}` in a line `ceph`: it takes on=HOST,HOST, size=N and min_size=N, "
                    + "and after `real` also osds=N, mgr=HOST,HOST and mds=HOST,HOST. N is 1 to 9"),
            };
        }

        return ceph;
    }

    /// <summary>The line's words after <c>ceph</c>.</summary>
    public string Format()
    {
        var usual = new PlannedCeph(Health);
        return string.Join(' ', Options().Except(usual.Options()).Prepend(Health));
    }

    private string[] Options() =>
        [$"on={Hosts}", $"size={Size}", $"min_size={MinSize}", $"osds={Osds}", $"mgr={Managers}", $"mds={MetadataServers}"];

    private static int? Count(string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var count) && count is >= 1 and <= 9 ? count : null;
}
