using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Clusters;

/// <summary>One image or application of one machine, as its last check has found it.</summary>
/// <param name="AgentId">The machine's id in the API.</param>
/// <param name="Machine">Its name.</param>
/// <param name="Cluster">Its cluster.</param>
/// <param name="Source">The source, such as <c>compose</c>.</param>
/// <param name="Name">The item, such as <c>compose:shop/web</c>.</param>
/// <param name="State">Whether there is a newer version. It is not <c>current</c> after a check that has failed or is too old.</param>
public sealed record ApplicationRow(string AgentId, string Machine, ClusterId Cluster, string Source, string Name, ApplicationState State)
{
    /// <summary>One of <see cref="Needs"/>: the guest setting that lets commands run.</summary>
    public const string AllowCommands = "allow_commands";

    /// <summary>One of <see cref="Needs"/>: the guest setting that finds its newest version. An update runs without it.</summary>
    public const string AskForges = "ask_forges";

    /// <summary>One of <see cref="Needs"/>: the key in the configuration of the agent that would run the commands.</summary>
    public const string UpdateCommands = "update_commands";

    /// <summary>The version or whole digest that runs; null when not known.</summary>
    public string? Installed { get; init; }

    /// <summary>The newest version or whole digest; null when not known.</summary>
    public string? Newest { get; init; }

    /// <summary>Its image with the tag, or the address of its helper script; null for neither. A guest may say anything.</summary>
    public string? Origin { get; init; }

    /// <summary>The code of the reason why it is not updated from here; null when it can be.</summary>
    public string? LeftAlone { get; init; }

    /// <summary>Cause and cure in whole sentences; null where the state says all.</summary>
    public string? Reason { get; init; }

    /// <summary>A higher version than its image's tag; null when none was seen. Its state is about the builds of its own tag.</summary>
    public NewerTag? NewerTag { get; init; }

    /// <summary>True when a hold covered it at its last check.</summary>
    public bool Held { get; init; }

    /// <summary>The reason of the hold by which a person accepts an unknown state or an old tag; null when nobody does.</summary>
    public string? Accepted { get; init; }

    /// <summary>When its source was last checked, by its host's clock; null when not since an update or rollback.</summary>
    public DateTimeOffset? CheckedAt { get; init; }

    /// <summary>When schedules may install its newer version; absent without a minimum age.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? DueAt { get; init; }

    /// <summary>The address of its release notes, or of its page in the registry; absent if none is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ReleaseNotes { get; init; }

    /// <summary>The last check or installation of its source.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobId? Operation { get; init; }

    /// <summary>The settings that its update still needs: allow_commands, ask_forges and update_commands. Absent for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Needs { get; init; }
}

/// <summary>Which rows of one cluster are asked for. Null: all.</summary>
/// <param name="Skip">So many are left out at the beginning.</param>
/// <param name="Take">So many are given at most.</param>
public sealed record ApplicationQuery(int Skip, int Take)
{
    /// <summary>The machines, by their ids.</summary>
    public IReadOnlyList<string>? AgentIds { get; init; }

    /// <summary>The source, by its name.</summary>
    public string? Source { get; init; }

    /// <summary>The item, by its whole name.</summary>
    public string? Name { get; init; }

    /// <summary>The states.</summary>
    public IReadOnlyList<ApplicationState>? States { get; init; }
}

/// <summary>How many rows one machine has.</summary>
/// <param name="Cluster">Its cluster.</param>
/// <param name="AgentId">Its id.</param>
/// <param name="Machine">Its name.</param>
/// <param name="Count">Its rows, at least one.</param>
public sealed record ApplicationCount(ClusterId Cluster, string AgentId, string Machine, int Count);

/// <summary>Lists the images and applications of one cluster, or of one machine outside Proxmox VE.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="nodes">Its nodes as shown.</param>
/// <param name="now">The server's clock.</param>
/// <param name="standsFor">For how long what a check has seen stands.</param>
public sealed class ApplicationRows(ClusterId cluster, IReadOnlyList<NodeView> nodes, DateTimeOffset now, TimeSpan standsFor)
{
    /// <summary>
    /// Says which part of each cluster's rows is on a page of all of them. Rows are in the order of their machines' names.
    /// </summary>
    public static IReadOnlyDictionary<ClusterId, (int Skip, int Take)> Parts(IEnumerable<ApplicationCount> counts, int skip, int take)
    {
        var passed = new Dictionary<ClusterId, int>();
        var parts = new Dictionary<ClusterId, (int Skip, int Take)>();
        foreach (var machine in InOrder(counts, count => count.Machine, count => count.AgentId).TakeWhile(_ => take > 0))
        {
            var skipped = Math.Min(skip, machine.Count);
            var taken = Math.Min(take, machine.Count - skipped);
            skip -= skipped;
            take -= taken;
            passed[machine.Cluster] = passed.GetValueOrDefault(machine.Cluster) + skipped;
            if (taken > 0)
            {
                parts[machine.Cluster] = (passed[machine.Cluster], parts.GetValueOrDefault(machine.Cluster).Take + taken);
            }
        }

        return parts;
    }

