using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Guests;

/// <summary>What became of an update. It can change after its task has ended. Only the ledger of its machine decides it.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<UpdateOutcome>))]
public enum UpdateOutcome
{
    /// <summary>It is installed, and its second round of probes is still to come.</summary>
    [JsonStringEnumMemberName("watching")]
    Watching,

    /// <summary>It is installed, and nothing is known against it.</summary>
    [JsonStringEnumMemberName("good")]
    Good,

    /// <summary>It has installed all that it could. A security update is left open, and nothing is broken.</summary>
    [JsonStringEnumMemberName("incomplete")]
    Incomplete,

    /// <summary>It has failed, or its end is not known.</summary>
    [JsonStringEnumMemberName("failed")]
    Failed,

    /// <summary>The machine is worse since.</summary>
    [JsonStringEnumMemberName("worse")]
    Unhealthy,

    /// <summary>It was undone, automatically or by a person.</summary>
    [JsonStringEnumMemberName("rolled-back")]
    RolledBack,

    /// <summary>The machine was worse since, and a person has accepted that.</summary>
    [JsonStringEnumMemberName("accepted")]
    Accepted,

    /// <summary>It has installed nothing, since the updates were not those of its plan any more.</summary>
    [JsonStringEnumMemberName("plan-changed")]
    PlanChanged,

    /// <summary>A person has ended its task.</summary>
    [JsonStringEnumMemberName("cancelled")]
    Cancelled,
}

/// <summary>An update that a ledger remembers: it has failed, or its outcome has changed after the end of its task.</summary>
/// <param name="Update">The update.</param>
/// <param name="Outcome">What became of it.</param>
public sealed record RecordedOutcome(JobId Update, UpdateOutcome Outcome)
{
    /// <summary>Its failure while that is open; null once what failed is installed, or a person has ended it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Refusal? Failure { get; init; }

    /// <summary>The items that it should have installed and the machine still lacks; null when they are not known one by one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<MissingItem>? Missing { get; init; }

    /// <summary>True when it was asked for security updates alone.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SecurityOnly { get; init; }

    /// <summary>The versions of the items that had failed to install before the rollback. Its task names none; its hold does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<MissingItem>? FailedVersions { get; init; }

    /// <summary>The items that were rolled back, and later installed again in the same version; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Reinstalled { get; init; }
}

/// <summary>A package, image or application that an update should have installed.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Version">The version that was rolled back; null for an item that was never installed.</param>
public sealed record MissingItem(
    string Name, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Version = null)
{
    /// <summary>True while no repository has offered it. That a check does not list it says nothing then.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsNotOffered { get; init; }
}
