namespace NannyOrleans.Domain.Verdicts;

/// <summary>The causes that facets name.</summary>
public static class FacetCode
{
    /// <summary>No update is pending.</summary>
    public const string UpToDate = "up-to-date";

    /// <summary>Updates are pending.</summary>
    public const string Pending = "pending";

    /// <summary>Nobody has looked lately, or could tell.</summary>
    public const string NotChecked = "not-checked";

    /// <summary>It can't be updated from here.</summary>
    public const string NotCovered = "not-covered";

    /// <summary>Its repositories can't bring all fixes.</summary>
    public const string NoFixes = "no-fixes";

    /// <summary>An update has left it worse.</summary>
    public const string Worse = "worse";

    /// <summary>Each image is the newest build of its tag, and each application has its newest version.</summary>
    public const string Newest = "newest";

    /// <summary>All its images and applications are pinned, managed by another program, or accepted as not known.</summary>
    public const string NotCompared = "not-compared";

    /// <summary>It has no images or applications that are checked.</summary>
    public const string NoApplications = "no-applications";

    /// <summary>Its last check does not say whether it has any.</summary>
    public const string NotLookedFor = "not-looked-for";

    /// <summary>No advisories are downloaded or imported.</summary>
    public const string NoAdvisories = "no-advisories";

    /// <summary>A vulnerability is open that is known to be exploited.</summary>
    public const string Exploited = "exploited";

    /// <summary>A vulnerability is open that has a fix.</summary>
    public const string Fixable = "fixable";

    /// <summary>A kernel or a service runs that gets no more updates.</summary>
    public const string NoUpdates = "no-updates";

    /// <summary>No vulnerability is open that has a fix.</summary>
    public const string AllFixed = "all-fixed";

    /// <summary>The advisories for its release are missing or too old.</summary>
    public const string NoData = "no-data";

    /// <summary>No old code runs.</summary>
    public const string Current = "current";

    /// <summary>The whole machine has to be restarted.</summary>
    public const string RestartNeeded = "restart-needed";

    /// <summary>Services or programs run old code.</summary>
    public const string OldCode = "old-code";

    /// <summary>It does not run.</summary>
    public const string NotRunning = "not-running";

    /// <summary>Its release gets updates.</summary>
    public const string Supported = "supported";

    /// <summary>It has no releases.</summary>
    public const string Rolling = "rolling";

    /// <summary>The end of its release is not known.</summary>
    public const string ReleaseUnknown = "release-unknown";

    /// <summary>Its release ends soon.</summary>
    public const string ReleaseEnds = "release-ends";

    /// <summary>Its release has ended.</summary>
    public const string ReleaseEnded = "release-ended";
}
