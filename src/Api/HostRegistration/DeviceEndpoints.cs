using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.DataProtection;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain;
using NannyOrleans.Grains.History;
using NannyOrleans.Protocol;
using OpenIddict.Abstractions;
using OpenIddict.Server.AspNetCore;
using static OpenIddict.Abstractions.OpenIddictConstants;
using Permissions = NannyOrleans.Domain.Access.Permissions;

namespace NannyOrleans.Api.HostRegistration;

/// <summary>
/// Where a person approves an agent, or signs in a command line: a page for a browser, and the same address with a token for a command line. The
/// page asks for the password with each approval, so another site can't ride on a cookie. A session only fills in the user name. With
/// single sign-on, a new sign-in at the provider stands in for the password.
/// </summary>
internal static class DeviceEndpoints
{
    /// <summary>The page's address; agents print it.</summary>
    public const string Path = "/device";

    private const string Scheme = OpenIddictServerAspNetCoreDefaults.AuthenticationScheme;

    public static void MapDevices(this IEndpointRouteBuilder routes)
    {
        routes.MapGet(Path, (Delegate)Show).AllowAnonymous().ExcludeFromDescription();
        routes.MapPost(Path, Decide).AllowAnonymous().DisableAntiforgery().ExcludeFromDescription();
        routes.MapGet(DecisionPage.Path, DecisionPage.Show).AllowAnonymous().ExcludeFromDescription();
    }

    internal static async Task<IResult> Show(HttpContext http)
    {
        var ticket = await http.AuthenticateAsync(Scheme);
        var asked = Asked(ticket);
        if (asked is not null && IsCommandLine(http))
        {
            return TypedResults.Ok(DeviceViews.Of(asked));
        }

        return asked is null && http.Request.Query.TryGetValue("user_code", out var typed) && !string.IsNullOrWhiteSpace(typed)
            ? await Page(http, Code(ticket), null, WrongCode, HttpStatusCode.BadRequest)
            : await Page(http, Code(ticket), asked, null, HttpStatusCode.OK);
    }

    internal static async Task<IResult> Decide(
        HttpContext http, PasswordCheck passwords, IAuthorizationService authorization, Refusals refusals, IGrainFactory grains,
        IDataProtectionProvider protection, TimeProvider clock)
    {
        var ticket = await http.AuthenticateAsync(Scheme);
        var form = await http.Request.ReadFormAsync();
        var asked = Asked(ticket);
        var confirmer = await OidcSignIn.FindConfirmer(http, Code(ticket));
        PasswordAnswer? answer = IsCommandLine(http) || confirmer is not null ? null : await passwords.Check(Credentials.Shown(form));
        if (answer is { Code: PasswordAnswer.SecondFactorRequired })
        {
            return await AskAgain(http, ticket, answer.Value);
        }

        var (approver, refusal) = answer is null ? await Caller(http, confirmer) : await SignIn(http, ticket, answer.Value);
        if (approver is null)
        {
            await refusals.Note(
                new(AuditEntry.Nobody, "approve-agent", asked?.GetClaim(AgentClaims.Node) ?? "unknown code", Audited.Address(http), "unauthorized"),
                IsCommandLine(http) ? "by a token that is not good for it" : "by a user name and password that do not match");
            return refusal!;
        }

        if (asked is null)
        {
            return await Page(http, Code(ticket), null, WrongCode, HttpStatusCode.BadRequest);
        }

        // Who lets a host in gives it root's work to do; who signs in a command line gives it no more than he has himself.
        if (IsAgent(asked) && !(await authorization.AuthorizeAsync(approver, null, new PermissionRequirement(Permissions.Administer, Everywhere: true))).Succeeded)
        {
            await refusals.Note(new(Audited.Actor(approver), "approve-agent", asked.GetClaim(AgentClaims.Node)!, Audited.Address(http), "forbidden"));
            return IsCommandLine(http)
                ? Forbid(http, "Only an administrator of all clusters can approve or deny a node.")
                : await Page(http, Code(ticket), asked, "Only an administrator can approve a host.", HttpStatusCode.Forbidden);
        }

        var decision = new Decision(NameOf(asked), IsApproved: true, clock.GetUtcNow());
        switch (form["decision"].ToString())
        {
            case "approve" when IsAgent(asked):
                var agent = AgentOf(asked, approver, clock.GetUtcNow());
                decision = decision with { Cluster = asked.NodeKey().Cluster, Agent = agent.GetClaim(Claims.Subject) };
                return Results.SignIn(agent, Showing(decision, protection), Scheme);
            case "approve":
                return Results.SignIn(PersonOf(asked, approver), Showing(decision, protection), Scheme);
            case "deny":
                await grains.GetGrain<IHistoryGrain>(0).AddAudit(new(
                    clock.GetUtcNow(), Audited.Actor(approver), IsAgent(asked) ? "deny-agent" : "deny-sign-in", asked.GetClaim(AgentClaims.Node) ?? asked.GetClaim(Registration.Hostname)!, "done", null)
                {
                    Address = Audited.Address(http),
                    Cluster = IsAgent(asked) ? asked.NodeKey().Cluster : null,
                });
                return Results.Forbid(Showing(decision with { IsApproved = false }, protection), [Scheme]);
            default:
                return await Page(
                    http, Code(ticket), asked, "The field 'decision' must be 'approve' or 'deny'.", HttpStatusCode.BadRequest);
        }
    }

