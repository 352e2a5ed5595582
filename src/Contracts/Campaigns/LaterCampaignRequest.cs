using System.Text.Json;
using System.Text.Json.Serialization;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Contracts.Campaigns;

/// <summary>A rolling update with the time of its start: what <c>/plan</c> and <c>/planned</c> take.</summary>
/// <param name="Mode"><c>dry-run</c> or <c>apply</c>.</param>
public sealed record LaterCampaignRequest(string? Mode) : CampaignRequest(Mode)
{
    private static readonly JsonSerializerOptions OnlyGiven = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    };

    /// <summary>When it starts, within the next 30 days, such as <c>2026-01-31T12:00:00Z</c>. A plan without it is for now.</summary>
    public string? StartAt { get; init; }

    /// <summary>What is asked for and its start, which is null for now; or what is wrong with each field.</summary>
    internal (CampaignOrder? Order, DateTimeOffset? Start, Dictionary<string, string[]> Errors) ReadLater(string by, DateTimeOffset now)
    {
        var (order, errors) = Read(by, now);
        if (StartAt is null)
        {
            return (order, null, errors);
        }

        var start = errors.TimeAhead("start_at", StartAt, now) is { } exact ? OneTime.Parse(OneTime.When(exact)) : null;
        if (start <= now || start > now + OneTime.MostAhead)
        {
            errors["start_at"] = ["It must be a time within the next 30 days."];
        }
        else if (ByHand)
        {
            errors["start_at"] = ["A rolling update that waits for a user can't start later. Start it when you are there."];
        }
        else if (order?.WindowEnd < start?.AddMinutes(1) || order?.WindowEnd > start + OneTime.LongestWindow)
        {
            errors["window_end"] = ["It must be 1 minute to 7 days after the start."];
        }

        if (order?.Mode is PatchMode.DryRun)
        {
            errors["mode"] = ["Only a rolling update that installs can start later. Use a schedule to check for updates."];
        }

        if (Plans is not null)
        {
            errors["plans"] = ["A rolling update that starts later installs what is pending then. Leave this field out."];
        }

        return (errors.Count > 0 ? null : order, start, errors);
    }

    /// <inheritdoc/>
    internal override string? UnderstoodTimes(DateTimeOffset now)
    {
        string?[] sentences = [TimeFields.Understood("start_at", StartAt, now), base.UnderstoodTimes(now)];
        return sentences is [null, null] ? null : string.Join(' ', sentences.OfType<string>());
    }

    /// <summary>The fields that were given, as the options of a schedule.</summary>
    internal string AsOptions()
    {
        var options = JsonSerializer.SerializeToNode<CampaignRequest>(this with { Mode = null, WindowEnd = null }, OnlyGiven)!;
        if (WishForServices is false)
        {
            options["restart_services"] = false;
        }

        return options.ToJsonString();
    }
}
