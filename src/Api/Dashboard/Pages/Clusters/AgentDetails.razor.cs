using System.Text.Json;
using Microsoft.AspNetCore.Components;
using MudBlazor;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Pages.PackageHolds;
using NannyOrleans.Api.Dashboard.Pages.Patching;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Groups;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Contracts.Reboots;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Dashboard.Pages.Clusters;

/// <summary>What a machine's page reads, and what its buttons do. Each machine needs an instance of its own.</summary>
public partial class AgentDetails
{
    private static readonly TimeSpan GroupsStand = TimeSpan.FromSeconds(30);

    private readonly Reading<JsonDocument> found = new();
    private readonly Reading<GroupView[]> groups = new();
    private readonly Reading<IReadOnlyList<PendingUpdate>> updates = new();
    private readonly Reading<IReadOnlyList<PatchView>> history = new();
    private readonly Reading<IReadOnlyList<HoldView>> holds = new();
    private readonly Reading<IReadOnlyList<ApplicationRow>> applications = new();
    private readonly Reading<ProtectionView> protection = new();
    private readonly UpdateSelection selection = new();
    private HelperNeeds helperNeeds = HelperNeeds.None;
    private AgentRow? row;
    private AgentTable? guests;
    private string? console;
    private bool isSending;

    /// <summary>Its id, or any short form of it.</summary>
    [Parameter, EditorRequired]
    public string Id { get; set; } = string.Empty;

    /// <inheritdoc/>
    protected override IEnumerable<Topic> Topics =>
    [
        new(Topic.Cluster, Cluster?.Value), new(Topic.Metrics, Cluster?.Value), new(Topic.Operation, Cluster?.Value), new(Topic.Holds),
        new(ChangeKind.Schedules),
    ];

    [Inject]
    private IDialogService Dialogs { get; set; } = null!;

    [Inject]
    private NavigationManager Navigation { get; set; } = null!;

    [CascadingParameter]
    private TimeZoneInfo? Zone { get; set; }

    private IEnumerable<PatchView> OpenTasks => (history.Value ?? []).Where(task => task.CompletedAt is null);

    // The oldest is the one that runs; the others wait for it.
    private PatchView? Running => OpenTasks.LastOrDefault();

    private bool IsInstalling => isSending || OpenTasks.Any(task => task.Mode is PatchMode.Apply);

    private string Api => $"/api/agents/{Uri.EscapeDataString(row?.Id ?? Id)}";

    // A guest's id begins with its cluster's; a host's or machine's is its agent's, which does not.
    private ClusterId? Cluster => ClusterId.TryParse((row?.Id ?? Id).Split('-')[0], null, out var cluster) ? cluster : null;

    private bool MayOperate => May(Permissions.Operate);

    private bool MayChangeSettings => Rights.Everywhere.HasFlag(Permissions.Administer);

    // Most machines have none, and their pages do not ask.
    private bool MayHaveApplications =>
        row?.Facets?.Applications is { Code: not (FacetCode.NoApplications or FacetCode.NotCovered) } && row is not HostRow;

    private UpdateSaving Saving => UpdateSaving.Of(row!.ProxmoxRole, protection, [.. selection.Selected]);

    private int SelectedPackages => selection.Selected.Count(update => update.Source is SourceName.Packages);

    /// <inheritdoc/>
    protected override async Task Load()
    {
        if (!await Read(found, $"/api/agents/{Uri.EscapeDataString(Id)}"))
        {
            return;
        }

        row = AgentRows.Read(found.Value!.RootElement);
        var id = Uri.EscapeDataString(row.Id);
        await Task.WhenAll(
            ReadUpdates(id),
            FindConsole(),
            Read(history, $"/api/patches?agent_id={id}&per_page=5"),
            guests?.Reload() ?? Task.CompletedTask);
    }

    private static string PageOfTask(JsonElement answer) => $"/operations/{answer.GetProperty("id").GetString()}";

    private bool May(Permissions powers) => (Cluster is { } cluster ? Rights.On(cluster) : Rights.Anywhere).HasFlag(powers);

    private async Task ReadUpdates(string id)
    {
        await Task.WhenAll(
            Read(updates, $"/api/updates?agent_id={id}&per_page=1000"),
            Read(holds, $"{HoldRelease.Path}?agent_id={id}"),
            MayHaveApplications ? Read(applications, $"/api/applications?agent_id={id}&per_page=1000") : Task.CompletedTask,
            UpdateSaving.IsForRole(row!.ProxmoxRole) ? Read(protection, UpdateSaving.PathOf(row.Id)) : Task.CompletedTask);
        TakeUpdates();

        // Groups are costly to read in a large fleet: the first bytes do not wait for them, and not every sample reads them.
        var hasRows = selection.Updates.Count + selection.Applications.Count > 0;
        if (RendererInfo.IsInteractive && hasRows && Clock.GetUtcNow() - groups.At > GroupsStand)
        {
            await Read(groups, "/api/groups");
            TakeUpdates();
        }
    }

