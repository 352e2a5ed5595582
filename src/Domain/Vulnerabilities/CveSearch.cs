using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Says how machines stand with one number. "Not affected" needs a feed that speaks for the packages that it is about.</summary>
/// <param name="query">The number.</param>
/// <param name="data">The advisories.</param>
public sealed class CveSearch(CveQuery query, AdvisoryData data)
{
    private const int MostNames = 5;

    private readonly Dictionary<string, bool> related = [];
    private readonly bool isOfKernel = query.IsOfUbuntuKernels || query.Sources?.Any(Kernels.IsSource) is true;

    /// <summary>The id of each container's host, by the container's id.</summary>
    public IReadOnlyDictionary<string, string> Hosts { get; init; } = new Dictionary<string, string>();

    /// <summary>Names the advisories that only a search needs. They have to be added to the data where a feed has their release.</summary>
    public IEnumerable<(string Release, string Source)> Needs(IEnumerable<MachineFindings> machines) =>
        isOfKernel ? machines.SelectMany(machine => ProxmoxKernel.Of(machine)?.Needs() ?? []).Distinct() : [];

    /// <summary>The images and applications of the machines, by their ids.</summary>
    public IReadOnlyDictionary<string, OtherSoftware> Others { get; init; } = new Dictionary<string, OtherSoftware>();

    private SimilarNames Similar => field ??= new([.. (query.Sources ?? []).Where(source => !IsKernelOrFlavour(source))]);

    /// <summary>Answers for all machines, alike ones together.</summary>
    public CveAnswers Of(IEnumerable<(MachineName Name, MachineFindings Holes)> machines)
    {
        var asked = machines.ToArray();
        var found = asked.Select(machine => (machine.Name, Answer: WholeAnswerOf(machine.Name, machine.Holes))).ToArray();
        var isClear = found.ToLookup(machine => machine.Answer is null or { State: FindingState.NotAffected }, machine => machine.Name);

        // A container runs its host's kernel. It is not counted as not affected unless its host is.
        var open = isClear[false].Select(machine => machine.AgentId).ToHashSet();
        var sharing = isClear[true].Select(machine => Hosts.GetValueOrDefault(machine.AgentId)).OfType<string>()
            .Where(host => isOfKernel && open.Contains(host)).CountBy(host => host).ToDictionary();

        var answers = new Dictionary<string, (CveAnswer Answer, List<MachineName> Machines)>();
        foreach (var (name, answer) in found)
        {
            if (answer is not null)
            {
                var key = answer.Reason ?? string.Join('\n', answer.Holes.Select(KeyOf));
                answers.TryAdd(key, (answer, []));
                answers[key].Machines.Add(name with { Containers = sharing.GetValueOrDefault(name.AgentId) });
            }
        }

        var all = answers.Values.Select(alike => alike.Answer with { Machines = alike.Machines }).OrderBy(answer => answer.State)
            .ToLookup(answer => answer.State is FindingState.NotAffected);
        var notCompared = asked.Where(machine => !open.Contains(machine.Name.AgentId))
            .Select(machine => UncomparedSoftware.Of(machine.Name, OthersOf(machine.Name), CountUnjudged(machine.Holes)));
        return new([.. all[false]], isClear[true].Count() - sharing.Values.Sum())
        {
            Explained = [.. all[true]],
            NotCompared = [.. notCompared.OfType<UncomparedSoftware>()],
        };
    }

    private OtherSoftware OthersOf(MachineName name) => Others.GetValueOrDefault(name.AgentId, OtherSoftware.None);

    // The related packages of a machine that is not affected were judged by their changelogs.
    private int CountUnjudged(MachineFindings machine) => machine.Uncovered.Count(package => !IsRelated(package));

    private CveAnswer? WholeAnswerOf(MachineName name, MachineFindings machine)
    {
        var ofPackages = AnswerOf(machine) ?? Explained(machine);
        var isClear = ofPackages is null or { State: FindingState.NotAffected };
        return isClear ? OthersOf(name).Doubt(Similar) ?? ofPackages : ofPackages;
    }

    private static string KeyOf(Finding finding) =>
        $"{finding.Source} {finding.Installed} {finding.Fixed} {finding.State} {finding.Accepted?.Id} {string.Join(' ', finding.Packages)}";

    private static CveAnswer NotCovered(string reason) => new(FindingState.NotCovered, [], reason, []);

