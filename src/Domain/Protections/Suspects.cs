using System.Text.RegularExpressions;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>The packages of a bad update that are held.</summary>
/// <param name="Names">Their names.</param>
/// <param name="Why">The reason for a person; null when nothing has told one package from another.</param>
public sealed record Suspicion(IReadOnlySet<string> Names, string? Why);

/// <summary>
/// Chooses the packages that may have made a guest worse. The first sign that fits decides, and it takes all packages of a source. It is
/// a guess: a package that is in a bad update for the second time is held whatever the signs say, so none is undone a third time.
/// </summary>
public static partial class Suspects
{
    private const string FailedProject = "are the images of the project that has failed";

    // Nearly all machines have these, so a fault of theirs seldom reaches a release. The one that is suspected first comes first.
    private static readonly string[][] BasePackages =
    [
        ["openssl", "openssl-*", "libssl*", "libcrypto3"],
        ["ca-certificates*"],
        ["openssh*"],
        ["glibc", "glibc-*", "libc6", "libc6:*", "libc6-*", "libc-bin", "libc-dev-bin", "libc-l10n", "locales", "musl", "musl-*"],
        ["tzdata*", "timezone"],
    ];

    /// <summary>Finds the suspects of an update.</summary>
    /// <param name="update">The update. Unless its probes blame it, as in a person's rollback, all its packages are suspects.</param>
    /// <param name="earlier">Earlier installations of its machine.</param>
    public static Suspicion Of(OperationRecord update, IEnumerable<OperationRecord> earlier)
    {
        var items = ItemsOf(update);
        if (update.Evidence is not { Failed: [_, ..] } evidence || !evidence.BlamesUpdate())
        {
            return new(NamesOf(items), null);
        }

        var blamed = earlier.Where(other => other.Id != update.Id && other.Evidence?.BlamesUpdate() is true);
        var undoneBefore = blamed.SelectMany(ItemsOf).ToLookup(item => item.Name);
        var repeated = WithSameSource(items, item => undoneBefore[item.Name].Any(item.IsSameStep));
        var hasProjects = UpdateSourceKind.Of(update.Source).HasProjects;
        var (suspects, why) = BySigns(items, hasProjects ? SignsOfProjects(evidence) : Signs(items, evidence));
        if (repeated is not [])
        {
            return new(NamesOf(suspects.Union(repeated)), "are all packages that were part of a bad update twice");
        }

        return new(NamesOf(suspects), suspects.Length < items.Length ? why : null);
    }

    /// <summary>Finds the images of the projects that were rolled back, or have failed, while the others keep their updates.</summary>
    public static Suspicion OfUndoneProjects(OperationRecord update) =>
        new(NamesOf(ItemsOf(update).Where(IsOfFailedProject)), FailedProject);

    /// <summary>An update whose probes had passed, with those that a later look has found failing. Its suspects come from them.</summary>
    public static OperationRecord WithLateFailure(OperationRecord update, IReadOnlyList<ProbeResult>? failing) =>
        update with { Evidence = (update.Evidence ?? new()) with { Failed = failing } };

    /// <summary>Names the packages of an update that are security updates, also those that it has failed to install.</summary>
    public static IEnumerable<string> SecurityFixesOf(OperationRecord update) =>
        ItemsOf(update).Where(item => item.Security).Select(item => item.Name);

    private static (Item[] Suspects, string? Why) BySigns(Item[] items, IEnumerable<(Func<Item, bool> Fits, string Why)> signs)
    {
        foreach (var (fits, why) in signs)
        {
            if (WithSameSource(items, fits) is [_, ..] suspects)
            {
                return (suspects, why);
            }
        }

        return (items, null);
    }

    private static IEnumerable<(Func<Item, bool> Fits, string Why)> SignsOfProjects(Evidence evidence)
    {
        var failed = evidence.Failed!.Select(probe => probe.Name).ToHashSet();
        yield return (IsOfFailedProject, FailedProject);
        yield return (item => item.Runs.Any(failed.Contains), FailedProject);
    }

    private static bool IsOfFailedProject(Item item) => item.Traits is { HalfInstalled: true };

