using System.ComponentModel;
using System.Globalization;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts;
using NannyOrleans.Contracts.Advisories;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Readers;
using NannyOrleans.Silo.Advisories;

namespace NannyOrleans.Api.Advisories;

/// <summary>The feeds of advisories. Every machine is judged by them, so only administrators change them.</summary>
internal static class AdvisoryEndpoints
{
    private static readonly string[] ImportParameters = ["date", "modified_at", "force"];

    // Above the limit of a file, so that the import refuses a large one in its own words. A 413 is then always a proxy's.
    private static readonly long MostBodyBytes = 2 * FeedLimits.Default.FileBytes;

    public static void MapAdvisories(this IEndpointRouteBuilder routes)
    {
        var advisories = routes.MapGroup("/api/advisories").WithTags("Advisories");
        advisories.MapGet("/", Get).Needs(Permissions.View).WithName("GetAdvisories")
            .WithSummary("List the feeds of advisories, with the dates of their data and their problems.");
        advisories.MapPut("/", Put).NeedsEverywhere(Permissions.Administer).WithName("PutAdvisories")
            .WithSummary("Switch the daily download of advisories on or off.");
        advisories.MapPost("/download", Download).NeedsEverywhere(Permissions.Administer).WithName("DownloadAdvisories")
            .WithSummary("Download the wanted feeds now. The answer comes at once, and the list of feeds shows the result.");
        advisories.MapPost("/import", Import).NeedsEverywhere(Permissions.Administer).WithName("ImportAdvisories")
            .Accepts<Stream>("application/octet-stream", "*/*").WithMetadata(new RequestSizeLimitAttribute(MostBodyBytes))
            .WithSummary("Import one file of advisories, which is the body. The answer comes when the file is read.");
        advisories.MapDelete("/feeds/{name}", RemoveFeed).NeedsEverywhere(Permissions.Administer).WithName("DeleteFeed")
            .WithSummary("Remove one feed, with all its advisories.");
        advisories.MapDelete("/feeds", RemoveFeeds).NeedsEverywhere(Permissions.Administer).WithName("DeleteFeeds")
            .WithSummary("Remove all feeds and switch downloads off. Machines are then not judged by advisories.");
    }

    internal static async Task<Ok<AdvisoryStatus>> Get(IGrainFactory grains) => TypedResults.Ok(await Book(grains).Status());

    internal static async Task<Results<Ok<AdvisoryStatus>, ValidationProblem>> Put(
        JsonBody<AdvisoryRequest> body, IGrainFactory grains, AnswerNotice notice)
    {
        if (body.Value.Download is not { } download)
        {
            return Problems.Invalid(new Dictionary<string, string[]> { ["download"] = ["It must be true or false."] });
        }

        var before = await Book(grains).Status();
        await Book(grains).SetDownload(download);
        if (before.Download == download && before.IsDecided)
        {
            notice.NothingChanged($"Downloads are {(download ? "on" : "off")} already.");
        }

        return await Get(grains);
    }

    internal static async Task<Results<Accepted<AdvisoryStatus>, ValidationProblem, ProblemHttpResult>> Download(
        [Description("One more feed, such as ubuntu. It is downloaded daily until it is removed.")] string? feed,
        IGrainFactory grains, AuditNote note)
    {
        var name = feed?.Trim().ToLowerInvariant();
        if (name is not null && !FeedName.IsValid(name))
        {
            return Problems.Invalid(
                new Dictionary<string, string[]> { ["feed"] = ["It must be the name of a feed, such as ubuntu or alpine-3.22-main."] });
        }

        note.Detail = name;
        var refusal = name is null
            ? await Book(grains).DownloadNow()
            : await grains.RefusedByOlderRelease("Asking for one more feed") ?? await Book(grains).AskFor(name);
        if (refusal.ToResult() is { } problem)
        {
            return problem;
        }

        return TypedResults.Accepted("/api/advisories", await Book(grains).Status());
    }

