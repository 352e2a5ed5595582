using System.Net;
using System.Security.Claims;
using System.Text.Json;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;

namespace NannyOrleans.Api.Accounts;

/// <summary>
/// Reads claims from a provider's userinfo endpoint, where the standard puts them. The framework's own call is not used, because it
/// fails the sign-in with providers that refuse it, although their ID token has everything.
/// </summary>
internal static class UserInfo
{
    /// <summary>Returns the claims of the ID token and, unless it has all the wanted ones, those that only userinfo has.</summary>
    /// <exception cref="HttpRequestException">The provider is in trouble, so missing groups must not remove any roles.</exception>
    public static async Task<List<Claim>> CollectClaims(TokenValidatedContext context, IEnumerable<string> wanted)
    {
        List<Claim> claims = [.. context.Principal!.Claims];
        var known = claims.Select(claim => claim.Type).ToHashSet(StringComparer.Ordinal);
        var aborted = context.HttpContext.RequestAborted;
        var provider = await context.Options.ConfigurationManager!.GetConfigurationAsync(aborted);
        if (wanted.All(known.Contains) || string.IsNullOrEmpty(provider.UserInfoEndpoint))
        {
            return claims;
        }

        using var request = new HttpRequestMessage(HttpMethod.Get, provider.UserInfoEndpoint);
        request.Headers.Authorization = new("Bearer", context.TokenEndpointResponse!.AccessToken);
        using var answer = await context.Options.Backchannel.SendAsync(request, aborted);
        if (answer.StatusCode is >= HttpStatusCode.InternalServerError or HttpStatusCode.TooManyRequests)
        {
            answer.EnsureSuccessStatusCode();
        }

        if (!answer.IsSuccessStatusCode || answer.Content.Headers.ContentType?.MediaType is not "application/json")
        {
            return claims;
        }

        var found = Read(JsonElement.Parse(await answer.Content.ReadAsStringAsync(aborted))).ToList();
        if (found.Find(claim => claim.Type is "sub")?.Value != context.SecurityToken.Subject)
        {
            throw new HttpRequestException("The userinfo endpoint has answered for another user than the ID token's.");
        }

        return [.. claims, .. found.Where(claim => !known.Contains(claim.Type))];
    }

    private static IEnumerable<Claim> Read(JsonElement info)
    {
        foreach (var property in info.EnumerateObject())
        {
            var isList = property.Value.ValueKind is JsonValueKind.Array;
            JsonElement[] values = isList ? [.. property.Value.EnumerateArray()] : [property.Value];
            foreach (var value in values)
            {
                yield return new(property.Name, value.ToString());
            }
        }
    }
}