    private static IEnumerable<(Func<Item, bool> Fits, string Why)> Signs(Item[] items, Evidence evidence)
    {
        var ofBase = WithSameSource(items, item => BasePackages.Any(names => HoldChecks.Covers(names, item.Name))).ToHashSet();
        const string AllButBase = "are all but the base packages, such as the C library and OpenSSL";

        // An older script, or that of another package manager, does not say what a package is. Without others, all are held.
        if (items.All(item => item.Traits is null))
        {
            yield return (item => !ofBase.Contains(item) || item.HasFailed, AllButBase);
            yield break;
        }

        var before = evidence.Before.ToChecks();
        var byApplication = evidence.Failed.ToChecks().ToLookup(IsApplicationError);
        var failed = byApplication[false].ToArray();
        var webServers = byApplication[true].SelectMany(result => FindServices(result, before)).ToHashSet();
        var ofWebServers = WithSameSource(items, item => item.Runs.Any(webServers.Contains)).ToHashSet();
        var likely = items.Except(ofBase).Except(ofWebServers).ToHashSet();
        var services = failed.SelectMany(result => FindServices(result, before)).ToHashSet();
        var isOfForwarding = failed.Any(result => result.Id.Type is CheckType.Forwarding);
        var isOfTls = failed.Any(result => Tls().IsMatch(result.Failure?.Detail ?? ""));

        yield return (item => item.Traits is { HalfInstalled: true }, "are the packages that were left half installed");
        yield return (item => item.HasFailed && !ofBase.Contains(item), "are the packages that could not be installed");
        yield return (item => item.Runs.Any(services.Contains), "are the packages of the service that has failed");
        yield return (item => isOfForwarding && item.Traits is { SetsKernel: true }, "are the packages that change kernel settings");
        yield return (item => isOfTls && HoldChecks.Covers(BasePackages[0], item.Name), "is OpenSSL, since the error is about TLS");
        yield return (item => item.Runs.Count > 0 && likely.Contains(item), "are the packages that run a service");
        yield return (item => !item.Security && likely.Contains(item), "are the updates that are not for security");
        yield return (ofWebServers.Contains, "are the packages of the web server");
        yield return (item => !ofBase.Contains(item), AllButBase);
        foreach (var names in BasePackages)
        {
            yield return (item => HoldChecks.Covers(names, item.Name), "is the base package that breaks services most often");
        }
    }

    // A web server answers with an error for the application behind it. For a late failure, only the name of the check may be known.
    private static bool IsApplicationError(HealthResult failed) =>
        failed.Failure is { Type: FailureType.HttpStatus, Code: >= 500 }
            || failed is { Id.Type: CheckType.Site, Failure.Type: FailureType.Other };

    // The unit of a check, or whatever listened on its port before the update.
    private static IEnumerable<string> FindServices(HealthResult failed, HealthResult[] before)
    {
        if (failed.Id.Subject.Type is CheckType.Unit)
        {
            return [$"{failed.Id.Subject}"];
        }

        // An owner's check names its port in its text.
        var port = failed.Id.IsRequest ? failed.Id.RequestPort.Port : failed.Id.Port;
        var same = before.Where(old => old.Id.IsPort && (old.Id.Port == port || failed.Id.Name == $"{new Probe { Port = old.Id.Port }}"));
        return same.Select(old => old.Owner?.ToString()).OfType<string>();
    }

    private static Item[] WithSameSource(Item[] items, Func<Item, bool> fits)
    {
        var sources = items.Where(fits).Select(item => item.Source).ToHashSet();
        return [.. items.Where(item => sources.Contains(item.Source))];
    }

    private static HashSet<string> NamesOf(IEnumerable<Item> items) => [.. items.Select(item => item.Name)];

    // The document of a script that has failed is not checked for missing names.
    private static Item[] ItemsOf(OperationRecord update)
    {
        if (update.Findings is not { } found)
        {
            return [];
        }

        var known = (found.Traits ?? []).ToLookup(traits => traits.Name);
        var items = new List<Item>();
        foreach (var package in found.Packages.Where(package => package?.Name is not null))
        {
            items.Add(new(package.Name, package.From, package.To, package.Security, known[package.Name].FirstOrDefault()));
        }

        foreach (var name in (found.Tried ?? found.Failed).OfType<string>())
        {
            var traits = known[name].FirstOrDefault();
            items.Add(new(name, From: null, traits?.Version, traits?.Security is true, traits) { HasFailed = true });
        }

        return [.. items];
    }

    // Matches what a program has logged, which only exists as text.
    [GeneratedRegex(@"\b(lib(ssl|crypto)|(Open)?SSL|TLS)")]
    private static partial Regex Tls();

    private sealed record Item(string Name, string? From, string? To, bool Security, PackageTraits? Traits)
    {
        public bool HasFailed { get; init; }

        public string Source => Traits?.Source ?? Name;

        public IReadOnlyList<string> Runs => Traits?.Runs ?? [];

        // A newer version may have the same fault. It counts as long as no update of the package has lasted.
        public bool IsSameStep(Item earlier) => (To is not null && earlier.To == To) || (From is not null && earlier.From == From);
    }
}