    private static AuthenticationProperties Showing(Decision decision, IDataProtectionProvider protection) =>
        new() { RedirectUri = DecisionPage.AddressOf(decision, protection) };

    private const string WrongCode = "This code is not known or has expired. Check it where it was shown; it changes with each attempt.";

    private static bool IsCommandLine(HttpContext http) => http.Request.Headers.Authorization.Count > 0;

    private static async Task<(ClaimsPrincipal? Approver, IResult? Refusal)> Caller(HttpContext http, ClaimsPrincipal? confirmer)
    {
        if (!IsCommandLine(http))
        {
            return (confirmer, null);
        }

        var caller = (await http.AuthenticateAsync(TokenMemory.SchemeName)).Principal;
        if (caller is null)
        {
            return (null, Results.Challenge(null, [TokenMemory.SchemeName]));
        }

        if (caller.FindFirst(AgentClaims.Node) is not null)
        {
            return (null, Forbid(http, MissingRight.OfAgent));
        }

        // What it approves may do all that the person may, so a token that is good for less is not enough.
        if (!caller.HasScope(TokenSetup.ApiScope))
        {
            return (null, Forbid(http, $"{MissingRight.OfProgram} Use nannyctl login without NANNY_TOKEN, or open {Path} in a browser."));
        }

        return (caller, null);
    }

    private static IResult Forbid(HttpContext http, string why)
    {
        http.Features.Set(new MissingRight(why));
        return Results.Forbid(null, [TokenMemory.SchemeName]);
    }

    private static async Task<(ClaimsPrincipal? Approver, IResult? Refusal)> SignIn(
        HttpContext http, AuthenticateResult ticket, PasswordAnswer answer)
    {
        if (answer.Person is { } person)
        {
            return (SignIns.PrincipalOf(person).SetScopes(TokenSetup.ApiScope), null);
        }

        return (null, await AskAgain(http, ticket, answer));
    }

    private static Task<IResult> AskAgain(HttpContext http, AuthenticateResult ticket, PasswordAnswer answer)
    {
        var asked = Asked(ticket);
        var problem = asked is null ? answer.Problem ?? WrongCode : answer.Problem;
        return Page(http, Code(ticket), asked, problem, HttpStatusCode.Forbidden, answer.Proof);
    }

    private static ClaimsPrincipal AgentOf(ClaimsPrincipal asked, ClaimsPrincipal approver, DateTimeOffset now)
    {
        var identity = new ClaimsIdentity("device", Claims.Name, Claims.Role);
        identity.AddClaims(asked.Claims.Where(claim => claim.Type is AgentClaims.Node or Registration.Hostname or Registration.ClusterName));
        identity.SetClaim(Claims.Subject, Ulid.NewUlid(now).ToString())
            .SetClaim(TokenAudit.ApprovedBy, approver.GetClaim(Claims.Name)).SetScopes(asked.GetScopes());
        identity.SetDestinations(_ => [Destinations.AccessToken]);
        return new(identity);
    }

    private static ClaimsPrincipal PersonOf(ClaimsPrincipal asked, ClaimsPrincipal approver)
    {
        var identity = new ClaimsIdentity("device", Claims.Name, Claims.Role);
        identity.SetClaim(Claims.Subject, approver.GetClaim(Claims.Subject)).SetClaim(SignIns.StampClaim, approver.GetClaim(SignIns.StampClaim))
            .SetClaim(Registration.Hostname, asked.GetClaim(Registration.Hostname)).SetClaim(TokenAudit.ApprovedBy, approver.GetClaim(Claims.Name)).SetScopes(asked.GetScopes());
        return new(identity);
    }

    // For a code that is not known OpenIddict still makes a principal, an empty one.
    private static ClaimsPrincipal? Asked(AuthenticateResult ticket) =>
        ticket is { Succeeded: true, Principal: { } principal } && principal.HasClaim(Registration.Hostname) ? principal : null;

    private static bool IsAgent(ClaimsPrincipal asked) => asked.HasClaim(AgentClaims.Node);

    private static bool IsMachine(ClaimsPrincipal asked) => asked.NodeKey().Cluster.IsMachine;

    private static string NameOf(ClaimsPrincipal asked) =>
        IsAgent(asked) && !IsMachine(asked) ? asked.NodeKey().Node.Value : asked.GetClaim(Registration.Hostname)!;

    private static string Code(AuthenticateResult ticket) =>
        ticket.Properties?.GetTokenValue(OpenIddictServerAspNetCoreConstants.Tokens.UserCode) ?? string.Empty;

