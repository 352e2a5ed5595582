using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>Finds the Compose projects that have failed in an update of several, so that the images of the others are not held.</summary>
public static class FailedProjects
{
    /// <summary>Names the images of the failed projects; null when the whole update is to blame.</summary>
    public static HashSet<string>? FindImages(OperationRecord update)
    {
        var isBlamed = update.HasUndoneProject() || update.Evidence is { Failed: [_, ..] } evidence && evidence.BlamesUpdate();
        if (!isBlamed || !UpdateSourceKind.Of(update.Source).HasProjects || update.Findings?.Traits is not { } images)
        {
            return null;
        }

        var projects = images.Where(image => image.HalfInstalled).Select(image => image.Source).ToHashSet();
        if (projects.Count is 0 && !update.HasUndoneProject())
        {
            var failed = update.Evidence!.Failed!.Select(probe => probe.Name).ToHashSet();
            projects = [.. images.Where(image => image.Runs?.Any(failed.Contains) is true).Select(image => image.Source)];
            if (projects.Count is 0)
            {
                return null;
            }
        }

        return [.. images.Where(image => projects.Contains(image.Source)).Select(image => image.Name)];
    }

    /// <summary>Gives an update whose own health checks had passed the failures that a later check has found.</summary>
    public static OperationRecord WithLateFailure(OperationRecord update, IReadOnlyList<ProbeResult>? failing) =>
        update with { Evidence = (update.Evidence ?? new()) with { Failed = failing, Repair = null } };
}
