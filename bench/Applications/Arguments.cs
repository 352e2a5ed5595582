namespace NannyOrleans.Bench.Applications;

/// <summary>The command line.</summary>
internal sealed record Arguments
{
    public static string Usage => $"""
        Usage: ./nanny bench applications [--cases NAME,...] [--programs DIR] [--against DIR] [--keep DIR] [--downtime]

        Upgrades real applications while clients write to them, and judges the result from outside. All chosen cases share one lab.
        --programs takes the published programs from another artifacts directory. --against first plays the same cases with the
        programs of a baseline, and compares the two builds. --keep saves the logs. --downtime plays only the good upgrades,
        each with and without isolation, and compares their outages.

        Cases:
          {string.Join("\n  ", Cases.All.Select(upgrade => upgrade.Name))}
        """;

    public IReadOnlyList<Case> Chosen { get; private init; } = Cases.All;

    public Programs Programs { get; private init; } = new(Programs.ThisClone);

    public Programs? Baseline { get; private init; }

    /// <summary>The directory for the logs; null to discard them.</summary>
    public string? Keep { get; private init; }

    /// <summary>True to measure the extra downtime of an isolation.</summary>
    public bool MeasuresDowntime { get; private init; }

    /// <summary>Returns null for an unknown option or case, and for a directory without programs.</summary>
    public static Arguments? Parse(string[] words)
    {
        var arguments = new Arguments { MeasuresDowntime = words.Contains("--downtime") };
        foreach (var pair in words.Where(word => word is not "--downtime").Chunk(2))
        {
            arguments = pair switch
            {
                ["--cases", var names] when FindCases(names.Split(',')) is { } chosen => arguments with { Chosen = chosen },
                ["--programs", var folder] when FindPrograms(folder) is { } programs => arguments with { Programs = programs },
                ["--against", var folder] when FindPrograms(folder) is { } programs => arguments with { Baseline = programs },
                ["--keep", var folder] => arguments with { Keep = Path.GetFullPath(folder) },
                _ => null,
            };
            if (arguments is null)
            {
                return null;
            }
        }

        return arguments.MeasuresDowntime ? arguments with { Chosen = Cases.AddLiveCopies(arguments.Chosen) } : arguments;
    }

    private static List<Case>? FindCases(string[] names)
    {
        var found = Cases.All.Where(upgrade => names.Contains(upgrade.Name)).ToList();
        return found.Count == names.Length ? found : null;
    }

    private static Programs? FindPrograms(string folder)
    {
        var programs = new Programs(Programs.ThisClone) { Artifacts = Path.GetFullPath(folder) };
        return File.Exists(programs.Server) && File.Exists(programs.Agent) && File.Exists(programs.Ctl) ? programs : null;
    }
}
