using System.Text.Json;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Readers;

namespace NannyOrleans.Contracts.Agents;

/// <summary>What <c>PATCH /api/agents/{id}</c> takes. A field that is absent stays as it is; null takes back what was said.</summary>
public sealed record AgentChanges : IAudited
{
    /// <summary>The most tags.</summary>
    internal const int MaxTags = 64;

    /// <summary>The longest tag, in characters.</summary>
    internal const int MaxTag = 128;

    /// <summary>The longest notes, in characters.</summary>
    internal const int MaxNotes = 10_000;

    /// <summary>The family a guest or machine is patched as: a text.</summary>
    public JsonElement PlatformFamily { get; init; }

    /// <summary>Tags beside Proxmox VE's: a list of texts.</summary>
    public JsonElement Tags { get; init; }

    /// <summary>Notes: a text.</summary>
    public JsonElement Notes { get; init; }

    /// <summary>The agent inside a VM, by its id or name: a text.</summary>
    public JsonElement VmAgent { get; init; }

    /// <summary>Whether a VM may be patched through its QEMU guest agent: true or false.</summary>
    public JsonElement AgentlessVm { get; init; }

    /// <summary>The last day of paid support for the release that it runs now: a date such as 2030-04-30.</summary>
    public JsonElement PaidSupportUntil { get; init; }

    /// <summary>Whether the packages of a container are updated although it was made from an image: true or false.</summary>
    public JsonElement UpdateImage { get; init; }

    /// <summary><c>automatic</c>, <c>report-only</c> or <c>ignored</c>. Null means automatic.</summary>
    public JsonElement UpdatePolicy { get; init; }

    /// <summary>The change this is, with the agent as it was typed, or what is wrong with each field.</summary>
    internal (AnnotationChange? Change, string? Agent, IReadOnlyDictionary<string, string[]> Errors) Read()
    {
        var errors = new Dictionary<string, string[]>();
        var families = string.Join(", ", Enum.GetValues<PlatformFamily>().Where(family => family is not Domain.Guests.PlatformFamily.Unknown).Select(PlatformFamilies.Spell));
        Change<PlatformFamily?>? family = PlatformFamily.ValueKind switch
        {
            JsonValueKind.Undefined => null,
            JsonValueKind.Null => new(null),
            JsonValueKind.String when Text(PlatformFamily) is { } name && PlatformFamilies.Named(name) is { } named => new(named),
            _ => Wrong<Change<PlatformFamily?>>("platform_family", $"It must be one of {families}, or null."),
        };
        Change<IReadOnlyList<string>?>? tags = Tags.ValueKind switch
        {
            JsonValueKind.Undefined => null,
            JsonValueKind.Null => new(null),
            JsonValueKind.Array when Tags.GetArrayLength() <= MaxTags && Tags.EnumerateArray().All(IsTag) => new([.. Tags.EnumerateArray().Select(tag => tag.GetString()!)]),
            _ => Wrong<Change<IReadOnlyList<string>?>>("tags", $"It must be null or a list of {MaxTags} tags at most, each of lower-case letters, digits and _ - + . , at most {MaxTag} long, as in Proxmox VE."),
        };
        Change<string?>? notes = Notes.ValueKind switch
        {
            JsonValueKind.Undefined => null,
            JsonValueKind.Null => new(null),
            JsonValueKind.String when Text(Notes) is { Length: <= MaxNotes } text => new(text),
            _ => Wrong<Change<string?>>("notes", $"It must be a text of {MaxNotes} characters at most, or null."),
        };
        (string? Agent, Change<AgentId?>? Unlinked) inside = VmAgent.ValueKind switch
        {
            JsonValueKind.Undefined => (null, null),
            JsonValueKind.Null => (null, new(null)),
            JsonValueKind.String when Text(VmAgent) is { Length: > 0 and <= 300 } text => (text, null),
            _ => (null, Wrong<Change<AgentId?>>("vm_agent", "It must be the id or name of a standalone agent, or null.")),
        };
        Change<bool?>? agentless = AgentlessVm.ValueKind switch
        {
            JsonValueKind.Undefined => null,
            JsonValueKind.Null => new(null),
            JsonValueKind.True or JsonValueKind.False => new(AgentlessVm.GetBoolean()),
            _ => Wrong<Change<bool?>>("agentless_vm", "It must be true, false or null."),
        };
        Change<DateOnly?>? paidUntil = PaidSupportUntil.ValueKind switch
        {
            JsonValueKind.Undefined => null,
            JsonValueKind.Null => new(null),
            JsonValueKind.String when Day(Text(PaidSupportUntil)) is { Year: >= 2000 and <= 2099 } day => new(day),
            _ => Wrong<Change<DateOnly?>>(
                "paid_support_until", "It must be a day of the years 2000 to 2099, written like 2030-04-30, or null to remove it."),
        };
        Change<bool?>? updateImage = UpdateImage.ValueKind switch
        {
            JsonValueKind.Undefined => null,
            JsonValueKind.Null => new(null),
            JsonValueKind.True or JsonValueKind.False => new(UpdateImage.GetBoolean()),
            _ => Wrong<Change<bool?>>("update_image", "It must be true, false or null."),
        };
        var policy = UpdatePolicy.ValueKind switch
        {
            JsonValueKind.Null => Domain.Guests.UpdatePolicy.Automatic,
            JsonValueKind.String => UpdatePolicies.Parse(Text(UpdatePolicy)),
            _ => null,
        };
        if (policy is null && UpdatePolicy.ValueKind is not JsonValueKind.Undefined)
        {
            errors["update_policy"] = [UpdatePolicies.Choices];
        }

        var change = new AnnotationChange(family, tags, notes, inside.Unlinked)
        {
            AgentlessVm = agentless,
            PaidSupportUntil = paidUntil,
            UpdateImage = updateImage,
            Policy = policy,
        };
        if (errors.Count is 0 && inside.Agent is null && change == new AnnotationChange(null, null, null, null))
        {
            const string Fields = "platform_family, tags, notes, vm_agent, agentless_vm, paid_support_until, update_image and update_policy";
            errors["body"] = [$"It changes nothing; it can have {Fields}."];
        }

        return errors.Count is 0 ? (change, inside.Agent, errors) : (null, null, errors);

        T? Wrong<T>(string field, string what)
            where T : class
        {
            errors[field] = [what];
            return null;
        }
    }

    // The end of a contract is a whole date, so the clock plays no part.
    private static DateOnly? Day(string? text)
    {
        var reading = Moments.Understand(text, TimeZoneInfo.Utc, DateTimeOffset.UnixEpoch, MomentRole.End);
        return reading is { Problem: null, Value.Form: MomentForm.Date } ? reading.Value.WholeDay : null;
    }

    // Half of a surrogate pair can be written in JSON and is no text.
    private static string? Text(JsonElement json)
    {
        try
        {
            return json.GetString();
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    private static bool IsTag(JsonElement tag) => tag.ValueKind is JsonValueKind.String && Text(tag) is { Length: > 0 and <= MaxTag } text
        && (char.IsAsciiLetterLower(text[0]) || char.IsAsciiDigit(text[0]) || text[0] is '_')
        && text.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '_' or '-' or '+' or '.');
}
