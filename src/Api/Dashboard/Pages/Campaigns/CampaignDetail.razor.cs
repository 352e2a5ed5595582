using Microsoft.AspNetCore.Components;
using MudBlazor;
using NannyOrleans.Api.Batches;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Batches;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Dashboard.Pages.Campaigns;

/// <summary>The page of one rolling update.</summary>
public partial class CampaignDetail
{
    private const int MostKept = 5000;
    private const int AtOnce = 1000; // as many as the API gives

    // The batches of the guests' updates. One that has ended is read once; null where there is none.
    private readonly Dictionary<JobId, BatchView?> batches = [];
    private Reading<CampaignView> campaign = new();
    private Reading<ClusterOverview> cluster = new();
    private Reading<CampaignPlan> plan = new();
    private List<CampaignEvent> events = [];
    private ApiProblem? eventsProblem;
    private ApiProblem? refusal;
    private DateTimeOffset readAt;
    private string? windowEnd;
    private string? shown;
    private int dropped;

    /// <summary>The cluster's id.</summary>
    [Parameter]
    public string Cluster { get; set; } = string.Empty;

    /// <summary>The campaign's id.</summary>
    [Parameter]
    public string Id { get; set; } = string.Empty;

    /// <inheritdoc/>
    protected override IEnumerable<Topic> Topics => [new(Topic.Campaign, Cluster), new(Topic.Cluster, Cluster)];

    [Inject]
    private IDialogService Dialogs { get; set; } = null!;

    [CascadingParameter]
    private TimeZoneInfo? Zone { get; set; }

    [SupplyParameterFromQuery(Name = "page")]
    private string? AskedPage { get; set; }

    private string Path => $"/api/clusters/{Uri.EscapeDataString(Cluster)}/campaigns/{Uri.EscapeDataString(Id)}";

    private string Title =>
        $"{(campaign.Value?.Order.Mode is PatchMode.DryRun ? "Check" : "Rolling update")} of “{cluster.Value?.Name ?? Cluster}”";

    /// <inheritdoc/>
    protected override void OnParametersSet()
    {
        if (shown != Path)
        {
            shown = Path;
            (campaign, cluster, plan, events) = (new(), new(), new(), []);
            (eventsProblem, refusal, dropped) = (null, null, 0);
            batches.Clear();
        }
    }

    /// <inheritdoc/>
    protected override async Task Load()
    {
        await Read(campaign, Path);
        readAt = Clock.GetUtcNow();
        if (campaign.Value is not { } read)
        {
            return;
        }

        if (cluster.Value is null)
        {
            await Read(cluster, $"/api/clusters/{Uri.EscapeDataString(Cluster)}");
        }

        if (plan.Value is null)
        {
            await Read(plan, $"{Path}/plan");
        }

        await ReadEvents();
        await Task.WhenAll(read.Nodes.Select(ReadBatch));
    }

    private static bool IsHeldBack(CampaignView one) => one.Status is CampaignStatus.Paused or CampaignStatus.Halted;

    // What has happened stays as it was: only what came since is asked for.
    private async Task ReadEvents()
    {
        var all = events;
        while (true)
        {
            var answer = await Client.Get($"{Path}/timeline?after={(all is [.., var last] ? last.Number : 0)}");
            eventsProblem = answer.Problem;
            if (!answer.IsOk || answer.Read<List<CampaignEvent>>() is not { Count: > 0 } more)
            {
                break;
            }

            all = [.. all, .. more];
            if (more.Count < AtOnce)
            {
                break;
            }
        }

        dropped += Math.Max(0, all.Count - MostKept);
        events = all.Count > MostKept ? all[^MostKept..] : all;
    }

    private async Task ReadBatch(NodeProgress node)
    {
        if (BatchIdOf(node) is not { } id || (batches.TryGetValue(id, out var known) && known is null or { Done: true }))
        {
            return;
        }

        var answer = await Client.Get($"{BatchEndpoints.Path}/{id}");
        var mayStillCome = node.Step <= NodeStep.PatchGuests; // the events may be newer than the step
        if (answer.IsOk)
        {
            batches[id] = answer.Read<BatchView>();
        }
        else if (answer.Status is StatusCodes.Status404NotFound && !mayStillCome)
        {
            batches[id] = null;
        }
    }

    private JobId? BatchIdOf(NodeProgress node) => events.Where(happened => happened.Node == node.Node)
        .SelectMany(happened => happened.Work ?? []).LastOrDefault(work => work.Kind is NodeWork.PatchGuests)?.Job;

    private BatchView? BatchOf(NodeProgress node) => BatchIdOf(node) is { } id ? batches.GetValueOrDefault(id) : null;

    private HostLine[] Lines(CampaignView one)
    {
        return [.. one.Nodes.Select(Line)];

        HostLine Line(NodeProgress node)
        {
            var planned = plan.Value?.Nodes.FirstOrDefault(other => other.Node == node.Node);
            var guests = BatchOf(node) is { } batch ? GuestTally.Of(batch) : null;
            return new(one, node, NodeStages.Of(node.Node, events), planned, guests, readAt);
        }
    }

