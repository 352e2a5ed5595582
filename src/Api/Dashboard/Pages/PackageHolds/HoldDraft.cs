using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.PackageHolds;

namespace NannyOrleans.Api.Dashboard.Pages.PackageHolds;

/// <summary>A package exception as somebody writes it into the form. What is wrong with it the API says.</summary>
public sealed class HoldDraft
{
    /// <summary>The exception that is changed; null for a new one.</summary>
    public string? Id { get; init; }

    /// <summary>The host, guest or machine.</summary>
    public string? Agent { get; set; }

    /// <summary>That machine's name, where it is settled; null where a person types it.</summary>
    public string? Name { get; init; }

    /// <summary>The packages, with blanks, commas or line ends between.</summary>
    public string? Packages { get; set; }

    /// <summary>Why.</summary>
    public string? Reason { get; set; }

    /// <summary>Until when, as a browser's clock has it: <c>2026-01-31T12:00</c>. Empty: for good.</summary>
    public string? Until { get; set; }

    /// <summary>An exception that is there, for changing it.</summary>
    internal static HoldDraft Of(HoldView one, TimeZoneInfo zone) => new()
    {
        Id = one.Id,
        Agent = one.AgentId,
        Name = one.Name,
        Packages = string.Join(' ', one.PackageNames),
        Reason = one.Reason,
        Until = one.ExpiresAt is { } end ? LocalTime.Write(end, zone) : null,
    };

    /// <summary>What is sent. A time that can't be read is sent as it was typed, for the API to say so.</summary>
    public Dictionary<string, object?> Body(TimeZoneInfo zone)
    {
        var body = new Dictionary<string, object?>
        {
            ["package_names"] = (Packages ?? string.Empty)
                .Split((char[]?)[' ', ',', '\n', '\r', '\t'], StringSplitOptions.RemoveEmptyEntries),
            ["reason"] = string.IsNullOrWhiteSpace(Reason) ? null : Reason,
            ["expires_at"] = string.IsNullOrWhiteSpace(Until) ? null : LocalTime.Read(Until, zone),
        };
        if (Id is null)
        {
            body["agent_id"] = Agent ?? string.Empty;
        }

        return body;
    }
}
