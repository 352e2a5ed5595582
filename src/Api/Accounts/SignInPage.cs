using System.Net;
using Microsoft.AspNetCore.Authentication;
using NannyOrleans.Api.Http;

namespace NannyOrleans.Api.Accounts;

/// <summary>Where a person signs in to the dashboard: a form, as it must be sent by a page of this server.</summary>
internal static class SignInPage
{
    /// <summary>The page's address.</summary>
    public const string Path = "/signin";

    /// <summary>The parameter that says where to go afterwards.</summary>
    public const string Return = "return";

    public static void MapSignInPage(this IEndpointRouteBuilder routes)
    {
        routes.MapGet(Path, Show).AllowAnonymous().ExcludeFromDescription();
        routes.MapPost(Path, SignIn).AllowAnonymous().DisableAntiforgery().ExcludeFromDescription();
        routes.MapPost("/signout", SignOut).AllowAnonymous().DisableAntiforgery().ExcludeFromDescription();
    }

    /// <summary>The address of the page, for who wants to go somewhere.</summary>
    /// <param name="to">Where, relative to the server.</param>
    public static string AddressFor(string to) => $"{Path}?{Return}={Uri.EscapeDataString($"/{to.TrimStart('/')}")}";

    internal static IResult Show(HttpContext http, OidcOptions oidc) => Page(http, oidc, answer: null, HttpStatusCode.OK);

    internal static async Task<IResult> SignIn(HttpContext http, PasswordCheck passwords, SignIns signIns, OidcOptions oidc, TimeProvider clock)
    {
        // Another's page could sign somebody in as somebody else, who would then work in that name.
        if (!SessionCookie.IsFromHere(http.Request))
        {
            return Http.Problems.Foreign();
        }

        var answer = await passwords.Check(Credentials.Shown(await http.Request.ReadFormAsync()));
        if (answer.Person is not { } person)
        {
            return Page(http, oidc, answer, HttpStatusCode.Forbidden);
        }

        await http.SignInAsync(SessionCookie.SchemeName, await signIns.Begin(person, [TokenSetup.ApiScope]), SessionCookie.Begin(clock.GetUtcNow()));
        return Results.LocalRedirect(Target(http));
    }

    internal static async Task<IResult> SignOut(HttpContext http, SignIns signIns)
    {
        if (!SessionCookie.IsFromHere(http.Request))
        {
            return Http.Problems.Foreign();
        }

        if (await http.AuthenticateAsync(SessionCookie.SchemeName) is { Principal: { } person })
        {
            await signIns.End(OpenIddict.Abstractions.OpenIddictExtensions.GetAuthorizationId(person));
            await http.SignOutAsync(SessionCookie.SchemeName);
        }

        return Results.LocalRedirect(Path);
    }

    // Within this server alone: what leads here may be anybody's link.
    private static string Target(HttpContext http) =>
        http.Request.Query[Return].ToString() is ['/', not ('/' or '\\'), ..] local && !local.Contains('\\', StringComparison.Ordinal) && !local.Any(char.IsControl) ? local : "/";

    private static IResult Page(HttpContext http, OidcOptions oidc, PasswordAnswer? answer, HttpStatusCode status)
    {
        var address = Pages.Encode($"{Path}?{Return}={Uri.EscapeDataString(Target(http))}");
        var fields = CredentialFields.Password(userName: null, takesFocus: true);
        var otherWay = string.Empty;
        if (answer?.Proof is { } proof)
        {
            fields = CredentialFields.Code(proof);
            otherWay = $"""<p><a href="{address}">Use another account</a></p>""";
        }
        else if (oidc.Provider is { } provider)
        {
            var host = Pages.Encode(provider.Host);
            otherWay = $"""<p class="actions"><a class="button" href="{OidcSignIn.Path}">Sign in with {host}</a></p>""";
        }

        return Pages.Html(
            "Sign in",
            $"""
            {Pages.Alert(answer?.Problem)}
            <form method="post" action="{address}">
            {fields}
            <p class="actions"><button class="button main">Sign in</button></p>
            </form>
            {otherWay}
            <details class="soft"><summary>Can't sign in?</summary>
            <p>An administrator can give you a new password. If you are the only one, run this on the server:</p>
            <p><code>nanny-api reset-password NAME</code></p>
            <p>The manual has more: <a href="/help/troubleshooting">When something is wrong</a></p></details>
            """,
            status);
    }
}
