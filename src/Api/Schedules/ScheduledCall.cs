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
    /// <summary>The fields of a request that a schedule decides itself, and so refuses as options.</summary>
    public static readonly string[] OwnFields =
        ["mode", "agent_id", "agent_ids", "filter", "plan", "plans", "start_at", "window_end", "force", "download", "remove_kernel"];

    /// <summary>Lists the options of an action with their types: the fields of its request, and its switches.</summary>
    public static Dictionary<string, Type> ListOptions(ScheduleAction action)
    {
        var request = action switch
        {
            ScheduleAction.Campaign => typeof(CampaignRequest),
            ScheduleAction.Reboot => typeof(RebootRequest),
            _ => typeof(PatchRequest),
        };
        var options = request.GetProperties().Where(field => field.CanWrite)
            .ToDictionary(field => JsonNamingPolicy.SnakeCaseLower.ConvertName(field.Name), field => field.PropertyType);
        foreach (var option in ScheduleSwitch.List(action))
        {
            options[option.Name] = typeof(bool?);
        }

        return options;
    }

    /// <summary>Adds the options to a schedule, and notes what is wrong with each.</summary>
    public static Schedule Read(
        Dictionary<string, string[]> errors, Dictionary<string, JsonElement> options, UpdateSources sources, Schedule schedule)
    {
        IReadOnlyDictionary<string, string[]> wrong = options.Keys.Intersect(OwnFields, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(field => field, string[] (_) => ["The schedule decides this itself. Remove the field."]);
        var ofRequest = new Dictionary<string, JsonElement>();
        var stored = new Dictionary<string, JsonElement>();
        foreach (var (name, value) in options)
        {
            if (ScheduleSwitch.List(schedule.Action).FirstOrDefault(option => option.IsNamed(name)) is not { } own)
            {
                ofRequest[name] = stored[name] = value;
                continue;
            }

            var isSwitch = value.ValueKind is JsonValueKind.True or JsonValueKind.False or JsonValueKind.Null;
            errors.Check($"options.{own.Name}", isSwitch, "It must be true or false.");
            if (own != ScheduleSwitch.ExploitedOnly || value.ValueKind is JsonValueKind.True)
            {
                stored[own.Name] = value;
            }
        }

        try
        {
            if (wrong.Count is 0 && !errors.ContainsKey("action"))
            {
                var withOptions = schedule with { Options = JsonSerializer.Serialize(stored) };
                (schedule, wrong) = Read(withOptions, JsonSerializer.Serialize(ofRequest), sources);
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

        return schedule.IsExploitedOnly ? schedule.WithExploitedOnly() : schedule;
    }

    private static (Schedule, IReadOnlyDictionary<string, string[]>) Read(Schedule schedule, string request, UpdateSources sources)
    {
        if (schedule.Action is ScheduleAction.Campaign)
        {
            return Campaign(schedule, JsonBody<CampaignRequest>.Parse(request) with
            {
                Mode = "apply",
                RemoveOldKernels = ScheduleSwitch.RemoveOldKernels.Read(schedule) is true,
                RemoveBadKernels = ScheduleSwitch.RemoveBadKernels.Read(schedule) is true,
            });
        }

        if (schedule.Action is ScheduleAction.Reboot)
        {
            return Reboot(schedule, JsonBody<RebootRequest>.Parse(request) with { AgentId = "each" });
        }

        var mode = schedule.Action is ScheduleAction.Check ? "dry-run" : "apply";
        return Patch(schedule, sources, JsonBody<PatchRequest>.Parse(request) with { AgentId = "each", Mode = mode });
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

        var isNightly = ScheduleSwitch.Nightly.Read(schedule) is true;
        var order = request.Resolved(sources).Order(schedule.Patch.RequestedBy, null, null) with { IsNightly = isNightly };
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

    private static (Schedule, IReadOnlyDictionary<string, string[]>) Reboot(Schedule schedule, RebootRequest request)
    {
        var limits = schedule.Patch with
        {
            Work = WorkKind.Reboot,
            ChecksRestart = ScheduleSwitch.OldCode.Read(schedule) is true,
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
            SecurityOnly = request.SecurityOnly || request.DebianSecurity,
            DebianSecurity = request.DebianSecurity,
            RemoveOldKernels = request.RemoveOldKernels,
        };
        return (schedule with { Campaign = order, Patch = patch }, errors);
    }
}
