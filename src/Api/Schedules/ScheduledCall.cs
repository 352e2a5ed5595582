using System.Text.Json;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Contracts.Reboots;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Schedules;

/// <summary>Reads a schedule's options as the request of the call that it makes, so that both always take the same.</summary>
internal static class ScheduledCall
{
    private static readonly string[] OwnFields =
        ["mode", "agent_id", "agent_ids", "filter", "plan", "plans", "start_at", "window_end", "force", "download"];

    /// <summary>Adds the options to a schedule, and notes what is wrong with each.</summary>
    public static Schedule Read(
        Dictionary<string, string[]> errors, Dictionary<string, JsonElement> options, UpdateSources sources, Schedule schedule)
    {
        IReadOnlyDictionary<string, string[]> wrong = options.Keys.Intersect(OwnFields, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(field => field, string[] (_) => ["The schedule decides this itself. Remove the field."]);
        var own = options.Where(option => option.Key.Equals(ExploitedFixes.Option, StringComparison.OrdinalIgnoreCase)).ToArray();
        errors.Check(
            $"options.{ExploitedFixes.Option}",
            own.All(option => option.Value.ValueKind is JsonValueKind.True or JsonValueKind.False or JsonValueKind.Null),
            "It must be true or false.");
        try
        {
            if (wrong.Count is 0 && !errors.ContainsKey("action"))
            {
                var ofCall = options.ExceptBy(own.Select(option => option.Key), option => option.Key).ToDictionary();
                (schedule, wrong) = Read(schedule with { Options = JsonSerializer.Serialize(ofCall) }, sources);
            }
        }
        catch (JsonException malformed)
        {
            errors[$"options{malformed.Path?.TrimStart('$')}"] = [Problems.Plain(malformed)];
        }

        foreach (var (field, problems) in wrong)
        {
            errors[$"options.{field}"] = problems;
        }

        return own.Any(option => option.Value.ValueKind is JsonValueKind.True) ? schedule.WithExploitedOnly() : schedule;
    }

    private static (Schedule, IReadOnlyDictionary<string, string[]>) Read(Schedule schedule, UpdateSources sources)
    {
        if (schedule.Action is ScheduleAction.Campaign)
        {
            var campaign = JsonBody<CampaignRequest>.Parse(schedule.Options) with { Mode = "apply" };
            return Campaign(schedule, campaign);
        }

        if (schedule.Action is ScheduleAction.Reboot)
        {
            return Reboot(schedule);
        }

        var options = JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(schedule.Options)!;
        if (schedule.Action is ScheduleAction.PatchGuests && options.Remove(NightlyRuns.Option, out var nightly))
        {
            if (nightly.ValueKind is not (JsonValueKind.Null or JsonValueKind.True or JsonValueKind.False))
            {
                return (schedule, new Dictionary<string, string[]> { [NightlyRuns.Option] = ["It must be true or false."] });
            }

            schedule = schedule with { Patch = schedule.Patch with { IsNightly = nightly.ValueKind is JsonValueKind.True } };
        }

        var mode = schedule.Action is ScheduleAction.Check ? "dry-run" : "apply";
        var patch = JsonBody<PatchRequest>.Parse(JsonSerializer.Serialize(options)) with { AgentId = "each", Mode = mode };
        return Patch(schedule, sources, patch);
    }

    private static (Schedule, IReadOnlyDictionary<string, string[]>) Patch(Schedule schedule, UpdateSources sources, PatchRequest request)
    {
        var errors = request.Errors(sources, schedule.ChangedAt);
        if (request.Protection is not null && schedule.Clusters.Any(cluster => cluster.IsMachine))
        {
            errors["protection"] = ["Name the clusters that the VMs run in, not the machines inside them."];
        }

        if (errors.Count > 0)
        {
            return (schedule, errors);
        }

        var order = request.Resolved(sources).Order(schedule.Patch.RequestedBy, null, null) with { IsNightly = schedule.IsNightly };
        return (schedule with { Patch = order, Options = WithSources(schedule.Options, request, order) }, errors);
    }

    // A word such as "all" is not kept: saved again on a later release, it would add that release's sources.
    private static string WithSources(string typed, PatchRequest request, PatchOrder order)
    {
        if (request.Sources is null && (request.Source is null || (request.Source == order.Source && order.Sources is null)))
        {
            return typed;
        }

        var options = JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(typed)!
            .ExceptBy(["source", "sources"], option => option.Key, StringComparer.OrdinalIgnoreCase).ToDictionary();
        options["sources"] = JsonSerializer.SerializeToElement(order.SourceNames());
        return JsonSerializer.Serialize(options);
    }

    private static (Schedule, IReadOnlyDictionary<string, string[]>) Reboot(Schedule schedule)
    {
        var options = JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(schedule.Options)!;
        var oldCode = options.GetValueOrDefault(OldCodeRestarts.Option);
        foreach (var name in (string[])[OldCodeRestarts.Option, OldCodeRestarts.ServerOption])
        {
            if (options.Remove(name, out var value)
                && value.ValueKind is not (JsonValueKind.Null or JsonValueKind.True or JsonValueKind.False))
            {
                return (schedule, new Dictionary<string, string[]> { [name] = ["It must be true or false."] });
            }
        }

        var request = JsonBody<RebootRequest>.Parse(JsonSerializer.Serialize(options)) with { AgentId = "each" };
        var limits = schedule.Patch with
        {
            Work = WorkKind.Restart,
            ChecksRestart = oldCode.ValueKind is JsonValueKind.True,
            TimeoutSeconds = request.TimeoutSeconds ?? OperationTarget.UsualRebootSeconds,
            WaitSeconds = request.WaitSeconds ?? PatchOrder.UsualWaitSeconds,
        };
        return (schedule with { Patch = limits, RestartReason = request.Reason ?? $"Schedule {schedule.Name}" }, request.Problems());
    }

    private static (Schedule, IReadOnlyDictionary<string, string[]>) Campaign(Schedule schedule, CampaignRequest request)
    {
        var (order, errors) = request.Read(schedule.Patch.RequestedBy, schedule.ChangedAt);
        if (request.ByHand)
        {
            errors["by_hand"] = ["A schedule can't wait for a user to upgrade a node. Start such a rolling update yourself."];
            return (schedule, errors);
        }

        var patch = schedule.Patch with
        {
            Mode = PatchMode.Apply,
            Exclusions = order?.Exclusions ?? [],
            SecurityOnly = request.SecurityOnly,
            RemoveOldKernels = request.RemoveOldKernels,
        };
        return (schedule with { Campaign = order, Patch = patch }, errors);
    }
}
