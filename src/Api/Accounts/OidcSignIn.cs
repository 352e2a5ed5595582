using System.Globalization;
using System.Net;
using System.Security.Claims;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.AspNetCore.Identity;
using Microsoft.EntityFrameworkCore;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain.Access;
using NannyOrleans.Silo.Settings;

namespace NannyOrleans.Api.Accounts;

/// <summary>
/// Signing in with a browser at another provider (OpenID Connect, authorization code with PKCE). An account belongs to an issuer and its subject: a
/// name or an address there may be given to somebody else, or be made up.
/// </summary>
internal static partial class OidcSignIn
{
    /// <summary>Where it begins.</summary>
    public const string Path = SignInPage.Path + "/oidc";

    private const string Done = SignInPage.Path + "/done";
    private const string Callback = SignInPage.Path + "/callback";
    private const string SchemeName = "oidc";
    private const string NameClaim = "preferred_username";
    private const string UserCode = "user_code";

    private static readonly TimeSpan ConfirmsFor = TimeSpan.FromMinutes(5);

    /// <summary>Where a user signs in again at the provider, in place of the password that approving a device code needs.</summary>
    public static string AddressToConfirm(string code) => $"{Path}?{UserCode}={Uri.EscapeDataString(code)}";

    /// <summary>Returns the user who has just signed in at the provider for this very code; null if nobody has.</summary>
    public static async Task<ClaimsPrincipal?> FindConfirmer(HttpContext http, string code)
    {
        var session = await http.AuthenticateAsync(SessionCookie.SchemeName);
        var now = http.RequestServices.GetRequiredService<TimeProvider>().GetUtcNow();
        var isForCode = session.Properties?.GetString(UserCode) == code;
        return isForCode && now - SessionCookie.BegunAt(session.Principal!) < ConfirmsFor ? session.Principal : null;
    }

    /// <summary>Adds the scheme, where there is a provider.</summary>
    public static void Add(AuthenticationBuilder authentication, OidcOptions options)
    {
        if (options.Provider is not { } provider)
        {
            return;
        }

        authentication.AddOpenIdConnect(SchemeName, oidc =>
        {
            oidc.Authority = provider.ToString();
            oidc.RequireHttpsMetadata = provider.Scheme == Uri.UriSchemeHttps;
            oidc.ClientId = options.ClientId;
            oidc.ClientSecret = options.ClientSecret.Length > 0 ? options.ClientSecret : null;
            oidc.CallbackPath = Callback;
            oidc.SignInScheme = SessionCookie.SchemeName;
            oidc.ResponseType = OpenIdConnectResponseType.Code;
            oidc.ResponseMode = OpenIdConnectResponseMode.Query;
            oidc.UsePkce = true;
            oidc.MapInboundClaims = false;
            oidc.SaveTokens = false; // it is asked who somebody is, and nothing after that
            oidc.BackchannelTimeout = TimeSpan.FromSeconds(30);
            oidc.Scope.Clear();
            oidc.Scope.Add("openid");
            oidc.Scope.Add("profile");
            foreach (var scope in ListenAddresses.Words(options.Scopes))
            {
                oidc.Scope.Add(scope);
            }

            // They come back by a link, which is what Lax allows; None would need TLS.
            foreach (var cookie in new[] { oidc.CorrelationCookie, oidc.NonceCookie })
            {
                cookie.SameSite = SameSiteMode.Lax;
                cookie.SecurePolicy = CookieSecurePolicy.SameAsRequest;
            }

            oidc.Events = new()
            {
                OnTokenValidated = context => SignIn(context, options),
                OnRemoteFailure = async context =>
                {
                    Log.Failed(context.HttpContext.RequestServices.GetRequiredService<ILoggerFactory>().CreateLogger(typeof(OidcSignIn)), context.Failure);
                    context.HandleResponse();
                    await Refused("Signing in with the other provider failed. Try again.").ExecuteAsync(context.HttpContext);
                },
            };
        });
    }

    public static void MapOidcSignIn(this IEndpointRouteBuilder routes, OidcOptions options)
    {
        if (options.Provider is not null)
        {
            routes.MapGet(Path, Begin).AllowAnonymous().ExcludeFromDescription();
            routes.MapGet(Done, ShowDone).AllowAnonymous().ExcludeFromDescription();
        }
    }

    // The cookie is not sent along on a way that began at another site; from this page on it is.
    private static IResult ShowDone(HttpContext http)
    {
        var (next, label) = ("/", "Open the Overview");
        if (CodeOf(http) is { } code)
        {
            (next, label) = ($"/device?{UserCode}={Uri.EscapeDataString(code)}", "Continue");
            http.Response.Headers["Refresh"] = $"0; url={next}";
        }

        var body = $"""<p>You are signed in.</p><p class="actions"><a class="button main" href="{Pages.Encode(next)}">{label}</a></p>""";
        return Pages.Html("Signed in", body, HttpStatusCode.OK);
    }

    private static string? CodeOf(HttpContext http) => http.Request.Query[UserCode] is [{ Length: > 0 and <= 40 } code] ? code : null;

    internal static async Task<IResult> Begin(HttpContext http, ILoggerFactory loggers)
    {
        try
        {
            var challenge = new OpenIdConnectChallengeProperties { RedirectUri = Done };
            if (CodeOf(http) is { } code)
            {
                challenge.RedirectUri = $"{Done}?{UserCode}={Uri.EscapeDataString(code)}";
                challenge.Prompt = "login";
                challenge.MaxAge = TimeSpan.Zero;
                challenge.SetString(UserCode, code);
            }

            await http.ChallengeAsync(SchemeName, challenge);
            return Results.Empty;
        }
        catch (InvalidOperationException unreachable) when (unreachable.InnerException is IOException) // its configuration can't be read
        {
            Log.Failed(loggers.CreateLogger(typeof(OidcSignIn)), unreachable);
            return Refused("The other provider does not answer. Try again later.", HttpStatusCode.ServiceUnavailable);
        }
    }

