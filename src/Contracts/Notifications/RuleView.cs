using System.Text.Json.Serialization;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Readers;

namespace NannyOrleans.Contracts.Notifications;

/// <summary>A rule as shown.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Spec">Its fields, as <c>PUT</c> takes them.</param>
public sealed record RuleView(string Name, NotificationRule Spec) : IAudited
{
    /// <summary>What the server has understood of its <c>digest</c>; missing without one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UnderstoodTimes? Understood { get; init; }

    /// <summary>Why it does not work as it is written; missing when it does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Problem { get; init; }

    internal static RuleView Of(string name, NotificationRule rule, TimeProvider clock)
    {
        if (rule.Digest is null)
        {
            return new(name, rule);
        }

        var zone = Zones.FindStored(rule.TimeZone ?? string.Empty) ?? clock.LocalTimeZone;
        return new(name, rule)
        {
            Understood = UnderstoodTimes.Of(rule.Digest, zone, clock.GetUtcNow()),
            Problem = rule.ZoneProblem(clock.LocalTimeZone),
        };
    }
}
