using NannyOrleans.Health.Comparisons;

namespace NannyOrleans.Agent.Repairs;

/// <summary>How much of an update a repair may revert.</summary>
internal enum RevertScope
{
    /// <summary>Only the packages that the failed services run, because nothing shows that the update is the cause.</summary>
    Programs,

    /// <summary>Also the libraries that they had loaded.</summary>
    Libraries,

    /// <summary>The whole update.</summary>
    Everything,
}

/// <summary>Decides in which order the packages of a bad update are reverted. Health checks follow each step.</summary>
internal static class RevertPlan
{
    private const int SingleSteps = 4;

    private enum Suspicion
    {
        Broken,
        RunByFailedService,
        RunByRelatedService,
        MappedByFailedService,
        MappedByRelatedService,
        RunByOtherService,
        None,
    }

    /// <summary>Divides the packages into steps, the most likely cause first. Later steps grow, so a large update ends in time.</summary>
    /// <param name="packages">The packages that may be reverted.</param>
    /// <param name="services">The services behind the failure.</param>
    /// <param name="scope">How far the plan goes.</param>
    /// <param name="isReproducible">
    /// False when the failure takes a while to show. Passing checks then prove nothing about a single package, so all suspects go at once.
    /// </param>
    public static List<SurveyedPackage[]> DivideIntoSteps(
        IEnumerable<SurveyedPackage> packages, FailedServices services, RevertScope scope, bool isReproducible)
    {
        var weakest = scope switch
        {
            RevertScope.Programs => Suspicion.RunByRelatedService,
            RevertScope.Libraries => Suspicion.MappedByRelatedService,
            _ => Suspicion.None,
        };

        // A library that many healthy services use is the least likely cause.
        var sources = packages.GroupBy(package => package.Source)
            .Select(source => new Source([.. source], source.Min(package => Rate(package, services))))
            .Where(source => source.Suspicion <= weakest)
            .OrderBy(source => source.Suspicion)
            .ThenBy(source => source.Packages.SelectMany(package => package.MappedBy).Distinct().Count())
            .ToList();

        var steps = new List<SurveyedPackage[]>();
        TakeStep(sources.Count(source => source.Suspicion is Suspicion.Broken));
        if (!isReproducible)
        {
            TakeStep(sources.Count(source => source.Suspicion <= Suspicion.MappedByRelatedService));
            TakeStep(sources.Count);
        }

        for (var number = 1; sources is not []; number++)
        {
            TakeStep(Math.Min(sources.Count, 1 << Math.Max(0, number - SingleSteps)));
        }

        return steps;

        void TakeStep(int count)
        {
            if (count > 0)
            {
                steps.Add([.. sources.Take(count).SelectMany(source => source.Packages)]);
                sources.RemoveRange(0, count);
            }
        }
    }

    /// <summary>Divides a step into two; returns nothing for a step with a single source.</summary>
    public static IEnumerable<SurveyedPackage[]> Halve(IEnumerable<SurveyedPackage> step)
    {
        var sources = step.GroupBy(package => package.Source).ToArray();
        if (sources.Length < 2)
        {
            return [];
        }

        return sources.Chunk((sources.Length + 1) / 2).Select(half => half.SelectMany(source => source).ToArray());
    }

    /// <summary>Lists the services that must be started or restarted for a step to take effect.</summary>
    public static string[] ListServicesToStart(IEnumerable<SurveyedPackage> step, FailedServices services)
    {
        var users = step.SelectMany(package => package.RunBy.Concat(package.MappedBy));
        return [.. services.Responsible.Union(services.Related.Intersect(users))];
    }

    private static Suspicion Rate(SurveyedPackage package, FailedServices services)
    {
        if (package.State is PackageState.Broken)
        {
            return Suspicion.Broken;
        }

        if (package.RunBy.Any(services.Responsible.Contains))
        {
            return Suspicion.RunByFailedService;
        }

        if (package.RunBy.Any(services.Related.Contains))
        {
            return Suspicion.RunByRelatedService;
        }

        if (package.MappedBy.Any(services.Responsible.Contains))
        {
            return Suspicion.MappedByFailedService;
        }

        if (package.MappedBy.Any(services.Related.Contains))
        {
            return Suspicion.MappedByRelatedService;
        }

        return package.RunBy is [] ? Suspicion.None : Suspicion.RunByOtherService;
    }

    private sealed record Source(SurveyedPackage[] Packages, Suspicion Suspicion);
}