    private void TakeUpdates()
    {
        var items = MayHaveApplications ? applications.Value ?? [] : [];
        var ownGroups = UpdateSelection.HoldingGroups(groups.Value, row!);
        helperNeeds = HelperNeeds.Of(row!, items, protection.Value);
        selection.Take(updates.Value, holds.Value, ownGroups, items, helperNeeds.CanRun);

        // Whoever has held an application, or only watches, is not asked for permissions.
        if (row!.WatchOnly || items.All(item => !UpdateSourceKind.Of(item.Source).NeedsCommands || selection.IsHeld(item.Name)))
        {
            helperNeeds = HelperNeeds.None;
        }
    }

    // Proxmox VE's own page of it is on any host of its cluster; the address of its own host is one that is known.
    private async Task FindConsole()
    {
        var host = row switch
        {
            HostRow own => own,
            GuestRow { ProxmoxParentHost: { } parent } when await Client.Get($"/api/agents/{parent}") is { IsOk: true } answer =>
                AgentRows.Read(answer.Read()) as HostRow,
            _ => null,
        };
        console = ProxmoxPage.Of(row!, host?.IpAddress);
    }

    private async Task Follow(ApiAnswer answer, Func<JsonElement, string> page)
    {
        await Told(answer);
        if (answer.IsOk)
        {
            Navigation.NavigateTo(page(answer.Read()));
        }
    }

    private async Task Check()
    {
        var hasOthers = MayHaveApplications && (selection.Applications.Count > 0 || row!.OtherUpdateStatus is not null);
        var check = new PatchRequest(row!.Id, "dry-run") { Sources = hasOthers ? ["all"] : null };
        await Do(HttpMethod.Post, "/api/patches", check, "Checking for updates.");
    }

    private async Task AllowCommands()
    {
        var path = $"/api/guest-settings/{Uri.EscapeDataString(row!.Id)}";
        var answer = await Client.Get(path);
        if (answer.IsOk)
        {
            var own = answer.Read<GuestSettingsView>().Spec;
            answer = await Client.Send(HttpMethod.Put, path, own with
            {
                AllowCommands = helperNeeds.Codes.Contains(ApplicationRow.AllowCommands) ? true : own.AllowCommands,
                AskForges = helperNeeds.Codes.Contains(ApplicationRow.AskForges) ? true : own.AskForges,
            });
        }

        if (!answer.IsOk)
        {
            await Told(answer);
            return;
        }

        var check = new PatchRequest(row.Id, "dry-run") { Source = UpdateSourceList.OfGuestSettings.Name };
        await Do(HttpMethod.Post, "/api/patches", check, "Allowed. Its applications are checked again.");
    }

    private async Task Hold(string package)
    {
        var hold = new { agent_id = row!.Id, package_names = new[] { package } };
        await Do(HttpMethod.Post, HoldRelease.Path, hold, $"{Show.Line(package, 128)} is held.");
    }

    private async Task Release(string package)
    {
        if (await HoldRelease.Package(Client, Dialogs, selection.Holds, package) is { } answer)
        {
            await Told(answer, $"Hold released: {HoldRelease.NameOf(package)}");
        }
    }

    private async Task ReleaseAll(IReadOnlyList<HoldView> released)
    {
        if (await HoldRelease.Whole(Client, released) is { } answer)
        {
            await Told(answer, "The holds are released.");
        }
    }

    private async Task InstallWith()
    {
        var title = $"Install updates on {AgentRow.NameOf(row!)}";
        RenderFragment forecast = page => page.AddContent(0, Show.Line(Saving.Words, 1000));
        if (await InstallDialog.Ask(Dialogs, title, selection.Choice, Zone, Send, forecast) is { } started)
        {
            Navigation.NavigateTo(started);
        }
    }

    private async Task Rehearse()
    {
        if (await HaPauseQuestion.Ask(Dialogs, [row!]) is { } pausesHa)
        {
            var order = selection.Choice.For([SourceName.Packages]).BodyOfRehearsal(row!.Id, pausesHa);
            await Follow(await Client.Send(HttpMethod.Post, "/api/patches", order), InstallDialog.PageOf);
        }
    }

