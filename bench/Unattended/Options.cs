using System.Globalization;

namespace NannyOrleans.Bench.Unattended;

/// <summary>The command line.</summary>
/// <param name="Seed">Decides in which week each thing happens, or is the seed of the first night.</param>
/// <param name="Weeks">The length of the year.</param>
/// <param name="With">Who installs the updates.</param>
/// <param name="Programs">The clone whose programs and manual are used.</param>
internal sealed record Options(int Seed, int Weeks, string With, Programs Programs)
{
    public const string Nanny = "nannyorleans";
    public const string UnattendedUpgrades = "unattended-upgrades";
    public const string ShellLoop = "loop";

    public const string Usage = """
        Usage: ./nanny bench unattended [--seed NUMBER] [--weeks 6..52] [--with nannyorleans|unattended-upgrades|loop] [--clone DIR]
               ./nanny bench unattended --nights NUMBER [--seed NUMBER] [--parallel NUMBER] [--only hosts] [--keep DIR] [--clone DIR]
                                        [--with nannyorleans|unattended-upgrades|loop] [--reboots yes|no] [--jobs yes|no]

        Plays a homelab through a year, and judges it from outside. The default is seed 1, 52 weeks, with NannyOrleans.
        A shorter year has each kind of event too. --clone takes the built programs and the manual of another clone.

        With --nights, it plays independent nights with generated faults in guests that depend on each other. Their seeds count up
        from --seed, so `--nights 1 --seed 7` replays night 7. --keep saves the logs of each night. Every fourth night also updates
        and reboots the node. With --only hosts, every night does that and nothing else. --reboots says whether guests that still use
        outdated libraries are rebooted; the default is yes. --jobs no leaves out the owner's nightly jobs, whose downtime would
        distort a comparison of tools.
        """;

    /// <summary>How many nights to play; 0 for the year.</summary>
    public int Nights { get; private init; }

    /// <summary>How many nights run at the same time.</summary>
    public int Parallel { get; private init; } = 3;

    /// <summary>The directory for the logs of the nights; null to discard them.</summary>
    public string? Keep { get; private init; }

    /// <summary>True when every night updates the node, and no guest.</summary>
    public bool HasOnlyHostUpdates { get; private init; }

    /// <summary>True when guests that still use outdated libraries are rebooted in a night.</summary>
    public bool RebootsGuests { get; private init; } = true;

    public bool HasOwnersJobs { get; private init; } = true;

    /// <summary>Reads it; null when it is wrong.</summary>
    public static Options? Read(string[] words)
    {
        var options = new Options(1, 52, Nanny, new Programs(Programs.ThisClone));
        foreach (var pair in words.Chunk(2))
        {
            var isNumber = int.TryParse(pair[^1], CultureInfo.InvariantCulture, out var number);
            options = pair switch
            {
                ["--seed", _] when isNumber => options with { Seed = number },
                ["--weeks", _] when number is >= 6 and <= 52 => options with { Weeks = number },
                ["--nights", _] when number > 0 => options with { Nights = number },
                ["--parallel", _] when number > 0 => options with { Parallel = number },
                ["--only", "hosts"] => options with { HasOnlyHostUpdates = true },
                ["--reboots", "yes" or "no"] => options with { RebootsGuests = pair[1] is "yes" },
                ["--jobs", "yes" or "no"] => options with { HasOwnersJobs = pair[1] is "yes" },
                ["--keep", var folder] => options with { Keep = Path.GetFullPath(folder) },
                ["--with", Nanny or UnattendedUpgrades or ShellLoop] => options with { With = pair[1] },
                ["--clone", var clone] => options with { Programs = new Programs(Path.GetFullPath(clone)) },
                _ => null,
            };
            if (options is null)
            {
                return null;
            }
        }

        return options;
    }
}

/// <summary>Where the built programs of a clone are. The lab is always this clone's.</summary>
internal sealed record Programs(string Root)
{
    public static string ThisClone => AppContext.BaseDirectory[..AppContext.BaseDirectory.LastIndexOf("/bench/", StringComparison.Ordinal)];

    public static string Lab => $"{ThisClone}/artifacts/lab/nanny-lab";

    public string Artifacts { get; init; } = $"{Root}/artifacts";

    public string Server => $"{Artifacts}/api/nanny-api";

    public string Agent => $"{Artifacts}/agent/nannyagent";

    public string Ctl => $"{Artifacts}/ctl/nannyctl";
}
