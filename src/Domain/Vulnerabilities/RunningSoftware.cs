using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>What is known of the code on a machine, beside the lists of its packages themselves.</summary>
/// <param name="Id">The machine's id in the API.</param>
/// <param name="Lists">The ids of those lists; null when no run has listed its packages.</param>
/// <param name="WhyUnknown">Why the newest list may be wrong or is missing, with the cure; null when it is right.</param>
public sealed record RunningSoftware(string Id, InstalledLists? Lists, string? WhyUnknown)
{
    /// <summary>False for a container, which runs on its host's kernel.</summary>
    public bool HasKernel { get; init; }

    /// <summary>The release of the kernel that runs; null when it is not known.</summary>
    public string? Kernel { get; init; }

    /// <summary>When the oldest code started that was replaced and still runs, or may run; null when none does.</summary>
    public DateTimeOffset? OldSince { get; init; }

    /// <summary>True when nobody has seen whether such code runs.</summary>
    public bool IsOldCodeUnseen { get; init; }

    /// <summary>True when old code runs that was replaced before the first list was made, so that its versions are not known.</summary>
    public bool RunsUnlistedCode { get; init; }

    /// <summary>The id of the list at that time; null when that is the newest one.</summary>
    internal string? EarlierList()
    {
        if (OldSince is null || Lists is null)
        {
            return null;
        }

        var then = Lists.Seen.LastOrDefault(list => list.Since <= OldSince) ?? Lists.Seen[0];
        return then.Id == Lists.Seen[^1].Id ? null : then.Id;
    }
}
