using NannyOrleans.Api.Hosting;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Silo.Signing;

namespace NannyOrleans.Api.Tests.Https;

/// <summary>A real server with its own authority, and real curl, wget and nannyctl.</summary>
[NotQuick]
public sealed class HttpsServerTests : IDisposable
{
    private const string Password = "a password that is long enough";

    private readonly DataDirectory data = new();
    private readonly DataDirectory files = new();
    private readonly int port = Port.Free();

    private string Secure => $"https://127.0.0.1:{port}";

    private string Trusting => $"curl -fsS --cacert {files.PathOf("authority.pem")}";

    public void Dispose()
    {
        data.Dispose();
        files.Dispose();
    }

    [Fact]
    public async Task The_line_and_nannyctl_pin_it_and_the_plain_port_is_closed_and_opened()
    {
        File.WriteAllText(files.PathOf("key.gpg"), "key");
        File.WriteAllText(files.PathOf("install.sh"), "\nserver=''\necho \"installing from $server $*\"\n");
        await using var server = await Start(("NANNY_Packages__Directory", files.Path));
        var admin = await new Caller(server.Url).SignIn("admin", Password);
        var fingerprint = (await admin.Get("/api/server")).Is(200).Text("authority");
        Assert.Equal(fingerprint, await Succeed($"{BuiltProgram.Of("Api")} authority --fingerprint"));
        await Succeed($"{BuiltProgram.Of("Api")} authority >{files.PathOf("authority.pem")}");
        Assert.StartsWith(fingerprint, await Succeed($"curl -fsS {server.Url}authority.pem | sed /^-/d | base64 -d | sha256sum"));
        Assert.DoesNotContain("strict-transport", await Succeed($"{Trusting} -i {Secure}/healthz"), StringComparison.OrdinalIgnoreCase);

        var lines = (await admin.Get("/api/server/install-line")).Is(200);
        foreach (var line in (string[])[lines.Text("line"), lines.Text("wget_line")])
        {
            Assert.Matches($"^installing from {Secure} --key [0-9a-f]{{64}} --authority {fingerprint}$", await Succeed(line));
            var pin = line.Split("sha256//")[1][..44];
            var withOtherPin = line.Replace(pin, Convert.ToBase64String(new byte[32]), StringComparison.Ordinal);
            Assert.DoesNotContain("installing", (await Run(withOtherPin)).Said, StringComparison.Ordinal);
        }

        (await admin.Get("/api/server/install-line?address=https://a;reboot")).NamesField("address");
        await Nannyctl_asks_and_remembers(admin, fingerprint);
        await Closing_names_an_agent_that_is_away(server, admin);
    }

    [Fact]
    public async Task An_unusable_certificate_raises_an_alert_and_the_own_one_is_used_until_it_is_fixed()
    {
        var theirs = TheirFiles.Write(files, "nanny.example.com");
        File.WriteAllText(files.PathOf("authority.pem"), OwnAuthority.Open(data.PathOf(HttpsFiles.Authority)).Pem);
        File.Move(files.PathOf("theirs.key"), files.PathOf("elsewhere.key"));
        await using var server = await Start([.. theirs, ("NANNY_Silo__AlertSeconds", "1")]);
        var admin = await new Caller(server.Url).SignIn("admin", Password);

        await Succeed($"{Trusting} --head {Secure}/healthz");
        await Waiting.Until(
            () => admin.Get("/api/alerts"), alerts => alerts.Body.Contains("theirs.key can", StringComparison.Ordinal), "the alert");

        File.Move(files.PathOf("elsewhere.key"), files.PathOf("theirs.key"));
        var byTheirs = $"curl -fsS --cacert {files.PathOf("root.pem")} --noproxy '*' --resolve nanny.example.com:{port}:127.0.0.1";
        await Waiting.Until(() => Run($"{byTheirs} https://nanny.example.com:{port}/healthz"), ran => ran.Code is 0, "their certificate");
    }

    [Fact]
    public void Only_addresses_with_a_lifetime_count_as_autoconfigured() => Assert.Equal(
        ["2001:db8::2"],
        OwnNames.AutoconfiguredIn("""
            20010db8000000000000000000000001 02 40 00 80     eth0
            20010db8000000000000000000000002 02 40 00 01     eth0
            """));

