using Microsoft.AspNetCore.Components;
using MudBlazor;
using NannyOrleans.Api.Batches;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Pages.PackageHolds;
using NannyOrleans.Api.Dashboard.Pages.Patching;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Batches;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;

namespace NannyOrleans.Api.Dashboard.Pages.ReleaseUpgrades;

/// <summary>A page that plans, rehearses and starts release upgrades, of one container or of many.</summary>
public abstract class UpgradesPage : LivePage
{
    // Routine checks are not in a machine's list, so these reach back for months.
    private const int MostTasks = 30;
    private const int MostPlanned = 20;

    private readonly Reading<BatchView> batch = new();
    private BatchView[] planned = [];

    /// <summary>The batch that was started here. Only it knows of a container that was refused, or waits for its group.</summary>
    [SupplyParameterFromQuery(Name = "batch")]
    protected string? AskedBatch { get; set; }

    /// <summary>Where the reader is.</summary>
    [CascadingParameter]
    protected TimeZoneInfo? Zone { get; set; }

    /// <summary>Changes the address.</summary>
    [Inject]
    protected NavigationManager Navigation { get; set; } = null!;

    /// <summary>True while a request is on its way: a second click must not start a second task.</summary>
    protected bool IsSending { get; private set; }

    /// <summary>Why some tasks could not be read; null when all were.</summary>
    protected ApiProblem? UnreadTasks { get; private set; }

    [Inject]
    private IDialogService Dialogs { get; set; } = null!;

    /// <summary>Whether the person may have something done with a container.</summary>
    protected bool MayOperate(AgentRow row) => Targets.ClusterOf(row.Id) is { } cluster && Rights.On(cluster).HasFlag(Permissions.Operate);

    /// <summary>Reads the tasks of containers, and the batches that have none yet.</summary>
    protected async Task<UpgradeStory[]> ReadStories(IEnumerable<AgentRow> rows)
    {
        UnreadTasks = null;
        await Task.WhenAll(ReadBatch(), ReadPlanned());
        return await Task.WhenAll(rows.Select(ReadStory));
    }

    /// <summary>Why the batch of this page has not started a task on a container; null when it has, or will not be asked to.</summary>
    protected (string Text, Mood Mood)? NotStarted(AgentRow row)
    {
        if (AskedBatch is null || batch.Value is not { } whole || whole.StartAt > Clock.GetUtcNow())
        {
            return null;
        }

        return whole.Targets.FirstOrDefault(target => target.AgentId == row.Id) switch
        {
            { Refusal: { } refusal } => ($"Not started: {refusal.Message}", Mood.Bad),
            { Status: "waiting" } waiting => ($"Waiting for {waiting.WaitingFor ?? "its turn"}.", Mood.Waiting),
            _ => null,
        };
    }

    /// <summary>The upgrade of a container that starts later; null for none.</summary>
    protected (DateTimeOffset At, string Page)? PlannedFor(AgentRow row)
    {
        var own = planned.FirstOrDefault(later => later.Targets.Any(target => target.AgentId == row.Id && target.Refusal is null));
        return own?.StartAt is { } start ? (start, $"/operations?batch={own.Id}") : null;
    }

    /// <summary>Has plans made, or the upgrade tried on copies. Neither changes a container, so only a pause of HA is asked for.</summary>
    protected async Task StartPlans(IEnumerable<UpgradeStory> stories, bool rehearse)
    {
        if (IsSending)
        {
            return;
        }

        IsSending = true;
        try
        {
            AgentRow[] rows = [.. stories.Select(story => story.Row)];
            if (await HaPauseQuestion.Ask(Dialogs, rehearse ? rows : []) is not { } pausesHa)
            {
                return;
            }

            var order = new PatchRequest(Mode: "dry-run")
            {
                AgentIds = [.. rows.Select(row => row.Id)],
                Source = SourceName.Release,
                Rehearse = rehearse,
                PauseHa = pausesHa,
            };
            if (await Do(HttpMethod.Post, "/api/patches", order) is { IsOk: true } answer)
            {
                Follow(answer.Read<BatchView>().Id);
            }
        }
        finally
        {
            IsSending = false;
        }
    }

    /// <summary>Asks, and starts the upgrades, each held to its plan.</summary>
    /// <returns>Their batch; null when none was started.</returns>
    protected async Task<string?> StartUpgrades(IReadOnlyList<UpgradeStory> stories)
    {
        var plans = stories.ToDictionary(story => story.Row.Id, string? (story) => story.HeldTo);
        var order = new PatchRequest(Mode: "apply") { AgentIds = [.. plans.Keys], Source = SourceName.Release, Plans = plans };
        var answer = await UpgradeDialog.Ask(Dialogs, stories, Zone, Send);
        return answer?.Read<BatchView>().Id;

        Task<ApiAnswer> Send(string? start, bool isKept) => Client.Send(
            HttpMethod.Post, "/api/patches", order with { StartAt = start, Protection = isKept ? UpgradeRepairs.Keeping : null });
    }

    /// <summary>Releases the hold that an earlier upgrade has left, and has a new plan made. A person's hold stays.</summary>
    protected async Task TryAgain(UpgradeStory story)
    {
        var holds = await Client.Get($"{HoldRelease.Path}?agent_id={Uri.EscapeDataString(story.Row.Id)}");
        if (!holds.IsOk)
        {
            await Told(holds);
            return;
        }

        foreach (var hold in holds.Read<HoldView[]>().Where(hold => hold.OfRollback && hold.AgentId == story.Row.Id))
        {
            if (await HoldRelease.Name(Client, hold, ReleaseStep.Item) is { IsOk: false } refused)
            {
                await Told(refused);
                return;
            }
        }

        await StartPlans([story], rehearse: false);
    }

    /// <summary>Puts a batch into the address.</summary>
    protected void Follow(string id) => Navigation.NavigateTo(Navigation.GetUriWithQueryParameter("batch", id), replace: true);

    private async Task ReadBatch()
    {
        if (AskedBatch is { Length: > 0 } id)
        {
            await Read(batch, $"{BatchEndpoints.Path}/{Uri.EscapeDataString(id)}");
        }
    }

    private async Task ReadPlanned()
    {
        var all = new Reading<PlannedBatch[]>();
        await Read(all, $"{BatchEndpoints.Path}/planned");
        UnreadTasks ??= all.Problem;
        var found = new List<BatchView>();
        var upgrades = (all.Value ?? []).Where(later => later.Work is WorkKind.ReleaseUpgrade);
        foreach (var later in upgrades.Take(MostPlanned))
        {
            var whole = new Reading<BatchView>();
            if (await Read(whole, $"{BatchEndpoints.Path}/{later.Id}"))
            {
                found.Add(whole.Value!);
            }
        }

        planned = [.. found];
    }

    private async Task<UpgradeStory> ReadStory(AgentRow row)
    {
        var tasks = new Reading<PatchView[]>();
        if (!await Read(tasks, $"/api/patches?agent_id={Uri.EscapeDataString(row.Id)}&per_page={MostTasks}"))
        {
            UnreadTasks ??= tasks.Problem;
            return new(row) { IsUnread = true };
        }

        var story = UpgradeStory.Of(row, tasks.Value!);
        if (story.Running is not { } running)
        {
            return story;
        }

        // The list is the history's, which does not get each step.
        var now = new Reading<PatchView>();
        await Read(now, $"/api/patches/{running.OperationId}");
        return UpgradeStory.Of(row, tasks.Value!.Select(task => task.OperationId == running.OperationId ? now.Value ?? task : task));
    }
}
