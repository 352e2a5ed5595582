using System.ComponentModel;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.EntityFrameworkCore;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Api.Schedules;

/// <summary>The coming windows of all schedules, as JSON and as a feed for calendar programs.</summary>
internal static class CalendarEndpoints
{
    private const string FeedPath = "/calendar.ics";
    private const int MostDays = 92;
    private const char TokenMark = '-';

    public static void MapCalendar(this IEndpointRouteBuilder routes)
    {
        var calendar = routes.MapGroup("/api/calendar").WithTags("Schedules");
        calendar.MapGet("/", List).Needs(Permissions.View).WithName("PreviewSchedules")
            .WithSummary("List the coming windows with their machines, forecast, freezes and conflicts.");
        calendar.MapPost("/subscription", Subscribe).Needs(Permissions.View).WithName("SubscribeToCalendar")
            .WithSummary("Make the secret address of an .ics feed of the windows that the caller sees. An earlier address ends.");
        calendar.MapDelete("/subscription", Unsubscribe).Needs(Permissions.View).WithName("UnsubscribeFromCalendar")
            .WithSummary("End the caller's address of the .ics feed.");
        routes.MapGet(FeedPath, Feed).AllowAnonymous().ExcludeFromDescription();
    }

    internal static async Task<Results<Ok<IEnumerable<ComingRun>>, ValidationProblem>> List(
        [Description("The days to look ahead, 1 to 92; 30 without it.")] string? days, Requester who, IGrainFactory grains,
        Previews previews, TimeProvider clock)
    {
        var errors = new Dictionary<string, string[]>();
        var end = clock.GetUtcNow().AddDays(errors.Number("days", days, 1, MostDays) ?? 30);
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        var visible = await previews.For(who.Rights, await grains.Book().Get());
        return TypedResults.Ok(Preview.Until(visible, end));
    }

    internal static async Task<Ok<SubscriptionView>> Subscribe(
        ClaimsPrincipal caller, Requester who, IGrainFactory grains, AccountsDb accounts, AnswerNotice notice)
    {
        // The hash is of the whole key, so the token's id can't be taken off it.
        var key = RandomNumberGenerator.GetHexString(40, lowercase: true);
        if (caller.FindFirstValue(PersonalTokens.IdClaim) is { } token)
        {
            key = $"{key}{TokenMark}{token}";
            notice.Say("This address ends when the token that made it is revoked or expires.");
        }

        await DropKeysOfDeleted(grains, accounts);
        await grains.Book().Subscribe(who.Id, Hash(key));
        return TypedResults.Ok(new SubscriptionView($"{FeedPath}?key={key}"));
    }

    internal static async Task<NoContent> Unsubscribe(Requester who, IGrainFactory grains, AnswerNotice notice)
    {
        var book = await grains.Book().Get();
        if (book.Subscriptions.All(subscription => subscription.PersonId != who.Id))
        {
            notice.NothingChanged("You have no calendar address.");
        }

        await grains.Book().Subscribe(who.Id, hash: null);
        return TypedResults.NoContent();
    }

    // Calendar programs send no header, so the key is in the address. It opens nothing else, and the feed names no machine.
    internal static async Task<IResult> Feed(
        string? key, IGrainFactory grains, PersonAccess people, AccountsDb accounts, Previews previews, TimeProvider clock)
    {
        var book = await grains.Book().Get();
        var hash = Hash(key ?? string.Empty);
        var known = book.Subscriptions.FirstOrDefault(subscription => subscription.Hash == hash);
        if (known is null || await HasTokenEnded(key!, accounts, clock))
        {
            return TypedResults.NotFound();
        }

        if (await people.Of(known.PersonId) is not { } person)
        {
            return TypedResults.NotFound();
        }

        var visible = await previews.For(new Rights(person.Grants), book);
        var now = clock.GetUtcNow();
        var runs = Preview.Until(visible, now.AddDays(MostDays));
        return new StreamedText("text/calendar; charset=utf-8", CalendarFeed.Of(runs, book, now));
    }

    // They open nothing, and would stay in the book for ever.
    private static async Task DropKeysOfDeleted(IGrainFactory grains, AccountsDb accounts)
    {
        var book = await grains.Book().Get();
        var people = await accounts.Users.Select(person => person.Id).ToListAsync();
        foreach (var deleted in book.Subscriptions.Select(subscription => subscription.PersonId).Except(people))
        {
            await grains.Book().Subscribe(deleted, hash: null);
        }
    }

    private static async Task<bool> HasTokenEnded(string key, AccountsDb accounts, TimeProvider clock)
    {
        if (key.Split(TokenMark) is not [_, var id])
        {
            return false;
        }

        var token = await accounts.PersonalTokens.AsNoTracking().SingleOrDefaultAsync(row => row.Id == id);
        return token is null || clock.GetUtcNow() >= token.ExpiresAt;
    }

    private static string Hash(string key) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)));
}
