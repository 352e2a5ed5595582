using System.Security.Claims;
using Microsoft.AspNetCore.Authorization;

namespace NannyOrleans.Api.Accounts;

/// <summary>What must be true of the token itself, whoever has it.</summary>
/// <param name="holds">Whether it is.</param>
/// <param name="otherwise">What is said to who is refused.</param>
internal sealed class CallerRequirement(Func<ClaimsPrincipal, bool> holds, string otherwise) : IAuthorizationRequirement,
IAuthorizationHandler
{
    /// <inheritdoc/>
    public Task HandleAsync(AuthorizationHandlerContext context)
    {
        if (holds(context.User))
        {
            context.Succeed(this);
        }
        else
        {
            context.Fail(new(this, otherwise));
        }

        return Task.CompletedTask;
    }
}
