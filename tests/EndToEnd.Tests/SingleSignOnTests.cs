using CliWrap;
using CliWrap.Buffered;
using Microsoft.Playwright;
using NannyOrleans.Browsing;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>Single sign-on in a browser, against npm's <c>oidc-provider</c> on another site.</summary>
[Long]
public sealed class SingleSignOnTests
{
    [Fact]
    public async Task A_user_of_the_provider_gets_a_role_from_userinfo_signs_nannyctl_in_and_approves_a_node()
    {
        Cluster.NeedContainers();
        using var directory = new DataDirectory();
        var port = Port.Free();
        await using var server = await Server.Start(
            directory.PathOf("data"),
            ("NANNY_Oidc__Authority", $"http://localhost:{port}"), ("NANNY_Oidc__ClientId", "nanny"),
            ("NANNY_Oidc__ClientSecret", "a secret"), ("NANNY_Oidc__Scopes", "groups"), ("NANNY_Oidc__RoleClaim", "groups"),
            ("NANNY_Oidc__GroupRoles", "cn=staff,dc=example=viewer; /it/pve-admins=administrator"));
        await using var provider = await StartProvider(directory, port, $"{server.Url}/signin/callback");
        await using var chromium = await Chromium.Start(address: "127.0.0.1, EXCLUDE localhost");
        var page = await chromium.Browser.NewPageAsync();
        page.SetDefaultTimeout((float)Waiting.Limit.TotalMilliseconds);

        var settings = new Dictionary<string, string> { ["NANNY_URL"] = server.Url, ["XDG_CONFIG_HOME"] = directory.Path };
        await using (var login = new RunningProgram([BuiltProgram.Of("Ctl"), "login"], settings))
        {
            await Approve((await login.Line("type the code")).Split(' ')[^1], "Approve this sign-in");
            Assert.True(await login.Exit() is 0, login.Log);
        }

        await using (var people = new RunningProgram([BuiltProgram.Of("Ctl"), "people", "list"], settings))
        {
            Assert.True(await people.Exit() is 0, people.Log);
            Assert.Matches("alice .*administrator", people.Log);
        }

        await using var lab = new LabCluster(directory.PathOf("lab"));
        await lab.Verb("up", "--hosts", "1", "--containers", "1");
        await lab.Register("pve1", server.Url, code => Approve(code, "Approve this host"));
        Assert.Equal(2, provider.Lines.Count(line => line is "signed in"));

        async Task Approve(string code, string button)
        {
            // Neither the session nor the sign-in for an earlier code is enough.
            await page.GotoAsync($"{server.Url}/device?user_code={code}");
            await page.GetByLabel("Password", new() { Exact = true }).WaitForAsync();
            await page.GetByRole(AriaRole.Link, new() { Name = "Continue with localhost" }).ClickAsync();
            await page.GetByText("You are signed in as alice").WaitForAsync();
            await page.GetByRole(AriaRole.Button, new() { Name = button }).ClickAsync();
            await page.WaitForURLAsync("**/device/done?*");
        }
    }

    private static async Task<RunningProgram> StartProvider(DataDirectory directory, int port, string redirect)
    {
        foreach (var file in Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "OidcProvider")))
        {
            File.Copy(file, directory.PathOf(Path.GetFileName(file)));
        }

        await Cli.Wrap("npm").WithArguments(["ci", "--prefix", directory.Path, "--ignore-scripts", "--no-audit"]).ExecuteBufferedAsync();
        var path = new Dictionary<string, string> { ["PATH"] = Environment.GetEnvironmentVariable("PATH")! };
        var provider = new RunningProgram(["/usr/bin/env", "node", directory.PathOf("provider.js"), $"{port}", redirect], path);
        await provider.Line("listening");
        return provider;
    }
}
