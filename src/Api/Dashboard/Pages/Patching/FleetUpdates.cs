using System.Text.Json;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Pages.Clusters;
using NannyOrleans.Api.Dashboard.Pages.PackageHolds;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Groups;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;

namespace NannyOrleans.Api.Dashboard.Pages.Patching;

/// <summary>What one installation would do on the machines of a filter. Too many machines are only counted.</summary>
public sealed class FleetUpdates
{
    /// <summary>A filter: what may have something to install. A rolling update is for hosts, since it keeps their quorum.</summary>
    public const string Candidates =
        "proxmox_role!='host'&&watch_only==false&&update_policy!='ignored'"
        + "&&(update_status=='pending'||other_updates>0||applications_state=='needs-work')";

    private const int MostListed = 100;
    private const int PerPage = 1000;

    private readonly string[]? named;

    private FleetUpdates(string filter, string[]? named)
    {
        Filter = filter;
        this.named = named;
    }

    /// <summary>The machines that are meant.</summary>
    public string Filter { get; }

    /// <summary>How many they are, also those that would get nothing.</summary>
    public int Total { get; private set; }

    /// <summary>Each of them; null when they are too many, or could not be read.</summary>
    public IReadOnlyList<FleetMachine>? Machines { get; private set; }

    /// <summary>The first hosts and machines whose agents only watch. They and their guests are no candidates.</summary>
    public IReadOnlyList<string> Watching { get; private set; } = [];

    /// <summary>Why nothing is known; null when all was read.</summary>
    public ApiProblem? Problem { get; private set; }

    /// <summary>Reads the machines, their updates and their holds.</summary>
    /// <param name="client">The API.</param>
    /// <param name="filter">Which machines.</param>
    /// <param name="named">The ids of those among them that are meant; null for all.</param>
    public static async Task<FleetUpdates> Read(IDashboardClient client, string filter, IReadOnlyCollection<string>? named = null)
    {
        var fleet = new FleetUpdates(filter, named?.ToArray());
        var ofNamed = string.Join("||", (named ?? []).Select(id => $"id=={AgentFilter.Quote(id)}"));
        var query = $"filter={Uri.EscapeDataString(ofNamed.Length is > 0 and <= AgentFilter.MaxLength ? ofNamed : filter)}";
        var (rows, total, problem) = await AgentRows.ReadPage(client, $"sort=name&{query}", 0, MostListed);
        fleet.Problem = problem;
        fleet.Total = named?.Count ?? total ?? 0;
        var watching = fleet.ListIn<JsonElement>(await client.Get(AgentRows.Watching));
        fleet.Watching = [.. watching.Select(AgentRows.Read).Select(AgentRow.NameOf)];
        if (fleet.Problem is not null || fleet.Total is 0 || total > MostListed)
        {
            fleet.Machines = fleet.Problem is null && fleet.Total is 0 ? [] : null;
            return fleet;
        }

        var updates = (await fleet.ReadPages<PendingUpdate>(client, $"/api/updates?{query}")).ToLookup(update => update.AgentId);
        var items = (await fleet.ReadPages<ApplicationRow>(client, $"/api/applications?{query}")).ToLookup(item => item.AgentId);
        var holds = fleet.ListIn<HoldView>(await client.Get(HoldRelease.Path)).ToLookup(hold => hold.AgentId);
        var groups = fleet.ListIn<GroupView>(await client.Get("/api/groups"));
        if (fleet.Problem is not null)
        {
            return fleet;
        }

        var machines = new List<FleetMachine>();
        var meant = rows.Where(row => named?.Contains(row.Id) is not false);
        foreach (var row in meant.Where(row => row is not GuestRow { VmAgent: not null } && AgentRows.TakesUpdates(row)))
        {
            var own = holds[row.Id].Concat(row is MachineRow { ProxmoxVm: { } vm } ? holds[vm] : []);
            var needs = HelperNeeds.Of(row, items[row.Id], protection: null);
            var selection = new UpdateSelection();
            selection.Take(updates[row.Id], own, UpdateSelection.HoldingGroups(groups, row), items[row.Id], needs.CanRun);
            machines.Add(new(row, selection, needs));
        }

        fleet.Machines = machines;
        return fleet;
    }

