using NannyOrleans.Health.Isolations;

namespace NannyOrleans.Agent.Repairs;

/// <summary>What has happened to a package's data since its update, and the rule that says whether the old version may run on it.</summary>
/// <param name="KeepsFormats">True for an update within a stable release that is no new upstream version of a service.</param>
/// <param name="Moved">A file or directory of its data that was moved or replaced.</param>
/// <param name="Written">A file of its data that has changed since the old process exited.</param>
/// <param name="ExternalDatabase">The address of a database that it uses on another machine or in a container.</param>
/// <param name="Unsearched">A place with its data that could not be searched.</param>
internal sealed record PackageData(bool KeepsFormats, string? Moved, string? Written, string? ExternalDatabase, string? Unsearched)
{
    /// <summary>Says why a revert is unsafe, as a sentence; null when it is safe.</summary>
    public string? FindRisk(string package, string oldVersion, string newVersion)
    {
        if (Moved is not null)
        {
            return $"{package} may have migrated its data, because {Moved} was moved or replaced.";
        }

        if (KeepsFormats || NewVersions.HaveSameUpstream(oldVersion, newVersion))
        {
            return null;
        }

        if (ExternalDatabase is not null)
        {
            return $"The new version of {package} may have migrated its database at {ExternalDatabase}.";
        }

        if (Written is not null)
        {
            return $"The new version of {package} may have migrated its data, because {Written} has changed.";
        }

        if (Unsearched is not null)
        {
            return $"The new version of {package} may have migrated its data, and {Unsearched} could not be searched.";
        }

        return null;
    }
}
