using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.People;
using OpenIddict.Abstractions;

namespace NannyOrleans.Api.People;

/// <summary>Signing in with a browser, by a cookie; and who one is, whatever one has signed in with.</summary>
internal static class SessionEndpoints
{
    private const string Path = "/api/session";

    public static void MapSession(this IEndpointRouteBuilder routes)
    {
        var session = routes.MapGroup(Path).WithTags("Account");
        session.MapPost("/", Begin).AllowAnonymous().ThatChangesNothing() // that somebody signs in, SignIns writes down
            .WithName("SignIn").WithSummary("Sign in with a password and set a cookie, for this server's own pages. The request must come from one of them.")
            .ProducesProblem(StatusCodes.Status401Unauthorized).ProducesProblem(StatusCodes.Status403Forbidden);
        session.MapGet("/", Get).RequireAuthorization(Policies.Person).WithName("GetSession")
            .WithSummary("Get who you are, and what your token or cookie permits.");
        session.MapDelete("/", End).RequireAuthorization(Policies.SignedIn).WithName("SignOut")
            .WithSummary("Sign out: ends the cookie, or the token with everything from the same sign-in.");
    }

    internal static async Task<Results<Ok<SessionView>, ProblemHttpResult>> Begin(
        JsonBody<SessionRequest> body, HttpContext http, PasswordCheck passwords, SignIns signIns, PersonAccess access, TimeProvider clock)
    {
        // Another's page could sign somebody in as somebody else, who would then work in that name.
        if (!SessionCookie.IsFromHere(http.Request))
        {
            return Problems.Foreign();
        }

        var answer = await passwords.Check(new(body.Value.UserName, body.Value.Password, body.Value.Code, body.Value.RecoveryCode));
        if (answer.Person is not { } person)
        {
            return TypedResults.Problem(Problems.NotLetIn(answer.Code, answer.Words));
        }

        var principal = await signIns.Begin(person, [TokenSetup.ApiScope]);
        await http.SignInAsync(SessionCookie.SchemeName, principal, SessionCookie.Begin(clock.GetUtcNow()));
        return TypedResults.Ok(await SessionViews.Of(principal, access));
    }

    internal static async Task<Ok<SessionView>> Get(ClaimsPrincipal caller, PersonAccess access) => TypedResults.Ok(await SessionViews.Of(caller, access));

    internal static async Task<NoContent> End(HttpContext http, SignIns signIns)
    {
        await signIns.End(http.User.GetAuthorizationId()!);
        await http.SignOutAsync(SessionCookie.SchemeName);
        return TypedResults.NoContent();
    }
}