    // Null: not affected.
    private CveAnswer? AnswerOf(MachineFindings machine)
    {
        Finding[] open = [.. machine.Sets.Select(set => set.Find(query.Cve)).OfType<Finding>()];
        if (open is not [])
        {
            return new(open.Min(finding => finding.State), open, null, []);
        }

        if (machine is { DoubtOfPackages: { } doubt, RunsUnlistedCode: false })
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

        var others = machine.Uncovered.Where(package => IsRelated(package) && WhyNotIn(package, machine) is null).ToArray();
        if (others is not [])
        {
            return NotCovered(WhyNotCovered(others, machine));
        }

        if (machine.Code!.Current.System.Family is PlatformFamily.Alpine && Unnamed(machine.Code, release) is { } source)
        {
            return NotCovered($"Alpine names only vulnerabilities that it has fixed. It names no fix of this one in {source}.");
        }

        var isInItsFeed = query.Releases?.Contains(release) is not false;
        var hasItsKernel = isOfKernel && machine.Code.Kernel is { Origin: PackageOrigin.Distribution };
        if (!isInItsFeed && (hasItsKernel || machine.Code.Current.Packages.Any(package => package.Kernel is null && IsRelated(package))))
        {
            var reason = $"The advisories for {machine.Cover.Name} do not have this number yet. Those of another distribution have it.";
            return new(FindingState.Unknown, [], reason, []);
        }

        var sources = query.Sources.Where(name => !Kernels.IsSource(name) && data.Names(release, name, query.Cve));
        if (machine.RunsUnlistedCode && sources.Any(name => machine.Code.Current.Packages.Any(package => package.Source == name)))
        {
            return new(
                FindingState.Unknown, [], "The fix is installed. But outdated libraries are in use, and their versions are not known. Restart it.", []);
        }

        return UnimportantAdvisories.AnswerOf(query, machine.Code, release);
    }

    // For a machine that is not affected, although it has a package of Proxmox that the number may be about.
    private CveAnswer? Explained(MachineFindings machine)
    {
        var reasons = machine.Uncovered.Where(IsRelated).Select(package => WhyNotIn(package, machine)).Distinct().ToArray();
        return reasons is [] ? null : new(FindingState.NotAffected, [], string.Join(' ', reasons), []);
    }

    // Null when nothing shows that the package does not have the vulnerability.
    private string? WhyNotIn(InstalledPackage package, MachineFindings machine)
    {
        if (package.Origin is not PackageOrigin.Proxmox)
        {
            return null;
        }

        if (package.Kernel is not null)
        {
            return ProxmoxKernel.Of(machine)?.WhyNotAffected(query, data);
        }

        // One changelog speaks for all packages with a like name: pve-qemu-kvm has QEMU, and qemu-server only starts it.
        var code = machine.Code!;
        var named = code.Current.Changelogs.Where(entry => !Kernels.IsOfProxmox(entry.Source) && entry.Cves.Contains(query.Cve)).ToArray();
        var order = VersionOrder.Of(code.Current.System.Family);
        var mayRun = code.Current.Packages.Concat(code.Earlier?.Packages ?? []).Where(other => other.Origin is PackageOrigin.Proxmox);
        var isInEffect = named.All(
            entry => mayRun.All(other => other.Source != entry.Source || order.Compare(other.SourceVersion, entry.Version) >= 0));
        if (named is [] || !isInEffect || machine.RunsUnlistedCode)
        {
            return null;
        }

        var last = named.MaxBy(entry => entry.Version, order)!;
        return $"Proxmox has fixed it in {last.Source} {last.Version}.";
    }

    private string WhyNotCovered(InstalledPackage[] packages, MachineFindings machine)
    {
        var isKernel = packages.ToLookup(package => package is { Kernel: not null, Origin: PackageOrigin.Proxmox });
        var sentences = new List<string>();
        if (isKernel[false].Any())
        {
            var names = string.Join(", ", isKernel[false].Select(package => package.Name).Take(MostNames));
            var cause = isKernel[false].All(package => package.IsLeftOver)
                ? "That is left over from another release and gets no updates. Remove or replace it."
                : "That is not the distribution's build, so ask its makers.";
            sentences.Add($"It may be in {names}. {cause}");
        }

        if (isKernel[true].Any())
        {
            sentences.Add(ProxmoxKernel.Of(machine)!.Facts(query, data));
        }

        return string.Join(' ', sentences);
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

    private bool IsRelated(string name)
    {
        if (!related.TryGetValue(name, out var isRelated))
        {
            isRelated = Similar.HasPackage(name);
            related[name] = isRelated;
        }

        return isRelated;
    }
}
