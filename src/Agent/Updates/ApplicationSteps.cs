using System.IO.Enumeration;
using System.Text.Json;
using NannyOrleans.Health.Isolations;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;
using static NannyOrleans.Agent.Proxmox.LenientJson;

namespace NannyOrleans.Agent.Updates;

/// <summary>Divides an update of packages or applications into steps, from the document of its dry run. It does no I/O.</summary>
internal static class ApplicationSteps
{
    private const string Only = "only::";

    /// <summary>
    /// Returns the distribution's updates and then one step for each vendor's repository; nothing if no application gets a new version.
    /// </summary>
    public static List<ProjectPlan> DividePackages(string download, PatchJob job) => StageResult.Read(download, root =>
    {
        var isDownloaded = Text(root, "family") is "apt" && IsSet(root, "fetched") && !IsSet(root, "needs_installation");
        if (!isDownloaded || job.Script.Signer is not ScriptSigner.Catalogue || !IsApproved(root, job))
        {
            return null;
        }

        // A new package comes with the update that needs it.
        var upgrades = Items(Property(root, "packages")).Where(package => Text(package, "from") is not null).ToArray();
        var vendors = upgrades.Where(IsOfApplication).Select(ReadOrigin).ToHashSet();
        var byVendor = upgrades.GroupBy(package => vendors.Contains(ReadOrigin(package)) ? ReadOrigin(package) : null);
        var steps = byVendor.Select(group => CreateStep(group, "from", "to") with { IsOfDistribution = group.Key is null });
        return vendors.Count is 0 ? null : steps.OrderByDescending(step => step.IsOfDistribution).ToList();
    }) ?? [];

    /// <summary>Returns one step for each application whose helper script or update command will run.</summary>
    public static List<ProjectPlan> DivideApplications(string check, PatchJob job) => StageResult.Read(check, root =>
    {
        var due = Items(Property(root, "applications")).Where(item => IsDue(item, job));
        return IsApproved(root, job) && !job.SecurityOnly ? due.Select(item => CreateStep([item], "installed", "newest")).ToList() : null;
    }) ?? [];

    /// <summary>Says why an update can't be installed in these steps; null when it can.</summary>
    public static string? FindObstacle(IReadOnlyList<ProjectPlan> steps, PatchJob job)
    {
        if (steps.Count < 2)
        {
            return null;
        }

        var names = steps.Where(step => !step.IsOfDistribution).SelectMany(step => step.Names).ToArray();
        if (names.Length + job.Exclusions.Count > PackagePattern.MaxCount || !names.All(PackagePattern.IsItem))
        {
            return "too many of its vendors' packages are pending to install them in steps";
        }

        return job.HasApprovedCleanup() ? "its approved plan also removes packages, which takes a single step" : null;
    }

    /// <summary>
    /// Returns the job of one step. It leaves out the later steps and what has been undone, and installs everything else.
    /// </summary>
    /// <param name="job">The whole update, with the ID of the step.</param>
    /// <param name="ended">The earlier steps.</param>
    /// <param name="later">The later steps.</param>
    public static PatchJob Narrow(PatchJob job, IReadOnlyList<ProjectEnd> ended, IReadOnlyList<ProjectPlan> later)
    {
        // An update command whose newest version is unknown would run again, even after a success.
        var earlier = ended.SelectMany(end => job.Source is null ? end.ListUndone().Select(package => package.Name) : end.Project.Names);
        var leftOut = later.SelectMany(step => step.Names).Concat(earlier).ToHashSet();
        return job.AsStep(isLast: later.Count is 0) with
        {
            Exclusions = [.. job.Exclusions.Union(leftOut)],
            HeldVersions = job.HeldVersions?.Where(pin => !leftOut.Contains(ProjectPlan.ItemOf(pin))).ToArray(),
        };
    }

    // A changed plan is left to the installation, which refuses it.
    private static bool IsApproved(JsonElement root, PatchJob job) => job.Plan is null || job.Plan == DownloadVerdict.FingerprintOf(root);

    private static bool IsOfApplication(JsonElement package) =>
        NewVersions.IsOfApplication(Text(package, "from"), Text(package, "to") ?? "", Text(package, "origin"), IsSet(package, "security"));

    private static string ReadOrigin(JsonElement package) => Text(package, "origin") ?? string.Empty;

    // The same rule as is_due in application-update.sh.
    private static bool IsDue(JsonElement item, PatchJob job)
    {
        if (Text(item, "name") is not { } name || Text(item, "state") is not ("newer" or "unknown") || Text(item, "left_alone") is not null)
        {
            return false;
        }

        var isNamed = job.Exclusions.Contains(Only + name) || !job.Exclusions.Any(text => text.StartsWith(Only, StringComparison.Ordinal));
        var isOrdered = job.Applications!
            .Any(order => name == $"{job.Source}:{order.Name}" && (order.Address ?? order.UpdateCommand) is not null);
        var isExcluded = job.Exclusions.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false));
        return isNamed && isOrdered && !isExcluded;
    }

    private static ProjectPlan CreateStep(IEnumerable<JsonElement> items, string installed, string offered)
    {
        var named = items.Where(item => Text(item, "name") is not null).DistinctBy(item => Text(item, "name")).ToArray();
        var title = PlainText.Of(Wording.FirstOf([.. named.Select(item => Text(item, "name")!)], 3), 128);
        return new(title, [.. named.Select(item => $"{Text(item, "name")}={Text(item, offered)}")], Share: null)
        {
            Installed = named.ToDictionary(item => Text(item, "name")!, item => Text(item, installed) ?? string.Empty),
        };
    }
}
