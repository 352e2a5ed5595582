using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Vulnerabilities;

/// <summary>What the commands about vulnerabilities say alike.</summary>
internal static class FindingWords
{
    /// <summary>A state as people read it. One of a later release stays as it is.</summary>
    public static string? State(string? state) => state switch
    {
        "fixable" => "fix available",
        "held" => "held",
        "old-code" => "old code runs",
        "no-fix" => "no fix yet",
        "unknown" => "not known",
        "not-covered" => "not covered",
        _ => state,
    };

    /// <summary>The date of the data.</summary>
    public static string DataDate(DateTimeOffset? dataAt) =>
        dataAt is { } at ? $"Advisories of {Times.Exact(at, TimeForm.Minute)}." : "No advisories are used for this answer.";

    /// <summary>The first numbers of a list, which has the most important ones first.</summary>
    public static string Numbers(IReadOnlyList<string?> numbers, int count)
    {
        const int Most = 2;
        var first = string.Join(", ", numbers.Take(Most));
        return count > Most ? $"{first} and {count - Most} more" : first;
    }

    /// <summary>The objects of a list in an answer.</summary>
    public static JsonObject[] Rows(JsonNode? list) => [.. (list as JsonArray ?? []).OfType<JsonObject>()];

    /// <summary>Says what an answer lacks. Programs get it on standard error: an empty list would look like good news.</summary>
    public static void SayDoubt(Listing listing, string doubt)
    {
        if (listing.IsTable)
        {
            listing.Say(doubt);
        }
        else
        {
            Sentences.Warn(doubt);
        }
    }

    /// <summary>The answer of a route that earlier releases do not have.</summary>
    public static async Task<T> OfNewServer<T>(Task<T> asked)
    {
        try
        {
            return await asked;
        }
        catch (CtlFailure failure) when (Config.ExportCommand.IsNoRoute(failure))
        {
            throw new CtlFailure("This server is too old to know vulnerabilities. Upgrade the server.", failure);
        }
    }
}
