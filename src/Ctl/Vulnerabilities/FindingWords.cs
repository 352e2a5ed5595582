using NannyOrleans.Ctl.Listings;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Vulnerabilities;

/// <summary>What the commands about vulnerabilities say alike.</summary>
internal static class FindingWords
{
    /// <summary>The date of the data.</summary>
    public static string DataDate(DateTimeOffset? dataAt) =>
        dataAt is { } at ? $"Advisories of {Times.Exact(at, TimeForm.Minute)}." : "No advisories are used for this answer.";

    /// <summary>The first numbers of a list, which has the most important ones first.</summary>
    public static string Numbers(IEnumerable<string> numbers, int count)
    {
        const int Most = 2;
        return Wording.AndMore(string.Join(", ", numbers.Take(Most)), count - Most);
    }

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
