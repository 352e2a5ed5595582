using Microsoft.AspNetCore.Http.HttpResults;

namespace NannyOrleans.Api.Dashboard.Manual;

/// <summary>
/// The manual, for everybody: a person who can't sign in needs it most. It shows nothing of the installation and asks no database.
/// </summary>
internal static class ManualEndpoints
{
    // Plain text of less than 1 MB, kept from the first search on. Pages are read again each time.
    private static readonly Lazy<ManualSearch> LazySearch =
        new(() => new([.. ManualFiles.Pages.Except([ManualFiles.IndexFile, "UPGRADING.md"]).SelectMany(SectionsOf)]));

    /// <summary>The search over all pages but the index and the upgrade notes.</summary>
    public static ManualSearch Search => LazySearch.Value;

    public static void MapManual(this IEndpointRouteBuilder routes) =>
        routes.MapGet("/help/{**page}", Show).AllowAnonymous().ExcludeFromDescription();

    internal static IResult Show(HttpContext http)
    {
        var file = ManualFiles.At(http.Request.Path.Value!);
        if (file is null)
        {
            return new RazorComponentResult<MissingPage> { StatusCode = StatusCodes.Status404NotFound };
        }

        if (!ManualFiles.IsPage(file))
        {
            http.Response.Headers.CacheControl = "max-age=3600";
            return Results.Stream(ManualFiles.Open(file), "image/png");
        }

        var query = ManualSearch.Bounded(http.Request.Query["q"].ToString());
        if (query.Length > 0)
        {
            return new RazorComponentResult<SearchResults>(new Dictionary<string, object?> { [nameof(SearchResults.Query)] = query });
        }

        return new RazorComponentResult<ManualArticle>(new Dictionary<string, object?> { [nameof(ManualArticle.File)] = file });
    }

    private static IReadOnlyList<ManualSection> SectionsOf(string file) => ManualPage.Of(file).Sections();
}