    [Fact]
    [Long]
    public async Task Hosts_keep_it_over_a_renewal_and_beside_a_certificate_from_a_private_authority()
    {
        var clock = await SetClock.Begin(files.PathOf("clock"));
        await using (var server = await Start(clock.Environment))
        {
            await Succeed($"curl -fsS {server.Url}authority.pem -o {files.PathOf("authority.pem")} && {Trusting} {Secure}/healthz");
            await clock.Set($"+{500 * 86400}");
            var later = string.Join(' ', clock.Environment.Select(variable => $"{variable.Name}={variable.Value}"));
            Assert.Equal("ok", await Succeed($"{later} {Trusting} {Secure}/healthz"));
        }

        var theirs = TheirFiles.Write(files, "localhost", "nanny.example.com");
        var byTheirs = $"curl -fsSi --cacert {files.PathOf("root.pem")} --noproxy '*' --resolve nanny.example.com:{port}:127.0.0.1";
        await using (await Start(theirs))
        {
            await Succeed($"{Trusting} {Secure}/healthz && {Trusting} https://localhost:{port}/healthz");
            var answer = await Succeed($"{byTheirs} https://nanny.example.com:{port}/healthz");
            Assert.Contains("strict-transport", answer, StringComparison.OrdinalIgnoreCase);
        }

        await using (await Start([.. theirs, ("SSL_CERT_FILE", files.PathOf("root.pem"))]))
        {
            await Succeed($"{Trusting} {Secure}/healthz && {byTheirs} https://localhost:{port}/healthz");
        }
    }

    private async Task Nannyctl_asks_and_remembers(Caller admin, string fingerprint)
    {
        var ctl = $"NANNY_TOKEN={admin.Token} NANNY_URL={Secure} exec {BuiltProgram.Of("Ctl")}";
        Assert.Contains("To check its CA, run: nannyctl login", (await Run($"{ctl} server")).Said, StringComparison.Ordinal);
        var unasked = await Run($"{ctl} login </dev/null");
        Assert.Equal(2, unasked.Code);
        Assert.Matches($"(?s){fingerprint}.*add --authority", unasked.Said);
        Assert.Contains("Nothing was saved", (await Run($"{ctl} login --authority {new string('0', 64)}")).Said, StringComparison.Ordinal);
        Assert.False(File.Exists(files.PathOf("nannyctl/logins.json")));

        await using (var login = Shell($"{ctl} login --authority {fingerprint.ToUpperInvariant()}"))
        {
            await login.Line("type the code");
        }

        Assert.Contains($"--authority {fingerprint}", await Succeed($"{ctl} server install-line"), StringComparison.Ordinal);
        var elsewhere = await Run($"{ctl} server --url https://localhost:{port}");
        Assert.Contains("does not trust", elsewhere.Said, StringComparison.Ordinal);
    }

    private async Task Closing_names_an_agent_that_is_away(ServerProcess server, Caller admin)
    {
        var ctl = $"NANNY_TOKEN={admin.Token} NANNY_URL={Secure} exec {BuiltProgram.Of("Ctl")} server";
        await using var host = await HostPeer.Register(admin, Some.Cluster(), "pve7");
        Assert.Matches("(?s)not connected.*pve7.*add --force", (await Run($"{ctl} close-plain-port")).Said);
        (await admin.PostJson("/api/server/plain-port/close", new { force = true, address = server.Url })).IsProblem(409, "would-lock-out");
        Assert.False(File.Exists(data.PathOf(HttpsFiles.PlainPortClosed)));

        await host.ConnectWith(server.Url); // from this machine, so closing does not cut it off
        await Succeed($"{ctl} close-plain-port");
        Assert.True((await admin.Get("/api/server/plain-port")).Is(200).Json.GetProperty("is_closed").GetBoolean());
        await Succeed($"{ctl} open-plain-port");
        Assert.False((await admin.Get("/api/server/plain-port")).Is(200).Json.GetProperty("is_closed").GetBoolean());
    }

    private Task<ServerProcess> Start(params (string Name, string Value)[] more) =>
        ServerProcess.Start(data.Path, Password, $"{ServerProcess.AnyPort};{Secure}", more: more);

    private RunningProgram Shell(string command) => new(
        ["/bin/sh", "-c", command],
        new Dictionary<string, string> { ["XDG_CONFIG_HOME"] = files.Path, ["NANNY_Silo__DataDirectory"] = data.Path });

    private async Task<(int Code, string Said)> Run(string command)
    {
        await using var program = Shell(command);
        return (await program.Exit(), program.Log);
    }

    private async Task<string> Succeed(string command)
    {
        var (code, said) = await Run(command);
        Assert.True(code is 0, $"{command}\n{said}");
        return said;
    }
}
