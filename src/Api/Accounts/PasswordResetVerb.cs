using System.Data.Common;
using System.Globalization;
using System.Net.Sockets;
using Microsoft.AspNetCore.Identity;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Options;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Grains.History;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Audit;
using NannyOrleans.Silo.Settings;
using NannyOrleans.Silo.Storage;
using Npgsql;

namespace NannyOrleans.Api.Accounts;

/// <summary>
/// The verb <c>reset-password NAME</c>, for an administrator who can't sign in. Servers may run meanwhile. It makes no file, so all files
/// keep their owner.
/// </summary>
internal static class PasswordResetVerb
{
    private const string Verb = "reset-password";
    private const string RemoveFactor = "--remove-second-factor";
    private const int Done = 0;
    private const int Failed = 1;
    private const int WrongUsage = 2;

    private static string Program => AppDomain.CurrentDomain.FriendlyName;

    private static string Usage =>
        $"""
        usage: {Program} {Verb} NAME [{RemoveFactor}]

        Gives the account NAME a new password and prints it once. Its sessions end, and
        a lock-out after wrong passwords is lifted. The reset is written to the audit log.
        The server may run meanwhile. The settings are the server's (NANNY_Silo__...).

          {RemoveFactor}   also switch off the account's two-factor authentication

        Exit codes: 0 done, 1 not done, 2 wrong usage.
        """;

    /// <summary>Whether the arguments are it.</summary>
    public static bool Is(string[] args) => args is [Verb, ..];

    /// <summary>Does what the arguments say, with the settings that the server itself would have.</summary>
    /// <returns>The process's exit code.</returns>
    public static async Task<int> Run(string[] args)
    {
        if (args.Contains("--help") || args.Contains("-h"))
        {
            await Console.Out.WriteLineAsync(Usage);
            return Done;
        }

        string[] names = [.. args.Skip(1).Where(argument => argument is not RemoveFactor)];
        if (names is not [{ Length: > 0 } name] || name.StartsWith("--", StringComparison.Ordinal))
        {
            await Console.Error.WriteLineAsync(Usage);
            return WrongUsage;
        }

        try
        {
            var options = ServerSettings.ForCommand();
            await Console.Out.WriteLineAsync(await Reset(options, name, args.Contains(RemoveFactor)));
            return Done;
        }
        catch (Exception failure) when (ReasonOf(failure) is { } reason)
        {
            await Console.Error.WriteLineAsync($"{Program}: The password was not reset. {reason}");
            return Failed;
        }
    }

    private static async Task<string> Reset(SiloOptions options, string name, bool removesFactor)
    {
        await using var postgres = options.OnPostgres ? PostgresDatabase.Open(options) : null;
        await using var accounts = Open(options, postgres);
        var person = await Find(accounts, name);
        var now = TimeProvider.System.GetUtcNow();
        var hadFactor = person.TwoFactorEnabled;

        // First: what can't be written down is not done.
        var detail = $"by a command on {Environment.MachineName}, as user {Environment.UserName}";
        if (removesFactor && hadFactor)
        {
            detail += "; two-factor authentication removed";
        }

        await AuditCommands.Add(options, new(now, AuditEntry.System, Verb, $"person {person.UserName}", "done", detail));
        var password = FirstPassword.Make();
        await Store(accounts, person, password, removesFactor, now);

        List<string> lines =
        [
            $"New password of {person.UserName}: {password}",
            "It is not shown again. It works within five seconds, and the account's sessions end.",
        ];
        if (hadFactor)
        {
            lines.Add(removesFactor
                ? "Two-factor authentication is switched off. Set it up again after you sign in."
                : $"Two-factor authentication is still needed. If you have lost that device too, run this again with {RemoveFactor}.");
        }

        if (await accounts.PersonalTokens.AnyAsync(token => token.PersonId == person.Id && token.ExpiresAt > now))
        {
            lines.Add("The account's access tokens still work. Revoke those that you do not trust.");
        }

        return string.Join('\n', lines);
    }

    private static AccountsDb Open(SiloOptions options, NpgsqlDataSource? postgres)
    {
        if (postgres is not null)
        {
            return new PostgresAccountsDb(
                new DbContextOptionsBuilder<PostgresAccountsDb>().UseNpgsql(postgres, PostgresAccountsDb.Configure).Options);
        }

        var file = options.PathOf("accounts.db");
        if (!File.Exists(file))
        {
            throw new CannotStartException($"{file} is missing or can't be read. Run this as the server's user, with its settings.");
        }

        var sqlite = new DbContextOptionsBuilder<AccountsDb>().UseSqlite($"Data Source={file};Mode=ReadWrite;Pooling=False");
        return new(sqlite.AddInterceptors(new FullSync()).Options);
    }

    private static async Task<Person> Find(AccountsDb accounts, string name)
    {
        var normalized = new UpperInvariantLookupNormalizer().NormalizeName(name);
        var person = await accounts.Users.SingleOrDefaultAsync(account => account.NormalizedUserName == normalized);
        if (person is null)
        {
            var role = new Grant(Role.Administrator).ToString();
            var administrators = await (
                from claim in accounts.UserClaims
                join account in accounts.Users on claim.UserId equals account.Id
                where claim.ClaimType == PersonAccess.GrantClaim && claim.ClaimValue == role
                orderby account.UserName
                select account.UserName).ToListAsync();
            throw new CannotStartException(
                PrintableText.Of($"There is no account '{name}'. The administrators are: {string.Join(", ", administrators)}."));
        }

        if (PersonAccess.IsDisabled(person))
        {
            throw new CannotStartException($"The account {person.UserName} is disabled. An administrator can enable it under Users.");
        }

        return person;
    }

    private static async Task Store(AccountsDb accounts, Person person, string password, bool removesFactor, DateTimeOffset now)
    {
        person.PasswordHash = new PasswordHasher<Person>().HashPassword(person, password);
        person.SecurityStamp = FirstPassword.Make(); // each session holds only as long as the stamp that it began with
        person.ConcurrencyStamp = Guid.NewGuid().ToString();
        person.LockoutEnd = null;
        person.AccessFailedCount = 0;

        await using var transaction = await accounts.Database.BeginTransactionAsync();
        if (removesFactor)
        {
            person.TwoFactorEnabled = false;
            await accounts.SecondFactors.Where(factor => factor.PersonId == person.Id).ExecuteDeleteAsync();
            await accounts.RecoveryCodes.Where(code => code.PersonId == person.Id).ExecuteDeleteAsync();
        }

        await accounts.UserTokens.Where(row => row.UserId == person.Id && row.LoginProvider == PasswordResets.Provider)
            .ExecuteDeleteAsync();
        var at = now.ToString("O", CultureInfo.InvariantCulture);
        accounts.UserTokens.Add(new() { UserId = person.Id, LoginProvider = PasswordResets.Provider, Name = "at", Value = at });
        await accounts.SaveChangesAsync();
        await transaction.CommitAsync();
    }

    // Anything else is a bug, and its trace is wanted.
    private static string? ReasonOf(Exception failure) => failure switch
    {
        OptionsValidationException invalid => string.Join(' ', invalid.Failures),
        DbUpdateConcurrencyException => "The account was changed at the same moment. Try again.",
        CannotStartException or DbException or SocketException or TimeoutException => failure.Message,
        IOException or UnauthorizedAccessException => failure.Message,
        { InnerException: { } inner } => ReasonOf(inner),
        _ => null,
    };
}
