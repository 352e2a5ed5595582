using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Identity;
using Microsoft.EntityFrameworkCore;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Accounts;
using NannyOrleans.Contracts.People;
using NannyOrleans.Domain;
using OpenIddict.Abstractions;
using static OpenIddict.Abstractions.OpenIddictConstants;

namespace NannyOrleans.Api.Accounts;

/// <summary>
/// What a person does with his own account: password and second factor. Each needs the password, for a browser that was left open is not he. What
/// was signed in before ends; the cookie that was shown is given anew.
/// </summary>
internal static class OwnAccountEndpoints
{
    private const string FactorPath = "/second-factor";

    public static void MapOwnAccount(this IEndpointRouteBuilder routes)
    {
        var account = routes.MapGroup("/api/account").WithTags("Account").RequireAuthorization(Policies.SignedIn);
        account.MapPost("/password", ChangePassword).WithName("ChangeOwnPassword")
            .WithSummary("Change your own password. Ends all other sign-ins; with revoke_tokens personal access tokens, too.")
            .ProducesProblem(StatusCodes.Status401Unauthorized);
        account.MapGet(FactorPath, GetFactor).WithName("GetSecondFactor")
            .WithSummary("Get whether your account has two-factor authentication, and how many recovery codes are left.");
        account.MapPost(FactorPath, BeginFactor).WithName("BeginSecondFactor")
            .WithSummary("Create a secret for two-factor authentication (TOTP, RFC 6238). It is active once a code was confirmed.")
            .ProducesProblem(StatusCodes.Status401Unauthorized).ProducesProblem(StatusCodes.Status409Conflict);
        account.MapPost($"{FactorPath}/confirm", ConfirmFactor).WithName("ConfirmSecondFactor")
            .WithSummary("Confirm two-factor authentication with its first code. The ten recovery codes are in this answer and nowhere else.")
            .ProducesProblem(StatusCodes.Status409Conflict);
        account.MapPost($"{FactorPath}/remove", RemoveFactor).WithName("RemoveSecondFactor")
            .WithSummary("Remove two-factor authentication, with password and code or recovery code.")
            .ProducesProblem(StatusCodes.Status401Unauthorized).ProducesProblem(StatusCodes.Status409Conflict);
    }

    internal static async Task<Results<NoContent, ValidationProblem, ProblemHttpResult>> ChangePassword(
        JsonBody<PasswordRequest> body, HttpContext http, UserManager<Person> people, PasswordCheck passwords, Renewal renewal, AccountsDb accounts)
    {
        var ask = body.Value;
        var person = await Self(http, people);
        if (await passwords.Check(person, new(null, ask.Password, ask.Code, ask.RecoveryCode)) is { Person: null } answer)
        {
            return TypedResults.Problem(Problems.NotLetIn(answer.Code, answer.Words));
        }

        if (ask.NewPassword is not { Length: >= PasswordLength.Least and <= PasswordLength.Most })
        {
            return Problems.Invalid(new Dictionary<string, string[]> { ["new_password"] = [$"It must be a text of {PasswordLength.Least} to {PasswordLength.Most} characters."] });
        }

        var changed = await people.ChangePasswordAsync(person, ask.Password!, ask.NewPassword);
        if (!changed.Succeeded)
        {
            return Problems.Invalid(new Dictionary<string, string[]> { ["new_password"] = [.. changed.Errors.Select(error => error.Description)] });
        }

        if (ask.RevokeTokens)
        {
            await accounts.PersonalTokens.Where(one => one.PersonId == person.Id).ExecuteDeleteAsync();
        }

        await renewal.Renew(http, person);
        return TypedResults.NoContent();
    }

    internal static async Task<Ok<SecondFactorView>> GetFactor(HttpContext http, UserManager<Person> people, SecondFactors factors)
    {
        var person = await Self(http, people);
        return TypedResults.Ok(new SecondFactorView(person.TwoFactorEnabled, await factors.RecoveryCodesLeft(person)));
    }

    internal static async Task<Results<Ok<NewSecondFactorView>, ProblemHttpResult>> BeginFactor(
        JsonBody<PasswordRequest> body, HttpContext http, UserManager<Person> people, PasswordCheck passwords, SecondFactors factors)
    {
        var person = await Self(http, people);
        if (await passwords.Check(person, new(null, body.Value.Password, body.Value.Code, body.Value.RecoveryCode)) is { Person: null } answer)
        {
            return TypedResults.Problem(Problems.NotLetIn(answer.Code, answer.Words));
        }

        return await factors.Begin(person) is { } secret
            ? TypedResults.Ok(new NewSecondFactorView(secret, $"otpauth://totp/NannyOrleans:{Uri.EscapeDataString(person.UserName!)}?secret={secret}&issuer=NannyOrleans"))
            : TypedResults.Problem(new Refusal("has-second-factor", "Two-factor authentication is already on for this account; remove it first.").ToProblem());
    }

    internal static async Task<Results<Ok<RecoveryCodesView>, ProblemHttpResult>> ConfirmFactor(
        JsonBody<ConfirmRequest> body, HttpContext http, UserManager<Person> people, SecondFactors factors, Renewal renewal)
    {
        var person = await Self(http, people);
        if (await factors.Confirm(person, body.Value.Code ?? string.Empty) is not { } codes)
        {
            return TypedResults.Problem(new Refusal("wrong-code", "The code is not one of the secret that was made last, or there is none to confirm. Is the clock right?").ToProblem());
        }

        await renewal.Renew(http, person);
        return TypedResults.Ok(new RecoveryCodesView(codes));
    }

    internal static async Task<Results<NoContent, ProblemHttpResult>> RemoveFactor(
        JsonBody<PasswordRequest> body, HttpContext http, UserManager<Person> people, PasswordCheck passwords, SecondFactors factors, Renewal renewal)
    {
        var person = await Self(http, people);
        if (!person.TwoFactorEnabled)
        {
            return TypedResults.Problem(new Refusal("no-second-factor", "Two-factor authentication is off for this account.").ToProblem());
        }

        if (await passwords.Check(person, new(null, body.Value.Password, body.Value.Code, body.Value.RecoveryCode)) is { Person: null } answer)
        {
            return TypedResults.Problem(Problems.NotLetIn(answer.Code, answer.Words));
        }

        await factors.Remove(person);
        await renewal.Renew(http, person);
        return TypedResults.NoContent();
    }

    private static async Task<Person> Self(HttpContext http, UserManager<Person> people) => await people.FindByIdAsync(http.User.GetClaim(Claims.Subject)!)
        ?? throw new BadHttpRequestException("The account was deleted.", StatusCodes.Status401Unauthorized);

    /// <summary>Gives whoever changed his own secrets his cookie anew; a tool signs in again.</summary>
    internal sealed class Renewal(SignIns signIns, PersonAccess access, TimeProvider clock)
    {
        public async Task Renew(HttpContext http, Person person)
        {
            access.Forget(person.Id);
            if (http.Request.Headers.Authorization.Count is 0)
            {
                await http.SignInAsync(SessionCookie.SchemeName, await signIns.Begin(person, http.User.GetScopes()), SessionCookie.Begin(clock.GetUtcNow()));
            }
        }
    }
}
