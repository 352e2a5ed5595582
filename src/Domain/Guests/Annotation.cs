using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Guests;

/// <summary>What a person has said of a guest, host or machine. It outlives rediscovery, migration and restarts; null means nothing was said.</summary>
public sealed record Annotation
{
    /// <summary>The family it is to be patched as, whatever its files say.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlatformFamily? PlatformFamily { get; init; }

    /// <summary>Tags beside those Proxmox VE has for it, sorted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Tags { get; init; }

    /// <summary>Whatever a person wants to remember.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Notes { get; init; }

    /// <summary>The agent inside a VM, where the SMBIOS uuid does not say it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public AgentId? Agent { get; init; }

    /// <summary>Whether a person has allowed a VM to be patched through its QEMU guest agent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? AgentlessVm { get; init; }

    /// <summary>The last day of support that somebody pays for, beyond the end of its release.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateOnly? PaidSupportUntil { get; init; }

    /// <summary>The name of the release that the paid support was recorded for, such as <c>Ubuntu 20.04</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PaidSupportFor { get; init; }

    /// <summary>Whether a person wants the packages of a container updated although it was made from an image.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? UpdateImage { get; init; }

    /// <summary>Its own update policy; null for automatic.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpdatePolicy? Policy { get; init; }

    /// <summary>Whether nothing is said.</summary>
    [JsonIgnore]
    public bool IsEmpty => this == new Annotation();

    /// <summary>Returns the part that can't harm a different guest; null if that is nothing.</summary>
    public Annotation? KeepRestrictions()
    {
        var kept = new Annotation { Policy = Policy, Tags = Tags, Notes = Notes };
        return kept.IsEmpty ? null : kept;
    }

    /// <summary>Gives a successor what was said of its predecessor. What was said of the successor itself goes first.</summary>
    public static Annotation Join(Annotation? own, Annotation inherited)
    {
        own ??= new();
        string[] tags = [.. (own.Tags ?? []).Union(inherited.Tags ?? []).Order(StringComparer.Ordinal)];
        var notes = own.Notes;
        if (inherited.Notes is not null && notes?.Contains(inherited.Notes, StringComparison.Ordinal) is not true)
        {
            notes = $"{inherited.Notes}\n{notes}".TrimEnd('\n');
        }

        var paid = own.PaidSupportUntil is null ? inherited : own;
        return new()
        {
            PlatformFamily = own.PlatformFamily ?? inherited.PlatformFamily,
            Tags = tags is [] ? null : tags,
            Notes = notes,
            Agent = own.Agent ?? inherited.Agent,
            AgentlessVm = own.AgentlessVm ?? inherited.AgentlessVm,
            PaidSupportUntil = paid.PaidSupportUntil,
            PaidSupportFor = paid.PaidSupportFor,
            UpdateImage = own.UpdateImage ?? inherited.UpdateImage,
            Policy = own.Policy ?? inherited.Policy,
        };
    }
}

/// <summary>Changes an annotation: what is not set stays, what is set to null is taken back.</summary>
/// <param name="PlatformFamily">The new family; null leaves it.</param>
/// <param name="Tags">The new tags; null leaves them.</param>
/// <param name="Notes">The new notes; null leaves them.</param>
/// <param name="Agent">The new agent; null leaves it.</param>
public sealed record AnnotationChange(
    Change<PlatformFamily?>? PlatformFamily, Change<IReadOnlyList<string>?>? Tags, Change<string?>? Notes, Change<AgentId?>? Agent)
{
    /// <summary>Whether a VM may be patched through its QEMU guest agent; null leaves it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Change<bool?>? AgentlessVm { get; init; }

    /// <summary>The last day of paid support; null leaves it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Change<DateOnly?>? PaidSupportUntil { get; init; }

    /// <summary>Whether a container made from an image is updated; null leaves it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Change<bool?>? UpdateImage { get; init; }

    /// <summary>The new update policy; null leaves it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpdatePolicy? Policy { get; init; }

    /// <summary>The annotation after the change; null when nothing is said any more.</summary>
    /// <param name="before">What was said so far.</param>
    /// <param name="release">The name of the release that the machine runs, which paid support is recorded for.</param>
    public Annotation? Apply(Annotation? before, string? release = null)
    {
        before ??= new();
        var after = before with
        {
            PlatformFamily = PlatformFamily is { } family ? family.To : before.PlatformFamily,
            Tags = Tags is { } tags ? (tags.To is { Count: > 0 } some ? [.. some.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)] : null) : before.Tags,
            Notes = Notes is { } notes ? (notes.To is { Length: > 0 } text ? text : null) : before.Notes,
            Agent = Agent is { } agent ? agent.To : before.Agent,
            AgentlessVm = AgentlessVm is { } allowed ? (allowed.To is true ? true : null) : before.AgentlessVm, // off is what it is without a word
        };
        if (PaidSupportUntil is { To: var lastDay })
        {
            after = after with { PaidSupportUntil = lastDay, PaidSupportFor = lastDay is null ? null : release };
        }

        if (UpdateImage is { To: var isWanted })
        {
            after = after with { UpdateImage = isWanted is true ? true : null };
        }

        if (Policy is { } policy)
        {
            after = after with { Policy = policy is UpdatePolicy.Automatic ? null : policy };
        }

        return after.IsEmpty ? null : after;
    }
}

/// <summary>A new value, which may be null: unlike null itself, which is no change.</summary>
/// <typeparam name="T">What is changed.</typeparam>
/// <param name="To">The new value.</param>
public sealed record Change<T>(T To);
