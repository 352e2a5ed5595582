using System.Text.Json;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Contracts.PackageHolds;

/// <summary>What <c>POST /api/packages/exceptions</c> takes, and <c>PATCH</c> without the target.</summary>
public sealed record HoldRequest : IAudited
{
    string? IAudited.AuditTarget => AgentId.ValueKind is JsonValueKind.String ? Text(AgentId)?.Trim() : null;

    /// <summary>The longest reason, in characters.</summary>
    internal const int MaxReason = 1000;

    /// <summary>How the items of other sources than packages are written.</summary>
    internal const string OtherItems = "An image is compose:PROJECT/SERVICE or podman:UNIT/CONTAINER, an application is application:NAME.";

    /// <summary>The host, guest or machine, by its id or any short form of it: a text. Only in POST.</summary>
    public JsonElement AgentId { get; init; }

    /// <summary>Names, or globs with <c>*</c>: a list of texts.</summary>
    public JsonElement PackageNames { get; init; }

    /// <summary>Why: a text, or null.</summary>
    public JsonElement Reason { get; init; }

    /// <summary>From when on it does not hold any more: a time (UTC unless it names a zone), a length such as 7d, or null.</summary>
    public JsonElement ExpiresAt { get; init; }

    /// <summary>The target as it was typed and what is asked for, or what is wrong with each field.</summary>
    internal (string? AgentId, PackageExceptionChange? Asked, IReadOnlyDictionary<string, string[]> Errors) ReadNew(DateTimeOffset now)
    {
        var (asked, errors) = ReadFields(now);
        var agent = AgentId.ValueKind is JsonValueKind.String ? Text(AgentId)?.Trim() : null;
        if (string.IsNullOrEmpty(agent))
        {
            errors["agent_id"] = ["It must be a text: the id or name of the host or guest it is for."];
        }

        if (PackageNames.ValueKind is JsonValueKind.Undefined)
        {
            errors["package_names"] = ["It is missing: the packages to leave as they are."];
        }

        return errors.Count is 0 ? (agent, asked, errors) : (null, null, errors);
    }

    /// <summary>The change this is, or what is wrong with each field.</summary>
    internal (PackageExceptionChange? Change, IReadOnlyDictionary<string, string[]> Errors) ReadChange(DateTimeOffset now)
    {
        var (change, errors) = ReadFields(now);
        if (AgentId.ValueKind is not JsonValueKind.Undefined)
        {
            errors["agent_id"] = ["It can't be changed; delete this exception and make another."];
        }

        if (errors.Count is 0 && change is { PackageNames: null, Reason: null, ExpiresAt: null })
        {
            errors["body"] = ["It changes nothing; it can have package_names, reason and expires_at."];
        }

        return errors.Count is 0 ? (change, errors) : (null, errors);
    }

    /// <summary>Says which names of a valid request are held under another name than was typed; null when none is.</summary>
    internal string? Understood()
    {
        if (PackageNames.ValueKind is not JsonValueKind.Array)
        {
            return null;
        }

        var changed = PackageNames.EnumerateArray().Select(name => Text(name)!).Where(name => SourcePatterns.Read(name) != name).ToArray();
        if (changed is [])
        {
            return null;
        }

        var held = $"It holds {string.Join(", ", changed.Take(3).Select(SourcePatterns.Read))}.";
        var namesVersion = changed.Any(name => name.Contains('=') || name.Contains("@sha256:", StringComparison.Ordinal));
        return namesVersion ? $"{held} Your hold has no version: what runs now stays until you release it." : held;
    }

    /// <summary>The text of the end; null when it has none.</summary>
    internal string? EndText() => ExpiresAt.ValueKind is JsonValueKind.String ? Text(ExpiresAt) : null;

    private (PackageExceptionChange Asked, Dictionary<string, string[]> Errors) ReadFields(DateTimeOffset now)
    {
        var errors = new Dictionary<string, string[]>();
        return (new(ReadNames(errors), ReadReason(errors), ReadEnd(errors, now)), errors);
    }

    private string[]? ReadNames(Dictionary<string, string[]> errors)
    {
        if (PackageNames.ValueKind is JsonValueKind.Undefined)
        {
            return null;
        }

        if (PackageNames.ValueKind is not JsonValueKind.Array || PackageNames.GetArrayLength() is 0 or > PackagePattern.MaxCount)
        {
            errors["package_names"] = [$"It must be a list of 1 to {PackagePattern.MaxCount} names."];
            return null;
        }

        var typed = PackageNames.EnumerateArray().Select(name => name.ValueKind is JsonValueKind.String ? Text(name) : null);
        string[] names = [.. typed.Select(name => SourcePatterns.Read(name ?? string.Empty))];
        for (var i = 0; i < names.Length && errors.Count < 20; i++)
        {
            if (!PackagePattern.IsOfAnySource(names[i]))
            {
                errors[$"package_names[{i}]"] = [$"{PatchRequest.WrongPattern} {OtherItems}"];
            }
        }

        return errors.Count is 0 ? [.. names.Distinct(StringComparer.Ordinal)] : null;
    }

    private Change<string?>? ReadReason(Dictionary<string, string[]> errors)
    {
        switch (Reason.ValueKind)
        {
            case JsonValueKind.Undefined:
                return null;
            case JsonValueKind.Null:
                return new(null);
            case JsonValueKind.String when Text(Reason) is { Length: <= MaxReason } text:
                return new(text.Trim() is { Length: > 0 } said ? said : null);
            default:
                errors["reason"] = [$"It must be a text of {MaxReason} characters at most, or null."];
                return null;
        }
    }

    private Change<DateTimeOffset?>? ReadEnd(Dictionary<string, string[]> errors, DateTimeOffset now)
    {
        switch (ExpiresAt.ValueKind)
        {
            case JsonValueKind.Undefined:
                return null;
            case JsonValueKind.Null:
                return new(null);
            case JsonValueKind.String when EndText() is { } text:
                var end = errors.TimeAhead("expires_at", text, now);
                if (end <= now)
                {
                    errors["expires_at"] = ["It is past already."];
                }

                return end > now ? new(end) : null;
            default:
                errors["expires_at"] = [$"It must be null, or a text: {TimeFields.Examples}."];
                return null;
        }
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
}