    /// <summary>Reads whether each machine gets a snapshot. That is a call for each, so only a dialog asks.</summary>
    public async Task ReadProtections(IDashboardClient client, DateTimeOffset now)
    {
        foreach (var machine in (Machines ?? []).Where(machine => UpdateSaving.IsForRole(machine.Row.ProxmoxRole)))
        {
            machine.Protection.Take(await client.Get(UpdateSaving.PathOf(machine.Row.Id)), now);
        }
    }

    /// <summary>The machines that would get something, with what they would get.</summary>
    public IReadOnlyList<(FleetMachine Machine, FreeUpdate[] Updates)> Getting(InstallChoice choice)
    {
        string[] skipped = [.. Skipped(choice)];
        var reached = (Machines ?? []).Where(machine => IsReached(machine.Row));
        return [.. reached.Select(machine => (Machine: machine, Updates: Of(machine))).Where(one => one.Updates is not [])];

        bool IsReached(AgentRow row) =>
            row.Status is "running" or "online" || (row.Status is "stopped" && choice.Switches.Contains("start_stopped"));

        FreeUpdate[] Of(FleetMachine machine) =>
        [
            .. machine.Selection.Selected
                .Where(update => (update.Security || !choice.SecurityOnly) && choice.Packages?.Contains(update.Name) is not false)
                .Where(update => !HoldChecks.Covers(skipped, update.Name)),
        ];
    }

    /// <summary>How many machines would get something, such as <c>3 machines</c>.</summary>
    public string CountWords(InstallChoice choice) =>
        Machines is null ? $"up to {Show.Count(Total, "machine")}" : Show.Count(Getting(choice).Count, "machine");

    /// <summary>True when no machine would get anything.</summary>
    public bool HasNothing(InstallChoice choice) => Machines is not null && Getting(choice) is [];

    /// <summary>The body of the request. What no list has shown, no helper script is run for.</summary>
    public Dictionary<string, object?> Body(InstallChoice choice)
    {
        if (Machines is null)
        {
            var unlisted = choice.For(UnlistedSources(choice));
            return named is null ? unlisted.Body("filter", Filter) : unlisted.Body("agent_ids", named);
        }

        var getting = Getting(choice);
        var sources = getting.SelectMany(one => one.Updates).Select(update => update.Source);
        string[] ids = [.. getting.Select(one => one.Machine.Row.Id)];
        return (choice with { Exclusions = [.. Skipped(choice)] }).For(sources).Body("agent_ids", ids);
    }

    /// <summary>The sources of machines that are too many to list.</summary>
    public static IEnumerable<string> UnlistedSources(InstallChoice choice) =>
        choice.Packages?.Select(SourcePatterns.SourceOf) ?? UpdateSourceList.All
            .Where(kind => kind.HasSecurityUpdates || (kind.VersionsAreDigests && !choice.SecurityOnly)).Select(kind => kind.Name);

    // A batch has one list for all machines. Without these names it would also run commands for which no newer version is known.
    private IEnumerable<string> Skipped(InstallChoice choice)
    {
        var optional = (Machines ?? []).SelectMany(machine => machine.Selection.Free).Where(update => update.IsOptional);
        return choice.Exclusions.Select(SourcePatterns.Read).Union(optional.Select(update => update.Name));
    }

    private T[] ListIn<T>(ApiAnswer answer)
    {
        Problem ??= answer.Problem;
        return answer.IsOk ? answer.Read<T[]>() : [];
    }

    private async Task<List<T>> ReadPages<T>(IDashboardClient client, string path)
    {
        var all = new List<T>();
        for (var page = 1; all.Count == (page - 1) * PerPage; page++)
        {
            all.AddRange(ListIn<T>(await client.Get($"{path}&page={page}&per_page={PerPage}")));
        }

        return all;
    }
}

/// <summary>One machine of <see cref="FleetUpdates"/>.</summary>
/// <param name="Row">The machine.</param>
/// <param name="Selection">Its updates.</param>
/// <param name="Needs">What its applications still need.</param>
public sealed record FleetMachine(AgentRow Row, UpdateSelection Selection, HelperNeeds Needs)
{
    /// <summary>Its protection, once a dialog has asked.</summary>
    public Reading<ProtectionView> Protection { get; } = new();

    /// <summary>Whether it gets a snapshot before these updates.</summary>
    public UpdateSaving SavingFor(FreeUpdate[] updates) => UpdateSaving.Of(Row.ProxmoxRole, Protection, updates);
}
