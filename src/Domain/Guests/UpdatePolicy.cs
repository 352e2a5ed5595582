using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Guests;

/// <summary>What NannyOrleans may do with a machine, from the least to the most restrictive.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<UpdatePolicy>))]
public enum UpdatePolicy
{
    /// <summary>Schedules update and reboot it.</summary>
    [JsonStringEnumMemberName("automatic")]
    Automatic,

    /// <summary>It is checked and reported on, but only a user can change it.</summary>
    [JsonStringEnumMemberName("report-only")]
    ReportOnly,

    /// <summary>It is neither checked nor updated, and raises no alerts about updates.</summary>
    [JsonStringEnumMemberName("ignored")]
    Ignored,
}

/// <summary>Combines a machine's own policy with its tags.</summary>
public static class UpdatePolicies
{
    /// <summary>The tag that restricts a machine to <see cref="UpdatePolicy.ReportOnly"/>.</summary>
    public const string ReportOnlyTag = "nanny-report-only";

    /// <summary>The tag that restricts a machine to <see cref="UpdatePolicy.Ignored"/>.</summary>
    public const string IgnoreTag = "nanny-ignore";

    /// <summary>The code of work that a machine's policy does not allow.</summary>
    public const string RefusalCode = "update-policy";

    /// <summary>The advice for a value that is not a policy.</summary>
    public const string Choices = "It must be automatic, report-only or ignored.";

    /// <summary>Returns the policy in effect. A tag can only restrict, because anyone who may edit a guest can set its tags.</summary>
    public static UpdatePolicy Resolve(UpdatePolicy? own, IEnumerable<string> tags) =>
        tags.Select(ReadTag).Aggregate(own.GetValueOrDefault(), Stricter);

    /// <summary>Returns the more restrictive of two policies.</summary>
    public static UpdatePolicy Stricter(UpdatePolicy one, UpdatePolicy other) => one > other ? one : other;

    /// <summary>Returns the policy that a tag asks for. Proxmox VE compares tags without regard to case.</summary>
    public static UpdatePolicy ReadTag(string tag)
    {
        if (Is(IgnoreTag) || Is("nanny-ignored"))
        {
            return UpdatePolicy.Ignored;
        }

        return Is(ReportOnlyTag) ? UpdatePolicy.ReportOnly : UpdatePolicy.Automatic;

        bool Is(string name) => tag.Equals(name, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Parses a policy as a user types it; null if it is none.</summary>
    public static UpdatePolicy? Parse(string? text) => text?.Trim().ToLowerInvariant().Replace(' ', '-').Replace('_', '-') switch
    {
        "automatic" => UpdatePolicy.Automatic,
        "report-only" => UpdatePolicy.ReportOnly,
        "ignored" or "ignore" => UpdatePolicy.Ignored,
        _ => null,
    };

    /// <summary>Returns the policy as the API spells it.</summary>
    public static string Spell(this UpdatePolicy policy) => policy switch
    {
        UpdatePolicy.Automatic => "automatic",
        UpdatePolicy.ReportOnly => "report-only",
        _ => "ignored",
    };

    /// <summary>Says why a policy rules out some work; null if it allows it.</summary>
    /// <param name="policy">The machine's policy.</param>
    /// <param name="name">The machine's name.</param>
    /// <param name="changes">False for a check.</param>
    /// <param name="isUnattended">False if a user has just asked for the work.</param>
    public static Refusal? Refuse(this UpdatePolicy policy, string name, bool changes, bool isUnattended)
    {
        if (policy is UpdatePolicy.Ignored && (changes || isUnattended))
        {
            return new(RefusalCode, $"{name} is ignored, by its update policy or the tag {IgnoreTag}.");
        }

        if (policy is UpdatePolicy.ReportOnly && changes && isUnattended)
        {
            return new(RefusalCode, $"{name} is set to report only, so schedules don't change it.");
        }

        return null;
    }
}