    internal static async Task<Results<Ok<FeedStatus>, ValidationProblem, ProblemHttpResult>> Import(
        [Description("When the file was its publisher's newest.")] string? date,
        [FromQuery(Name = "modified_at"), Description("The file's modification time. It counts without date.")] string? modifiedAt,
        [Description("true to take a file that is older or much smaller than the stored one.")] string? force,
        HttpContext http, FeedImports imports, TimeProvider clock, AuditNote note, AnswerNotice notice)
    {
        var now = clock.GetUtcNow();
        var errors = QueryFields.Odd(http.Request.Query.Keys, ImportParameters);
        var isForced = Switches.Read(force ?? "false");
        var arrival = new FileArrival
        {
            StatedAt = errors.TimeBack("date", date, now),
            ModifiedAt = errors.TimeBack("modified_at", modifiedAt, now),
            Force = isForced is { Problem: null, Value: true },
        };
        if (isForced.Problem is not null)
        {
            errors["force"] = ["It must be true or false."];
        }

        if (arrival.StatedAt > now.AddDays(1))
        {
            errors["date"] = ["It is in the future. Give the day on which the file was downloaded."];
        }

        if (http.Request.ContentType?.StartsWith("multipart/", StringComparison.OrdinalIgnoreCase) is true)
        {
            errors["body"] = ["It must be the file itself, not a form. With curl, use -X POST -T FILE."];
        }

        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        var taken = await Read(http, imports, arrival);
        if (taken.IsRefused)
        {
            return TypedResults.Problem(taken.Refusal.ToProblem());
        }

        var feed = taken.Value;
        var isOld = FeedFiles.IsOld(feed, clock.GetUtcNow());
        if (isOld)
        {
            notice.Say($"The data of {feed.Name} is older than a week, so its machines count as not checked. Import a newer file.");
        }
        else if (arrival is { StatedAt: null, ModifiedAt: null } && feed.DataAt >= now)
        {
            notice.Say("No date was given, so the file counts as downloaded now.");
        }

        note.Detail = string.Create(
            CultureInfo.InvariantCulture,
            $"{feed.Name}: {feed.Entries} entries from {feed.DataAt:u}, SHA-256 {feed.Content?.Hash}{(arrival.Force ? ", forced" : null)}");
        return TypedResults.Ok(new FeedStatus(feed.Name, feed.DataAt, feed.Entries, feed.Releases, isOld, Problem: null));
    }

    internal static async Task<Results<NoContent, ProblemHttpResult>> RemoveFeed(
        [Description("The feed's name, such as debian.")] string name, IGrainFactory grains, AnswerNotice notice)
    {
        var before = await Book(grains).Status();
        var listed = before.Feeds.FirstOrDefault(feed => feed.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        if (listed is null)
        {
            return TypedResults.Problem(Problems.NotFound("feed", name));
        }

        var wasThere = await Book(grains).RemoveFeed(listed.Name);
        if (listed.IsAskedFor)
        {
            notice.Say($"{listed.Name} is removed. It is downloaded again only if a machine needs it.");
        }
        else if (listed.IsDownloading || listed.NextDownloadAt is not null)
        {
            notice.Say(wasThere ? $"{listed.Name} is removed, and will be downloaded again." : $"{listed.Name} has no data to remove.");
            notice.Say("To leave it out, set its address to nothing (manual: Vulnerabilities).");
        }

        return TypedResults.NoContent();
    }

    internal static async Task<NoContent> RemoveFeeds(IGrainFactory grains, AnswerNotice notice)
    {
        var before = await Book(grains).Status();
        await Book(grains).RemoveFeeds();
        if (!before.IsOn)
        {
            notice.NothingChanged("Advisories are off already.");
        }

        return TypedResults.NoContent();
    }

    private static IAdvisoriesGrain Book(IGrainFactory grains) => grains.GetGrain<IAdvisoriesGrain>(0);

    private static async Task<Outcome<Feed>> Read(HttpContext http, FeedImports imports, FileArrival arrival)
    {
        if (http.Request.ContentLength > FeedLimits.Default.FileBytes)
        {
            return FeedLimits.Default.TooLarge();
        }

        // The file may come through a pipe from a slow download. The import has its own limit for silence.
        http.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
        try
        {
            var taken = await imports.Import(http.Request.Body, arrival, http.RequestAborted);

            // Many clients read no answer before they have sent all, and would see a broken connection in place of the reason.
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
            limit.CancelAfter(TimeSpan.FromMinutes(1));
            await http.Request.Body.CopyToAsync(Stream.Null, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return taken;
        }
        catch (SilentSenderException silent)
        {
            throw new BadHttpRequestException(silent.Message, StatusCodes.Status408RequestTimeout);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException && http.RequestAborted.IsCancellationRequested)
        {
            throw new BadHttpRequestException("The connection was closed before the file was read. The stored data stays.", failure);
        }
    }
}
