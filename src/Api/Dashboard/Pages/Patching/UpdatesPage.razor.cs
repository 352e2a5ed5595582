using Microsoft.AspNetCore.Components;
using MudBlazor;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Pages.Clusters;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Groups;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Domain.Updates;

namespace NannyOrleans.Api.Dashboard.Pages.Patching;

/// <summary>What the page of all updates reads, and how it has them installed.</summary>
public partial class UpdatesPage
{
    private const int PerPage = 50;

    private static readonly (string, string)[] Kinds = [("", "All updates"), ("true", "Only security")];

    private readonly Reading<IReadOnlyList<GroupView>> groups = new();
    private readonly Reading<FleetSummary> summary = new();
    private readonly Reading<IReadOnlyList<PendingPackage>> packages = new();
    private readonly Reading<IReadOnlyList<PendingUpdate>> missing = new();
    private readonly HashSet<string> chosen = new(StringComparer.Ordinal);
    private IReadOnlyList<AgentRow> rows = [];
    private FleetUpdates? installable;
    private ApiProblem? problem;
    private int? total;
    private string? question;

    [Inject]
    private IDialogService Dialogs { get; set; } = null!;

    [Inject]
    private NavigationManager Navigation { get; set; } = null!;

    [CascadingParameter]
    private TimeZoneInfo? Zone { get; set; }

    [SupplyParameterFromQuery(Name = "group")]
    private string? InGroup { get; set; }

    [SupplyParameterFromQuery(Name = "by")]
    private string? By { get; set; }

    [SupplyParameterFromQuery(Name = "security")]
    private string? Security { get; set; }

    [SupplyParameterFromQuery(Name = "tag")]
    private string? Tag { get; set; }

    [SupplyParameterFromQuery(Name = "package")]
    private string? Package { get; set; }

    /// <summary>A part of the name of a cluster, host or machine.</summary>
    [SupplyParameterFromQuery(Name = "q")]
    private string? Text { get; set; }

    [SupplyParameterFromQuery(Name = "page")]
    private string? AskedPage { get; set; }

    private int Page => Pager.Read(AskedPage);

    private bool IsByPackage => By is "package";

    private bool MayOperate => Rights.Anywhere.HasFlag(Permissions.Operate);

    private bool IsOfPackage => !IsByPackage && !string.IsNullOrEmpty(Package);

    private string Title => IsByPackage switch
    {
        true => "Updates by package",
        false when IsOfPackage => $"Machines that lack {Show.Line(Package, 128)}",
        false => "Updates",
    };

    private (string, string)[] Path => IsOfPackage ? [(With(("package", null), ("by", "package")), "Updates by package")] : [];

    private string? Summary
    {
        get
        {
            if (IsOfPackage || summary.Value is not { Patches: { } patches } fleet)
            {
                return null;
            }

            var sentences = new List<string>();
            if (patches.Pending > 0)
            {
                var security = patches.Security > 0 ? $", {Show.Number(patches.Security)} for security" : null;
                sentences.Add($"{Need(patches.Pending)} of packages{security}.");
            }

            if (fleet.Tally?.Applications.NeedsWork is > 0 and var behind)
            {
                sentences.Add($"Applications need attention on {Show.Count(behind, "machine")}.");
            }

            return sentences is [] ? null : string.Join(' ', sentences);
        }
    }

    private InstallChoice Shown => new([], Security is "true")
    {
        Packages = this switch { { IsByPackage: true } => [.. chosen], { IsOfPackage: true } => [Package!], _ => null },
    };

    private string? Count => IsByPackage switch
    {
        true when packages.Total is > 0 and var all => $"{Show.Count(all, "package")}, security first",
        false when IsOfPackage && missing.Total is > 0 and var all => Show.Count(all, "machine"),
        false when !IsOfPackage && total is > 0 and var all => $"{Show.Count(all, "machine")}, security first",
        _ => null,
    };

    private string None =>
        new[] { Tag, InGroup, Text, Package }.All(string.IsNullOrEmpty) && Security is not "true"
        ? summary.Value?.Patches switch
        {
            { UpToDate: 0, Pending: 0, Unknown: > 0 } => "No machine was checked yet.",
            { Pending: > 0 and var pending } => $"{Need(pending)}. The next check lists the packages.",
            { UpToDate: 0, Pending: 0 } => "There are no machines yet. Connect a host on the Overview.",
            _ => "No updates are pending on machines that were checked.",
        }
        : "No matches.";

    /// <inheritdoc/>
    protected override IEnumerable<Topic> Topics => [new(Topic.Cluster), new(Topic.Operation)];

    /// <inheritdoc/>
    protected override void OnParametersSet()
    {
        if (question != (question = $"{By} {Security} {Tag} {InGroup} {Package} {Text}"))
        {
            chosen.Clear(); // what is not on the screen any more is not meant
        }
    }