    private static async Task SignIn(TokenValidatedContext context, OidcOptions options)
    {
        var services = context.HttpContext.RequestServices;
        var (issuer, subject) = (context.SecurityToken.Issuer, context.SecurityToken.Subject);
        if (context.Properties!.GetString(UserCode) is not null && !IsFresh(context))
        {
            context.HandleResponse();
            await Refused("The provider did not confirm a new sign-in, which an approval needs.").ExecuteAsync(context.HttpContext);
            return;
        }

        var claims = await UserInfo.CollectClaims(context, options.RoleClaim is "" ? [NameClaim] : [NameClaim, options.RoleClaim]);
        string[] groups = [.. claims.Where(claim => IsRoleClaim(claim, options)).Select(claim => claim.Value)];
        if (options.RoleClaim.Length > 0 && groups is [])
        {
            var logger = services.GetRequiredService<ILoggerFactory>().CreateLogger(typeof(OidcSignIn));
            Log.NoGroups(logger, options.RoleClaim, claims.Select(claim => claim.Type).Distinct());
        }

        var userName = claims.Find(claim => claim.Type is NameClaim)?.Value;
        Person? person = null;
        await services.GetRequiredService<AccountTurns>().Take(
            async () =>
            {
                var people = services.GetRequiredService<UserManager<Person>>();
                person = await people.FindByLoginAsync(issuer, subject) ?? await Make(services.GetRequiredService<AccountsDb>(), people, userName, issuer, subject);
                if (options.RoleClaim.Length > 0)
                {
                    await Grant(people, person, options.GrantsOf(groups));
                }
            },
            context.HttpContext.RequestAborted);
        services.GetRequiredService<PersonAccess>().Forget(person!.Id);
        if (PersonAccess.IsDisabled(person))
        {
            context.HandleResponse();
            await Refused("The account may not sign in any more.").ExecuteAsync(context.HttpContext);
            return;
        }

        context.Principal = await services.GetRequiredService<SignIns>().Begin(person, [TokenSetup.ApiScope]);
        foreach (var (name, value) in SessionCookie.Begin(services.GetRequiredService<TimeProvider>().GetUtcNow()).Items)
        {
            context.Properties!.Items[name] = value;
        }
    }

    // The request for a new sign-in travels through the browser, so only the provider's answer counts. Both times are by its clock.
    private static bool IsFresh(TokenValidatedContext context) =>
        long.TryParse(context.Principal!.FindFirstValue("auth_time"), CultureInfo.InvariantCulture, out var signedInAt)
        && new DateTimeOffset(context.SecurityToken.IssuedAt, TimeSpan.Zero).ToUnixTimeSeconds() - signedInAt < ConfirmsFor.TotalSeconds;

    private static bool IsRoleClaim(Claim claim, OidcOptions options) =>
        claim.Type.Equals(options.RoleClaim, StringComparison.OrdinalIgnoreCase);

    /// <summary>An account that may do nothing, and has no password.</summary>
    private static async Task<Person> Make(AccountsDb accounts, UserManager<Person> people, string? name, string issuer, string subject)
    {
        var wanted = name is not null && Names().IsMatch(name) ? name : "oidc";
        var person = new Person { UserName = wanted is "oidc" || await people.FindByNameAsync(wanted) is not null ? $"{wanted}-{Ulid.NewUlid().ToString()[^8..].ToLowerInvariant()}" : wanted };
        await using var all = await accounts.Database.BeginTransactionAsync();
        Must(await people.CreateAsync(person));
        Must(await people.AddLoginAsync(person, new(issuer, subject, SchemeName)));
        await all.CommitAsync();
        return person;
    }

    private static async Task Grant(UserManager<Person> people, Person person, IReadOnlyList<Grant> granted)
    {
        var before = await PersonAccess.GrantsOf(people, person);
        Must(await people.RemoveClaimsAsync(person, before.Except(granted).Select(Claim)));
        Must(await people.AddClaimsAsync(person, granted.Except(before).Select(Claim)));

        static Claim Claim(Grant grant) => new(PersonAccess.GrantClaim, grant.ToString());
    }

    private static void Must(IdentityResult result)
    {
        if (!result.Succeeded)
        {
            throw new DbUpdateConcurrencyException(string.Join(' ', result.Errors.Select(error => error.Description)));
        }
    }

    private static IResult Refused(string why, HttpStatusCode status = HttpStatusCode.Forbidden) => Pages.Html(
        "Not signed in",
        $"""{Pages.Alert(why)}<p class="actions"><a class="button" href="{SignInPage.Path}">Back to sign-in</a></p>""",
        status);

    [GeneratedRegex(@"^[A-Za-z0-9._@+-]{1,48}\z")]
    private static partial Regex Names();

    private static partial class Log
    {
        [LoggerMessage(4301, LogLevel.Warning, "A sign-in with the other provider has failed")]
        public static partial void Failed(ILogger logger, Exception? failure);

        [LoggerMessage(
            4302, LogLevel.Warning,
            "The provider has sent no claim {Claim}, so this user gets no role. It has sent: {Claims}. "
            + "Check NANNY_Oidc__RoleClaim and NANNY_Oidc__Scopes")]
        public static partial void NoGroups(ILogger logger, string claim, IEnumerable<string> claims);
    }
}
