using System.Security.Claims;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Identity;
using Microsoft.EntityFrameworkCore;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Accounts;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using OpenIddict.Abstractions;
using static OpenIddict.Abstractions.OpenIddictConstants;

namespace NannyOrleans.Api.Accounts;

/// <summary>Makes the answers about personal tokens.</summary>
internal static class PersonalTokenViews
{
    /// <summary>The view of one.</summary>
    public static PersonalTokenView Of(PersonalToken one) => new(one.Id, one.Name, one.Scopes.Split(' '), one.CreatedAt, one.ExpiresAt, one.LastUsedAt);
}
