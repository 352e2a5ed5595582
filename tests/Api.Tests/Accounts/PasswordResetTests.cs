using System.Text.RegularExpressions;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Tests.Postgres;
using OtpNet;

namespace NannyOrleans.Api.Tests.Accounts;

/// <summary>The only administrator has lost password and second factor, and is locked out. The server runs.</summary>
[Long]
public sealed class PasswordResetTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_command_on_the_server_lets_the_administrator_in_again(bool onPostgres)
    {
        Assert.SkipWhen(onPostgres && PrivatePostgres.WhyNot is not null, $"{PrivatePostgres.WhyNot}");
        await using var postgres = onPostgres ? await PrivatePostgres.Start() : null;
        using var data = new DataDirectory();
        (string, string)[] database = postgres is null ? [] : [("NANNY_Silo__Postgres", await postgres.NewDatabase())];
        var settings = database.Append(("NANNY_Silo__DataDirectory", data.Path)).ToDictionary();
        await using var server = await ServerProcess.Start(data.Path, SharedServer.Password, more: database);
        var browser = new Caller(server.Url).FromItsPage();

        var admin = await new Caller(server.Url).SignIn("admin", SharedServer.Password);
        var secret = (await admin.PostJson("/api/account/second-factor", new { password = SharedServer.Password })).Is(200).Text("secret");
        var code = new Totp(Base32Encoding.ToBytes(secret)).ComputeTotp();
        var confirmed = await admin.PostJson("/api/account/second-factor/confirm", new { code });
        var recoveryCode = confirmed.Is(200).Json.GetProperty("recovery_codes")[0].GetString();
        var session = browser.WithCookie((await SignIn(SharedServer.Password, recoveryCode)).Is(200));
        await Waiting.Until(() => SignIn("a guess"), answer => answer.Status is 429, "a lock-out");
        var lockedOutFor = TimeSpan.FromSeconds(int.Parse((await SignIn("a guess")).Header("Retry-After")!, null));
        var lockedOutAt = TimeProvider.System.GetTimestamp();
        var files = Directory.GetFiles(data.Path).Order().ToArray();

        var first = await Run(0, "reset-password", "Admin");
        Assert.Contains("Two-factor authentication is still needed", first, StringComparison.Ordinal);
        var needsCode = await Waiting.Until(() => SignIn(PasswordIn(first)), answer => answer.Status is not 429, "the end of the lock-out");
        Assert.True(TimeProvider.System.GetElapsedTime(lockedOutAt) < lockedOutFor - TimeSpan.FromSeconds(1), "It ended by itself.");
        Assert.Equal("second-factor-required", needsCode.Text("code"));
        await Waiting.Until(() => session.Get("/api/session"), answer => answer.Status is 401, "the end of the session");

        var password = PasswordIn(await Run(0, "reset-password", "admin", "--remove-second-factor"));
        Assert.Equal("wrong-credentials", (await SignIn(PasswordIn(first))).Text("code"));
        var again = browser.WithCookie((await SignIn(password)).Is(200));
        var log = await Waiting.Until(() => again.Get("/api/audit?action=reset-password"), answer => answer.Status is 200, "the audit log");
        Assert.Matches("(?s)person admin.*two-factor authentication removed.*person admin", log.Body);
        Assert.DoesNotContain(password, log.Body, StringComparison.Ordinal);
        Assert.Contains("The audit log is whole", await Run(0, "audit", "verify"), StringComparison.Ordinal);
        Assert.Equal(files, Directory.GetFiles(data.Path).Order());

        Assert.Contains("The administrators are: admin.", await Run(1, "reset-password", "root"), StringComparison.Ordinal);
        Assert.Contains("usage: ", await Run(2, "reset-password"), StringComparison.Ordinal);
        Assert.Contains("Exit codes", await Run(0, "reset-password", "--help"), StringComparison.Ordinal);

        Task<Answer> SignIn(string typed, string? recovery = null) =>
            browser.PostJson("/api/session", new { user_name = "admin", password = typed, recovery_code = recovery });

        async Task<string> Run(int exitCode, params string[] arguments)
        {
            await using var program = new RunningProgram([BuiltProgram.Of("Api"), .. arguments], settings);
            Assert.True(exitCode == await program.Exit(), program.Log);
            return program.Log;
        }
    }

    private static string PasswordIn(string printed) => Regex.Match(printed, @"New password of admin: (\w+)").Groups[1].Value;
}
