namespace NannyOrleans.Domain.Verdicts;

/// <summary>The causes that facets name. The reference shows each summary, and the remarks as what to do.</summary>
public static class FacetCode
{
    /// <summary>The facet Packages is fine: no update is pending.</summary>
    public const string UpToDate = "up-to-date";

    /// <summary>
    /// The facet Packages or Applications needs work: there is an update, or a newer image, tag or version. Those that are held or left
    /// alone count too.
    /// </summary>
    /// <remarks>Install the updates.</remarks>
    public const string Pending = "pending";

    /// <summary>
    /// The facet is not checked. Packages: the last check has failed or is too old. Applications: a source was not checked lately, or an
    /// item can't be compared. Vulnerabilities: the packages were not listed lately, or it is not known which kernel or code runs. Restart:
    /// the agent is silent, or could not read all processes.
    /// </summary>
    /// <remarks>Read the reason on the machine's page.</remarks>
    public const string NotChecked = "not-checked";

    /// <summary>
    /// The facet Packages is not checked: it is a VM without an agent, a VM with Windows, BSD or an appliance, a container made from an
    /// image, or an ignored machine. The facet Vulnerabilities is not checked: there are no advisories for its system, or most of its
    /// packages are not the distribution's. The other facets are not applicable with this code.
    /// </summary>
    public const string NotCovered = "not-covered";

    /// <summary>The facet Packages is not checked: the machine's repositories can't bring all fixes.</summary>
    /// <remarks>Correct its repositories.</remarks>
    public const string NoFixes = "no-fixes";

    /// <summary>The facet Packages or Applications needs work: an update has left the machine worse.</summary>
    /// <remarks>Repair what the probes name, the service that did not start, or the container that is unhealthy.</remarks>
    public const string Unhealthy = "worse";

    /// <summary>
    /// The facet Applications is fine: each image is the newest build of its tag, and each application has its newest version.
    /// </summary>
    public const string Newest = "newest";

    /// <summary>The facet Applications is not applicable: all items are pinned, managed by another program, or accepted.</summary>
    public const string NotCompared = "not-compared";

    /// <summary>The facet Applications is not applicable: no image or application was found.</summary>
    public const string NoApplications = "no-applications";

    /// <summary>
    /// The facet Applications is off: the last check was that of an older agent, or of a custom script. The Overview counts it as not
    /// checked.
    /// </summary>
    public const string NotLookedFor = "not-looked-for";

    /// <summary>The facet Vulnerabilities is off: no advisories are downloaded or imported.</summary>
    public const string NoAdvisories = "no-advisories";

    /// <summary>
    /// The facet Vulnerabilities is urgent: one is known to be exploited, and has a fix. While it has no fix, the facet needs work.
    /// </summary>
    /// <remarks>
    /// Install the fix, or restart what runs old code. Without a fix, protect the machine in another way, or accept the risk.
    /// </remarks>
    public const string Exploited = "exploited";

    /// <summary>The facet Vulnerabilities needs work: one is open that has a fix.</summary>
    /// <remarks>Install the fix.</remarks>
    public const string Fixable = "fixable";

    /// <summary>The facet Vulnerabilities needs work: a kernel or a service runs that gets no more updates.</summary>
    /// <remarks>Replace it, or accept the risk.</remarks>
    public const string NoUpdates = "no-updates";

    /// <summary>
    /// The facet Vulnerabilities is fine: no known fix is missing. There may still be vulnerabilities without a fix, and packages that are
    /// not covered. The facet shows how many.
    /// </summary>
    public const string AllFixed = "all-fixed";

    /// <summary>
    /// The facet Vulnerabilities is not checked: the advisories are missing, older than a week, or lack the machine's release. An exploited
    /// vulnerability with a fix stays urgent.
    /// </summary>
    public const string NoData = "no-data";

    /// <summary>The facet Restart is fine: no old code runs.</summary>
    public const string Current = "current";

    /// <summary>The facet Restart needs work: the whole machine has to be restarted.</summary>
    /// <remarks>Restart it. For the hosts of a cluster, start a rolling update.</remarks>
    public const string RestartNeeded = "restart-needed";

    /// <summary>The facet Restart is urgent: the kernel of a node's next boot is not complete, so the node may not come back.</summary>
    /// <remarks>Remove that kernel with <c>nannyctl revert-kernel</c>.</remarks>
    public const string Unbootable = "unbootable";

    /// <summary>The facet Restart needs work: a node has a newer kernel than the one that is pinned, so its fixes are not booted.</summary>
    /// <remarks>Unpin the kernel, or remove the newer one with <c>nannyctl revert-kernel</c>.</remarks>
    public const string KernelPinned = "kernel-pinned";

    /// <summary>The facet Restart or Vulnerabilities needs work: services or programs still run the code from before an update.</summary>
    /// <remarks>Restart the services that it names. For those that are never restarted alone, restart the machine.</remarks>
    public const string OldCode = "old-code";

    /// <summary>The facet Restart is not applicable: the machine does not run.</summary>
    public const string NotRunning = "not-running";

    /// <summary>The facet Release is fine: it gets updates.</summary>
    public const string Supported = "supported";

    /// <summary>The facet Release is not applicable: the distribution has no releases.</summary>
    public const string Rolling = "rolling";

    /// <summary>The facet Release is not checked: the table of releases does not tell its end.</summary>
    public const string ReleaseUnknown = "release-unknown";

    /// <summary>The facet Release needs work: it ends soon.</summary>
    /// <remarks>Upgrade to a newer release, or record paid support.</remarks>
    public const string ReleaseEnds = "release-ends";

    /// <summary>
    /// The facet Release is urgent: it has ended. The facet Packages is then not checked, because no more updates are published.
    /// </summary>
    /// <remarks>Upgrade to a newer release, or record paid support.</remarks>
    public const string ReleaseEnded = "release-ended";
}