    private static async Task<IResult> Page(
        HttpContext http, string code, ClaimsPrincipal? asked, string? problem, HttpStatusCode status, string? proof = null)
    {
        if (IsCommandLine(http) && problem is not null)
        {
            return Results.Problem(problem, statusCode: (int)status);
        }

        if (asked is null)
        {
            return Pages.Html("Approve a host or a sign-in", AskForCode(http, problem), status);
        }

        var title = IsAgent(asked) ? "Approve a host" : "Approve a sign-in";
        return Pages.Html(title, AskToDecide(code, asked, problem, await FieldsOf(http, code, asked, proof)), status);
    }

    private static async Task<string> FieldsOf(HttpContext http, string code, ClaimsPrincipal asked, string? proof)
    {
        const string Deny = """<button class="button danger" name="decision" value="deny">Deny</button>""";
        var what = IsAgent(asked) ? "this host" : "this sign-in";
        var approve = $"""<button class="button main" name="decision" value="approve">Approve {what}</button>""";
        var buttons = $"""<p class="actions">{approve} {Deny}</p>""";
        if (await OidcSignIn.FindConfirmer(http, code) is { } confirmer)
        {
            return $"<p>You are signed in as <strong>{Pages.Encode(confirmer.GetClaim(Claims.Name))}</strong>.</p>{buttons}";
        }

        if (proof is null)
        {
            var session = await http.AuthenticateAsync(SessionCookie.SchemeName);
            var userName = session.Principal?.GetClaim(Claims.Name);
            return $"{OfferProvider(http, code)}{CredentialFields.Password(userName, takesFocus: false)}{buttons}";
        }

        // Only the button that was pressed before: Enter after the code must not turn a denial into an approval.
        var chosen = http.Request.Form["decision"] == "approve" ? approve : Deny;
        return $"""{CredentialFields.Code(proof)}<p class="actions">{chosen}</p>""";
    }

    private static string? OfferProvider(HttpContext http, string code)
    {
        if (http.RequestServices.GetRequiredService<OidcOptions>().Provider is not { } provider)
        {
            return null;
        }

        var (address, host) = (Pages.Encode(OidcSignIn.AddressToConfirm(code)), Pages.Encode(provider.Host));
        return $"""<p class="actions"><a class="button" href="{address}">Continue with {host}</a></p><p>Or use a local account:</p>""";
    }

    // The code alone at first: whoever types his password has seen before what for.
    private static string AskForCode(HttpContext http, string? problem) =>
        $"""
        {Pages.Alert(problem)}
        <p>Type the code that <code>nannyagent register</code> or <code>nannyctl login</code> shows.</p>
        <form method="get" action="{Path}">
        <div class="field"><label for="user_code">Code</label>
        <input id="user_code" class="code" name="user_code" value="{Pages.Encode(Typed(http))}" required maxlength="40"
        placeholder="ABCD-EFGH" autocomplete="off" {Pages.AsTyped} autofocus></div>
        <p class="actions"><button class="button main">Continue</button></p>
        </form>
        """;

    private static string AskToDecide(string code, ClaimsPrincipal asked, string? problem, string fields) =>
        $"""
        {Pages.Alert(problem)}
        {Question(asked)}
        <p class="code"><strong>{Pages.Encode(code)}</strong></p>
        <form method="post" action="{Path}">
        <input type="hidden" name="user_code" value="{Pages.Encode(code)}">
        {fields}
        </form>
        <p><a href="{Path}">Enter another code</a></p>
        """;

    private static string Typed(HttpContext http) => http.Request.Query["user_code"].ToString() is { Length: <= 40 } typed ? PrintableText.Of(typed) : string.Empty;

    private static string Question(ClaimsPrincipal asked)
    {
        var host = Pages.Encode(asked.GetClaim(Registration.Hostname));
        if (!IsAgent(asked))
        {
            return $"""
                <p>A command line asks to sign in <strong>as you</strong>. It can then do all that you may do.</p>
                <dl class="facts"><dt>It says it runs on</dt><dd>{host}</dd></dl>
                <p>If somebody else sent you this code, deny it: that person wants your rights.
                Approve only if you have just started <code>nannyctl login</code> there, and it shows this code:</p>
                """;
        }

        const string Compare = "<p>Approve only if you have just installed the agent there, and it shows this code:</p>";
        var id = Pages.Encode(asked.GetClaim(AgentClaims.Node));
        if (IsMachine(asked))
        {
            return $"""
                <p>This machine outside Proxmox VE asks to be managed by this server, with root rights. An administrator can approve it.</p>
                <dl class="facts"><dt>Machine</dt><dd>{host}</dd><dt>Id</dt><dd><code>{id}</code></dd></dl>
                {Compare}
                """;
        }

        return $"""
            <p>This Proxmox VE node asks to be managed by this server, with root rights. An administrator can approve it.
            The other nodes of its cluster then need no approval.</p>
            <dl class="facts"><dt>Node</dt><dd>{host}</dd>
            <dt>Cluster</dt><dd>{Pages.Encode(asked.GetClaim(Registration.ClusterName))}</dd>
            <dt>Id</dt><dd><code>{id}</code></dd></dl>
            {Compare}
            """;
    }
}