    /// <summary>Puts the parts of several clusters into one list.</summary>
    public static IReadOnlyList<ApplicationRow> Merge(IEnumerable<IReadOnlyList<ApplicationRow>> parts) =>
        [.. InOrder(parts.SelectMany(rows => rows), row => row.Machine, row => row.AgentId)];

    /// <summary>Counts the rows of each machine that has any.</summary>
    public IReadOnlyList<ApplicationCount> Count(ApplicationQuery query) =>
    [
        .. Machines(query).Select(machine => new ApplicationCount(cluster, machine.Id, machine.Name, Items(machine, query).Count()))
            .Where(machine => machine.Count > 0),
    ];

    /// <summary>Lists the rows by machine and name.</summary>
    public IReadOnlyList<ApplicationRow> List(ApplicationQuery query) =>
    [
        .. InOrder(Machines(query), machine => machine.Name, machine => machine.Id)
            .SelectMany(
                machine => Items(machine, query).OrderBy(found => found.Item.Name, StringComparer.Ordinal),
                (machine, found) => (Machine: machine, found.Summary, found.Item))
            .Skip(query.Skip).Take(query.Take).Select(found => RowOf(found.Machine, found.Summary, found.Item)),
    ];

    private static IEnumerable<T> InOrder<T>(IEnumerable<T> all, Func<T, string> name, Func<T, string> id) =>
        all.OrderBy(name, StringComparer.Ordinal).ThenBy(id, StringComparer.Ordinal);

    private static IEnumerable<(PatchState Summary, ApplicationSeen Item)> Items(Listed machine, ApplicationQuery query)
    {
        var summaries = machine.Known.Updates.OtherSources!.Where(summary => query.Source is null || summary.Source == query.Source);
        foreach (var summary in summaries)
        {
            var why = machine.Known.WhyUnknown(summary.Source);
            foreach (var item in machine.Known.ItemsOf(summary).Where(item => query.Name is null || item.Name == query.Name))
            {
                var isInDoubt = why is not null && item.State is ApplicationState.Current;
                var shown = isInDoubt ? item with { State = ApplicationState.Unknown, Reason = why } : item;
                if (query.States is null || query.States.Contains(shown.State))
                {
                    yield return (summary, shown);
                }
            }
        }
    }

    private static List<string>? NeedsOf(Listed machine, ApplicationSeen item)
    {
        var needs = new List<string>();
        if (machine.Known.Access is not { AllowsCommands: true })
        {
            needs.Add(ApplicationRow.AllowCommands);
        }

        if (machine.Known.Access is not { AsksForges: true } && item is { State: ApplicationState.Unknown, Origin: not null })
        {
            needs.Add(ApplicationRow.AskForges);
        }

        if (machine.Node.Means is { RunsUpdateCommands: false })
        {
            needs.Add(ApplicationRow.UpdateCommands);
        }

        return needs is [] ? null : needs;
    }

    private IEnumerable<Listed> Machines(ApplicationQuery query)
    {
        var own = nodes.Where(node => node is { Agent: not null, OtherSources: not null }).Select(node => new Listed(
            node.Agent!.Value.Value, node.Hostname ?? node.Name.Value, ViewApplications.Of(node, cluster.IsMachine, now, standsFor), node));
        var guests = nodes.SelectMany(node => (node.Guests ?? [])
            .Where(guest => guest is { UpdateStatus: not null, Agent: null, OtherSources: not null })
            .Select(guest => new Listed(guest.Id, guest.Name, ViewApplications.Of(guest, now, standsFor), node)));
        var wanted = query.AgentIds?.ToHashSet();
        return own.Concat(guests).Where(machine => wanted is null || wanted.Contains(machine.Id)).DistinctBy(machine => machine.Id);
    }

    private ApplicationRow RowOf(Listed machine, PatchState summary, ApplicationSeen item) =>
        new(machine.Id, machine.Name, cluster, summary.Source, item.Name, item.State)
        {
            Installed = item.Installed,
            Newest = item.Newest,
            Origin = item.Origin,
            LeftAlone = item.LeftAlone,
            Reason = NewerTagWords.Before(ApplicationWords.ReasonOf(item), item),
            NewerTag = item.NewerTag,
            Held = item.Held,
            Accepted = item.Accepted,
            CheckedAt = summary.ListedAt,
            DueAt = machine.Known.Access?.MinimumAgeDays is > 0 and var days ? MinimumAge.FindDue(item, days) : null,
            ReleaseNotes = ReleaseNotes.FindAddress(item.Repository, item.Origin),
            Operation = summary.Operation,
            Needs = UpdateSourceKind.Of(summary.Source).NeedsCommands ? NeedsOf(machine, item) : null,
        };

    private sealed record Listed(string Id, string Name, ViewApplications Known, NodeView Node);
}