    private GuestUpdate[] Updates(CampaignView one)
    {
        var current = one.Nodes.FirstOrDefault(node => node.Node == one.Current);
        return current is { Step: NodeStep.PatchGuests } && BatchOf(current) is { } batch ? GuestUpdate.Of(batch, plan.Value) : [];
    }

    // The update that runs or has failed, else that of the last host.
    private (string Task, string Machine)? Printing(CampaignView one)
    {
        if (Updates(one).FirstOrDefault(update => update.Task is not null) is { } guest)
        {
            return (guest.Task!, guest.Planned?.Name ?? guest.Id);
        }

        var host = events.SelectMany(happened => happened.Work ?? []).LastOrDefault(work => work.Kind is NodeWork.PatchNode);
        return host is null ? null : (host.Job.Value, host.Via.Value);
    }

    private async Task Pause()
    {
        const string Effects = "The step that is under way is finished, and nothing new begins until it is resumed.\n"
            + "A node whose guests have left may stay empty and in maintenance mode until then.";
        if (await Dialogs.Confirm("Pause the rolling update?", Effects, "Pause"))
        {
            await Ask("pause", null, "Paused.");
        }
    }

    private async Task Resume(CampaignView one)
    {
        var end = LocalTime.ToUtc(windowEnd, Zone ?? TimeZoneInfo.Utc);
        var effect = one.Status is CampaignStatus.Halted ? "What failed is tried again." : "It goes on where it was paused.";
        if (await Dialogs.Confirm("Resume the rolling update?", $"{effect}\nAll conditions are checked again first.", "Resume"))
        {
            await Ask("resume", end is null ? null : new ResumeRequest(end), "Resumed.");
        }
    }

    private async Task Skip(CampaignView one, FailedGuest guest)
    {
        var name = Show.Line(guest.Name, 80);
        var next = one.HaltedAt.Count > 1 ? "It stays halted at the other guests." : "It goes on at once.";
        var text = $"This rolling update does not update {name}. The guest still migrates or stops when its host reboots.\n{next}";
        if (await Dialogs.Confirm($"Skip {name}?", text, "Skip this guest"))
        {
            await Ask("skip", new SkipRequest(guest.Id), $"{name} is skipped.");
        }
    }

    private async Task Skip(CampaignView one, HaltedHost host)
    {
        var isUpdated = one.Nodes.Any(node => node.Node == host.Node && node.PatchedAt is not null);
        var left = isUpdated ? "keeps its updates, and is not rebooted" : "is not updated and not rebooted";
        var text = $"{host.Node} {left}. Its guests stay where they are.\nThe next node begins at once, if the cluster is healthy.";
        if (await Dialogs.Confirm($"Skip {host.Node}?", text, "Skip this node"))
        {
            await Ask("skip-host", new SkipHostRequest(host.Node.Value), $"{host.Node} is skipped.");
        }
    }

    private async Task End()
    {
        const string Effects = "No further step starts, and running steps stop where they can.\n"
            + "Maintenance mode and Ceph's flags come off and guests migrate back. Installed updates stay.\n"
            + "The rolling update can't be resumed afterwards.";
        var first = campaign.Value?.HeldHost is { } held
            ? $"It first waits until {held.Node} is online and dpkg has finished. No reboot may be pending.\n"
            : null;
        if (await Dialogs.Confirm("End the rolling update?", first + Effects, "End", dangerous: true))
        {
            await Ask("abort", null, "Ending.");
        }
    }

    private async Task Approve(CampaignView one, NodeProgress node)
    {
        var text = "Its guests migrate away or stop, it reboots, and they come back. That may begin at once.\n"
            + $"{one.Order.RequestedBy} started the rolling update.";
        if (await Dialogs.Confirm($"Approve the reboot of {node.Node}?", text, "Approve the reboot", dangerous: true))
        {
            await Ask("approve", new ApproveRequest(node.Node.Value), $"The reboot of {node.Node} is approved.");
        }
    }

    private async Task GoOn(HeldHost host)
    {
        const string Effects = "It waits until the node is online, dpkg has finished, no reboot is pending and Ceph is healthy.\n"
            + "Then the guests migrate back, and the next node is drained.";
        if (await Dialogs.Confirm($"Is your work on {host.Node} done?", Effects, "Go on"))
        {
            await Ask("approve", new ApproveRequest(host.Node.Value), $"It goes on when {host.Node} is well.");
        }
    }

    private async Task GiveUp(HeldHost host)
    {
        const string Effects = "The rolling update ends at once. Maintenance mode and Ceph's flag stay set, and no guest migrates back.\n"
            + "This page then lists the commands that remove them.";
        if (await Dialogs.Confirm($"Stop waiting for {host.Node}?", Effects, "Stop waiting", dangerous: true))
        {
            await Ask("skip-host", new SkipHostRequest(host.Node.Value), "Ended.");
        }
    }

    private async Task Ask(string action, object? body, string done) =>
        refusal = (await Do(HttpMethod.Post, $"{Path}/{action}", body, done)).Problem;
}
