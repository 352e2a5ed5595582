using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Says how machines stand with one number. "Not affected" needs a feed that speaks for the packages that it is about.</summary>
/// <param name="query">The number.</param>
/// <param name="data">The advisories.</param>
public sealed class CveSearch(CveQuery query, AdvisoryData data)
{
    private const int MostNames = 5;

    private static readonly char[] Digits = [.. "0123456789"];

    // Names under which others ship what the distributions have as a source package of its own.
    private static readonly Dictionary<string, string> ShippedIn = new()
    {
        ["runc"] = "containerd",
        ["moby"] = "docker",
        ["firmware-nonfree"] = "pve-firmware",
        ["seabios"] = "pve-qemu",
        ["ipxe"] = "pve-qemu",
    };

    private readonly Dictionary<string, bool> related = [];
    private readonly bool isOfKernel = query.Sources?.Any(Kernels.IsSource) is true;

    /// <summary>Answers for all machines, alike ones together.</summary>
    public CveAnswers Of(IEnumerable<(MachineName Name, MachineFindings Holes)> machines)
    {
        var answers = new Dictionary<string, (CveAnswer Answer, List<MachineName> Machines)>();
        var notAffected = 0;
        foreach (var (name, findings) in machines)
        {
            if (AnswerOf(findings) is not { } answer)
            {
                notAffected++;
                continue;
            }

            var key = answer.Reason ?? string.Join('\n', answer.Holes.Select(KeyOf));
            answers.TryAdd(key, (answer, []));
            answers[key].Machines.Add(name);
        }

        var all = answers.Values.Select(alike => alike.Answer with { Machines = alike.Machines });
        return new([.. all.OrderBy(answer => answer.State)], notAffected);
    }

    private static string KeyOf(Finding finding) =>
        $"{finding.Source} {finding.Installed} {finding.Fixed} {finding.State} {finding.Accepted?.Id} {string.Join(' ', finding.Packages)}";

    private static string[] WordsOf(string name) =>
        [.. name.Split('-', '.').Select(word => word.TrimEnd(Digits)).Where(word => word is not ("" or "io"))];

    private static CveAnswer NotCovered(string reason) => new(FindingState.NotCovered, [], reason, []);

    // Null: not affected.
    private CveAnswer? AnswerOf(MachineFindings machine)
    {
        Finding[] open = [.. machine.Sets.Select(set => set.Find(query.Cve)).OfType<Finding>()];
        if (open is not [])
        {
            return new(open.Min(finding => finding.State), open, null, []);
        }

        if (machine is { Doubt: { } doubt, RunsUnlistedCode: false })
        {
            return new(doubt.Kind is DoubtKind.NotCovered ? FindingState.NotCovered : FindingState.Unknown, [], doubt.Reason, []);
        }

        if (machine.Cover?.Key is not { } release)
        {
            return NotCovered("Its repositories name only vulnerabilities that a pending update fixes. No such update names this one.");
        }

        if (query.Sources is null)
        {
            var reason = "No distribution's advisories have this number. It may be too new, or of software that they do not ship.";
            return new(FindingState.Unknown, [], reason, []);
        }

        var others = machine.Uncovered.Where(IsRelated).ToArray();
        if (others is not [])
        {
            var names = string.Join(", ", others.Select(package => package.Name).Take(MostNames));
            return NotCovered($"It may be in {names}. That is not the distribution's build, so ask its makers.");
        }

        if (machine.Code!.Current.System.Family is PlatformFamily.Alpine && Unnamed(machine.Code, release) is { } source)
        {
            return NotCovered($"Alpine names only vulnerabilities that it has fixed. It names no fix of this one in {source}.");
        }

        var isInItsFeed = query.Releases?.Contains(release) is not false;
        var hasItsKernel = isOfKernel && machine.Code.Kernel is not null;
        if (!isInItsFeed && (hasItsKernel || machine.Code.Current.Packages.Any(package => package.Kernel is null && IsRelated(package))))
        {
            var reason = $"The advisories for {machine.Cover.Name} do not have this number yet. Those of another distribution have it.";
            return new(FindingState.Unknown, [], reason, []);
        }

        var sources = query.Sources.Where(name => !Kernels.IsSource(name) && data.Names(release, name, query.Cve));
        if (machine.RunsUnlistedCode && sources.Any(name => machine.Code.Current.Packages.Any(package => package.Source == name)))
        {
            return new(
                FindingState.Unknown, [], "The fix is installed. But old code runs, and its versions are not known. Restart it.", []);
        }

        return null;
    }

    private string? Unnamed(InstalledCode code, string release)
    {
        if (isOfKernel && code.Kernel is { } kernel && !data.Names(release, kernel.Source, query.Cve))
        {
            return kernel.Source;
        }

        var sources = code.Current.Packages.Select(package => package.Source).Where(IsRelated).Distinct().ToArray();
        return sources.Any(source => data.Names(release, source, query.Cve)) ? null : sources.FirstOrDefault();
    }

    private bool IsRelated(InstalledPackage package) =>
        package.Kernel is not null ? isOfKernel : IsRelated(package.Source) || IsRelated(package.Name);

    // Such as linux-6.1 and linux-aws.
    private bool IsKernelOrFlavour(string source) =>
        Kernels.IsSource(source) || (isOfKernel && source.StartsWith("linux-", StringComparison.Ordinal));

    // Others give their builds longer names: pve-qemu-kvm has qemu, lxc-pve has lxc, docker-ce has docker.io.
    private bool IsRelated(string name)
    {
        if (!related.TryGetValue(name, out var isRelated))
        {
            var words = WordsOf(name);
            var named = query.Sources!.Where(source => !IsKernelOrFlavour(source)).ToArray();
            var sources = named.Concat(named.Select(ShippedIn.GetValueOrDefault).OfType<string>());
            isRelated = sources.Any(source => source == name || (WordsOf(source) is [_, ..] own && own.All(words.Contains)));
            related[name] = isRelated;
        }

        return isRelated;
    }
}
