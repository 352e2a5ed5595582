using System.Collections.Frozen;
using System.Text.Json;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>
/// The updates of one project, as the stage <c>fetch</c> has named them, or of one of the <see cref="ApplicationSteps"/>.
/// </summary>
/// <param name="Name">The project.</param>
/// <param name="Versions">Its updates, as <c>name=version</c>.</param>
/// <param name="Share">A network share that it writes to; null for none.</param>
internal sealed record ProjectPlan(string Name, IReadOnlyList<string> Versions, string? Share)
{
    /// <summary>True for the step with the distribution's packages, which are installed live.</summary>
    public bool IsOfDistribution { get; init; }

    /// <summary>The installed version of each item, for a step of packages or applications.</summary>
    public IReadOnlyDictionary<string, string> Installed { get; init; } = FrozenDictionary<string, string>.Empty;

    public IEnumerable<string> Names => Versions.Select(ItemOf);

    /// <summary>
    /// Reads the projects of a plan, in the order of their turns. Those with a share come last: they may stay broken, and no rollback
    /// restarts their guest then. A plan that its script does not divide is one project.
    /// </summary>
    public static List<ProjectPlan> Read(string document, IReadOnlyList<string> plan)
    {
        var projects = StageResult.Read(document, root => Listed(root, plan)) ?? [];
        var assigned = projects.SelectMany(project => project.Versions).ToList();
        if (assigned.Count != plan.Count || plan.Except(assigned).Any())
        {
            return [new(string.Empty, plan, projects.Select(project => project.Share).OfType<string>().FirstOrDefault())];
        }

        projects.RemoveAll(project => project.Versions is []);
        return [.. projects.Where(project => project.Share is null), .. projects.Where(project => project.Share is not null)];
    }

    /// <summary>Says why an update of some projects is not rolled back automatically; null when their data is no reason.</summary>
    public static string? WhyNoRollback(IEnumerable<ProjectPlan> projects, Protection policy)
    {
        var share = projects.Select(project => project.Share).OfType<string>().FirstOrDefault();
        if (share is null || !policy.Saves() || policy.Rollback is RollbackRule.WithData)
        {
            return null;
        }

        return $"the data on the network share {share} would stay as the update has left it";
    }

    /// <summary>The item of a <c>name=version</c>.</summary>
    public static string ItemOf(string pin) => pin.Split('=')[0];

    private static List<ProjectPlan> Listed(JsonElement root, IReadOnlyList<string> plan)
    {
        var projects = new List<ProjectPlan>();
        foreach (var project in LenientJson.Items(LenientJson.Property(root, "projects")))
        {
            var items = LenientJson.Texts(LenientJson.Property(project, "items"));
            var name = PlainText.Of(LenientJson.Text(project, "name") ?? string.Empty, 128);
            var share = LenientJson.Text(project, "share");
            projects.Add(new(name, [.. plan.Where(pin => items.Contains(ItemOf(pin)))], share is null ? null : PlainText.Of(share, 200)));
        }

        return projects;
    }
}
