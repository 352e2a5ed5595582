using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Operations;

/// <summary>Says which source a held or skipped name is about. <c>*</c> is about all; a name without a source is about packages.</summary>
public static class SourcePatterns
{
    /// <summary>True when a job of a source gets a name or glob. An older agent refuses a job with another source's names.</summary>
    public static bool IsFor(string pattern, string source)
    {
        if (HeldNames.IsEverything(pattern))
        {
            return true;
        }

        if (source is SourceName.Packages)
        {
            return PackagePattern.IsValid(pattern) && SourceOf(pattern) is SourceName.Packages;
        }

        return SourceName.IsPrefixOf(source, pattern) && !HeldNames.IsPackageWithArchitecture(pattern, UpdateSourceList.ItemPrefixes);
    }

    /// <summary>True when a hold reaches a job of a source. A release upgrade also leaves held packages as they are.</summary>
    public static bool Reaches(string pattern, string source) =>
        IsFor(pattern, source) || (StoredWork.IsOfRelease(source) && IsFor(pattern, SourceName.Packages));

    /// <summary>The source that a name begins with; else packages.</summary>
    public static string SourceOf(string name)
    {
        var colon = name.IndexOf(':');
        if (colon < 0 || HeldNames.IsPackageWithArchitecture(name, UpdateSourceList.ItemPrefixes))
        {
            return SourceName.Packages;
        }

        return UpdateSourceList.Find(name[..colon])?.Name ?? SourceName.Packages;
    }

    /// <inheritdoc cref="HeldNames.Read"/>
    public static string Read(string typed) => HeldNames.Read(typed, UpdateSourceList.ItemPrefixes);
}
