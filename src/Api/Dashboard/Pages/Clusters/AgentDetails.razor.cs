using System.Text.Json;
using Microsoft.AspNetCore.Components;
using MudBlazor;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Pages.Exceptions;
using NannyOrleans.Api.Dashboard.Pages.Patching;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Groups;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Contracts.Reboots;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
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
    private readonly Reading<IReadOnlyList<ExceptionView>> holds = new();
    private readonly UpdateSelection selection = new();
    private readonly string formPlace = $"form-{Guid.NewGuid():N}";
    private AgentRow? row;
    private AgentTable? guests;
    private string? console;
    private (string Package, string Diagnosis)? changelog;
    private bool isSending;

    /// <summary>Its id, or any short form of it.</summary>
    [Parameter, EditorRequired]
    public string Id { get; set; } = string.Empty;

    /// <inheritdoc/>
    protected override IEnumerable<Topic> Topics =>
    [
        new(Topic.Cluster, Cluster?.Value), new(Topic.Metrics, Cluster?.Value), new(Topic.Operation, Cluster?.Value), new(Topic.Exceptions),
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

    private bool MayOperate => May(Powers.Operate);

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

    private bool May(Powers powers) => (Cluster is { } cluster ? Rights.On(cluster) : Rights.Anywhere).HasFlag(powers);

    private async Task ReadUpdates(string id)
    {
        await Task.WhenAll(
            Read(updates, $"/api/updates?agent_id={id}&per_page=1000"),
            Read(holds, $"{HoldRelease.Path}?agent_id={id}"),
            ReadApplications(id));

        string[] listed = [.. (applications.Value ?? []).Select(item => item.Name)];
        selection.Take(updates.Value, holds.Value, OwnGroups(), listed);

        // Groups are costly to read in a large fleet: the first bytes do not wait for them, and not every sample reads them.
        if (RendererInfo.IsInteractive && selection.Updates.Count + listed.Length > 0 && Clock.GetUtcNow() - groups.At > GroupsStand)
        {
            await Read(groups, "/api/groups");
            selection.Take(updates.Value, holds.Value, OwnGroups(), listed);
        }
    }

    private GroupSpec[] OwnGroups()
    {
        var holding = (groups.Value ?? []).Where(group => group.Spec.HeldPackages is [_, ..]);
        return [.. holding.Where(group => AgentFilter.ParseStored(group.Filter).Test?.Invoke(row!) is true).Select(group => group.Spec)];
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

    private async Task Check() =>
        await Do(HttpMethod.Post, "/api/patches", new PatchRequest(row!.Id, "dry-run"), "Checking for updates.");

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

    private async Task ReleaseAll(IReadOnlyList<ExceptionView> released)
    {
        if (await HoldRelease.Whole(Client, released) is { } answer)
        {
            await Told(answer, "The holds are released.");
        }
    }

    private async Task ReadChangelog(string package)
    {
        if (changelog?.Package == package)
        {
            changelog = null;
            return;
        }

        var answer = await Do(HttpMethod.Post, $"{Api}/diagnose?changelog={Uri.EscapeDataString(package)}");
        changelog = answer.IsOk ? (package, answer.Read().GetProperty("id").GetString()!) : null;
    }

    private async Task InstallWith()
    {
        var title = $"Install updates on {AgentRow.NameOf(row!)}";
        if (await InstallDialog.Ask(Dialogs, title, selection.Choice, Zone, Send) is { } started)
        {
            Navigation.NavigateTo(started);
        }
    }

    private async Task Rehearse()
    {
        if (await HaPauseQuestion.Ask(Dialogs, [row!]) is { } pausesHa)
        {
            var order = selection.Choice.BodyOfRehearsal(row!.Id, pausesHa);
            await Follow(await Client.Send(HttpMethod.Post, "/api/patches", order), InstallDialog.PageOf);
        }
    }

    private async Task Install()
    {
        if (IsInstalling)
        {
            return;
        }

        isSending = true;
        try
        {
            await Follow(await Send(selection.Choice), InstallDialog.PageOf);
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
        if (choice.IsPlain && row.UpdateOperation is { } last && await IsPlan(last))
        {
            order = new() { ["agent_id"] = row.Id, ["mode"] = "apply", ["plan"] = last };
        }

        return await Client.Send(HttpMethod.Post, "/api/patches", order);
    }

    private async Task<bool> IsPlan(string task)
    {
        var answer = await Client.Get($"/api/patches/{task}");
        if (!answer.IsOk)
        {
            return false;
        }

        // What is held by now is no part of what is installed, and a list from before that would not fit.
        var check = answer.Read<PatchView>();
        var heldNow = selection.Holds.SelectMany(hold => hold.PackageNames).ToHashSet();
        return check is { Mode: PatchMode.DryRun, Status: OperationStatus.Succeeded, SecurityOnly: false } && !check.Work.IsOfRelease()
            && heldNow.SetEquals(check.Exceptions.SelectMany(hold => hold.PackageNames));
    }

    private async Task Restart()
    {
        var name = AgentRow.NameOf(row!);
        var effects = row is HostRow
            ? "All guests on this host go down with it, and its cluster is without its vote meanwhile. "
                + "A rolling update restarts hosts one by one and keeps quorum."
            : "It is shut down and started again. What runs in it is interrupted.";
        if (!await Dialogs.Confirm($"Restart {name}?", effects, "Restart", dangerous: true))
        {
            return;
        }

        var answer = await SendRestart(force: false);
        var gates = answer.Problem is { Code: RestartGates.NotReady } ? answer.Read<RefusedRestart>().Gates : null;
        if (gates is null)
        {
            await Follow(answer, PageOfTask);
        }
        else if (await RestartDialog.Ask(Dialogs, name, gates, May(Powers.Force)))
        {
            await Follow(await SendRestart(force: true), PageOfTask);
        }
    }

    private Task<ApiAnswer> SendRestart(bool force) =>
        Client.Send(HttpMethod.Post, "/api/reboots", new RebootRequest(row!.Id, "asked for on the dashboard") { Force = force });

    private async Task Diagnose() => await Follow(await Client.Send(HttpMethod.Post, $"{Api}/diagnose", new { }), PageOfTask);

    private async Task Describe()
    {
        if (await DescribeDialog.Ask(Dialogs, row!, May(Powers.Administer)) is { } said)
        {
            await Do(HttpMethod.Patch, Api, said, "Saved.");
        }
    }

    private sealed record RefusedRestart(IReadOnlyList<GateResult> Gates);
}