    /// <inheritdoc/>
    protected override async Task Load()
    {
        await Task.WhenAll(Read(summary, "/api/summary"), Read(groups, "/api/groups"));
        if (IsByPackage)
        {
            await Read(packages, $"/api/updates/packages?{QueryOf(Page, PerPage)}");
            return;
        }

        installable = MayOperate ? await FleetUpdates.Read(Client, Narrow(FleetUpdates.Candidates)) : null;
        if (Package is { Length: > 0 } package)
        {
            await Read(missing, Lacking(package, Page, PerPage));
            return;
        }

        (rows, total, problem) = await AgentRows.ReadPage(
            Client, $"sort=-security_updates,-pending_updates,name&filter={Uri.EscapeDataString(Listed)}", (Page - 1) * PerPage, PerPage);
    }

    private string LacksPackages =>
        Security is "true" ? "update_status=='pending'&&(security_updates>0||security_updates==null)" : "update_status=='pending'";

    private string LacksOthers => Security is "true"
        ? "other_update_status=='unknown'||other_update_status=='pending'&&other_security_updates!=0"
        : "other_update_status=='unknown'||other_update_status=='pending'";

    private string Listed => Narrow($"({LacksPackages}||{LacksOthers})");

    // Hosts are updated one after the other, with all that quorum asks for: not from here.
    private const string NoHosts = "proxmox_role!='host'";

    private static string Need(int machines) => $"{Show.Count(machines, "machine")} {(machines is 1 ? "needs" : "need")} updates";

    private static (string, string)[] Options(string all, IEnumerable<string>? names) =>
        [("", all), .. (names ?? []).Select(name => (name, Show.Line(name, 40)))];

    private static string PageOf(PendingUpdate update) =>
        $"/{(IsGuest(update) ? "guests" : "agents")}/{Uri.EscapeDataString(update.AgentId)}";

    private string Lacking(string package, int page, int size, string filter = "") =>
        $"/api/updates?package={Uri.EscapeDataString(package)}&{QueryOf(page, size, filter)}";

    private string QueryOf(int page, int size, string filter = "") =>
        $"page={page}&per_page={size}&security={(Security is "true" ? "true" : "false")}&filter={Uri.EscapeDataString(Narrow(filter))}";

    private string Narrow(params string[] also)
    {
        var part = string.IsNullOrWhiteSpace(Text) ? null : AgentFilter.Quote(Text.Trim());
        var members = groups.Value?.FirstOrDefault(group => group.Name == InGroup)?.Filter ?? "id==null";
        string[] all = [.. also, string.IsNullOrEmpty(InGroup) ? "" : $"({members})",
            string.IsNullOrEmpty(Tag) ? "" : $"tags=={AgentFilter.Quote(Tag)}",
            part is null ? "" : $"(name~{part}||pool~{part}||proxmox_cluster~{part}||proxmox_node_name~{part})"];
        return string.Join("&&", all.Where(one => one.Length > 0));
    }

    // A guest's id has its cluster, its kind and its number.
    private static bool IsGuest(PendingUpdate one) => one.AgentId.Contains('-', StringComparison.Ordinal);

    private void Choose(string id, bool isChosen) => _ = isChosen ? chosen.Add(id) : chosen.Remove(id);

    private async Task Install()
    {
        var shown = Shown;
        var named = IsByPackage || chosen.Count is 0 ? null : chosen;
        var fleet = await FleetUpdates.Read(Client, Narrow(FleetUpdates.Candidates), named);
        if (fleet.Problem is { } unread)
        {
            Snackbar.Add(Show.Line(unread.All, 2000), Severity.Error);
            return;
        }

        // A filter can't say which machines lack a package.
        if (fleet.Machines is null && named is null && shown.Packages is { } wanted)
        {
            if (await MachinesThatLack(wanted) is not { } lacking)
            {
                return;
            }

            fleet = await FleetUpdates.Read(Client, fleet.Filter, lacking);
        }

        if (await InstallDialog.Ask(Dialogs, Client, fleet, shown, Zone, Clock.GetUtcNow()) is { } started)
        {
            Navigation.NavigateTo(started);
        }
    }

    // Null when the list can't be read whole; the reader sees why.
    private async Task<HashSet<string>?> MachinesThatLack(IEnumerable<string> wanted)
    {
        var machines = new HashSet<string>();
        foreach (var package in wanted)
        {
            for (var (number, all) = (0, 1); number * MostOfPackage < all; number++)
            {
                var answer = await Client.Get(Lacking(package, number + 1, MostOfPackage, NoHosts));
                if (!answer.IsOk)
                {
                    await Told(answer);
                    return null;
                }

                machines.UnionWith(answer.Read<PendingUpdate[]>().Select(one => one.AgentId));
                all = answer.Total ?? 0;
            }
        }

        return machines;
    }

    private const int MostOfPackage = 1000;

    private string With(params (string Name, string? Value)[] changes)
    {
        var query = changes.ToDictionary(one => one.Name, one => (object?)one.Value);
        query["page"] = null;
        return Navigation.GetUriWithQueryParameters(query);
    }

    private static string? FindReleaseNotes(PendingUpdate update) =>
        UpdateSourceKind.Of(update.Source).AsksRegistries ? ReleaseNotes.FindAddress(repository: null, update.Origin) : null;
}
