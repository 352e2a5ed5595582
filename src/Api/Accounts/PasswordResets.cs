using Microsoft.EntityFrameworkCore;

namespace NannyOrleans.Api.Accounts;

/// <summary>
/// Knows when <see cref="PasswordResetVerb"/> last reset each account. Wrong passwords are counted in each server's memory, which that
/// command can't reach. So they are counted under a name that changes with each reset.
/// </summary>
internal sealed class PasswordResets
{
    /// <summary>The provider of the row that notes an account's last reset.</summary>
    public const string Provider = "password-reset";

    private readonly IServiceScopeFactory scopes;

    // All of them in one read: a flood of guessed names must not ask the database for each name.
    private readonly RecentReads<Dictionary<string, string>> resets;

    public PasswordResets(IServiceScopeFactory scopes, TimeProvider clock)
    {
        this.scopes = scopes;
        resets = new(clock, _ => ReadAll());
    }

    /// <summary>The name under which <see cref="SignInBrake"/> counts the wrong passwords for a typed name.</summary>
    public async ValueTask<string> CountedAs(string typed)
    {
        var name = typed.Trim();
        var byName = await resets.Get(Provider);
        var lastReset = byName!.GetValueOrDefault(name);
        return lastReset is null ? name : $"{name}\n{lastReset}";
    }

    private async Task<Dictionary<string, string>?> ReadAll()
    {
        await using var scope = scopes.CreateAsyncScope();
        var accounts = scope.ServiceProvider.GetRequiredService<AccountsDb>();
        var rows = from reset in accounts.UserTokens
                   join person in accounts.Users on reset.UserId equals person.Id
                   where reset.LoginProvider == Provider
                   select new { person.NormalizedUserName, reset.Value };
        return await rows.ToDictionaryAsync(row => row.NormalizedUserName!, row => row.Value, StringComparer.OrdinalIgnoreCase);
    }
}