    private async Task Install()
    {
        if (IsInstalling)
        {
            return;
        }

        // The page goes on reading while the question is open.
        var choice = selection.Choice;
        isSending = true;
        try
        {
            var question = $"Install {Show.Count(selection.Count, "update")} on {AgentRow.NameOf(row!)}?";
            if (Saving.IsSaved || await Dialogs.Confirm(question, Saving.Words, "Install"))
            {
                await Follow(await Send(choice), InstallDialog.PageOf);
            }
        }
        finally
        {
            isSending = false;
        }
    }

    // All that was listed, and nothing else: where the last check is a list that an installation can be held to.
    private async Task<ApiAnswer> Send(InstallChoice choice)
    {
        var order = choice.StartAt is null ? choice.Body("agent_id", row!.Id) : choice.Body("agent_ids", new[] { row!.Id });
        if (choice is { IsPlain: true, Source: null } && await PlansFor(choice.Sources ?? [SourceName.Packages]) is { } plans)
        {
            order = plans is [var plan]
                ? new() { ["agent_id"] = row.Id, ["mode"] = "apply", ["plan"] = plan }
                : new()
                {
                    ["agent_ids"] = new[] { row.Id },
                    ["mode"] = "apply",
                    ["sources"] = choice.Sources,
                    ["plans"] = new Dictionary<string, string> { [row.Id] = string.Join(',', plans) },
                };
        }

        return await Client.Send(HttpMethod.Post, "/api/patches", order);
    }

    // Null unless each source has one.
    private async Task<List<string>?> PlansFor(IEnumerable<string> sources)
    {
        var plans = new List<string>();
        foreach (var source in sources)
        {
            var last = source is SourceName.Packages
                ? row!.UpdateOperation
                : selection.Applications.FirstOrDefault(item => item.Source == source)?.Operation?.Value;
            if (last is null || !await IsPlan(last, source))
            {
                return null;
            }

            plans.Add(last);
        }

        return plans;
    }

    private async Task<bool> IsPlan(string task, string source)
    {
        var answer = await Client.Get($"/api/patches/{task}");
        if (!answer.IsOk)
        {
            return false;
        }

        // What is held by now is no part of what is installed, and a list from before that would not fit.
        var check = answer.Read<PatchView>();
        var heldNow = selection.Holds.SelectMany(hold => hold.PackageNames).Where(IsOfSource).ToHashSet();
        return check is { Mode: PatchMode.DryRun, Status: OperationStatus.Succeeded, SecurityOnly: false } && !check.Work.IsOfRelease()
            && heldNow.SetEquals(check.Exceptions.SelectMany(hold => hold.PackageNames).Where(IsOfSource));

        bool IsOfSource(string name) => SourcePatterns.Reaches(name, source);
    }

    private async Task Restart()
    {
        var name = AgentRow.NameOf(row!);
        var effects = row switch
        {
            HostRow { IsStandalone: true } => "All its guests are down until it is back, which usually takes about 5 minutes.",
            HostRow => "All guests on this node go down with it, and the cluster loses its vote meanwhile. "
                + "A rolling update migrates them first, and keeps quorum.",
            _ => "It is shut down and started again, which interrupts everything that runs in it.",
        };
        if (!await Dialogs.Confirm($"Reboot {name}?", effects, "Reboot", dangerous: true))
        {
            return;
        }

        var answer = await SendReboot(force: false);
        var gates = answer.Problem is { Code: RebootGates.NotReady } ? answer.Read<RefusedReboot>().Gates : null;
        if (gates is null)
        {
            await Follow(answer, PageOfTask);
        }
        else if (await RebootDialog.Ask(Dialogs, name, gates, May(Permissions.Force)))
        {
            await Follow(await SendReboot(force: true), PageOfTask);
        }
    }

    private Task<ApiAnswer> SendReboot(bool force) =>
        Client.Send(HttpMethod.Post, "/api/reboots", new RebootRequest(row!.Id, "asked for on the dashboard") { Force = force });

    private async Task Diagnose() => await Follow(await Client.Send(HttpMethod.Post, $"{Api}/diagnose", new { }), PageOfTask);

    private async Task SetPolicy(string? policy) =>
        await Do(HttpMethod.Patch, Api, new { update_policy = policy }, "The update policy is saved.");

    private async Task Describe()
    {
        if (await DescribeDialog.Ask(Dialogs, row!, May(Permissions.Administer)) is { } said)
        {
            await Do(HttpMethod.Patch, Api, said, "Saved.");
        }
    }

    private sealed record RefusedReboot(IReadOnlyList<GateResult> Gates);
}
