using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using NannyOrleans.Protocol;

namespace NannyOrleans.Deploy.Tests;

/// <summary>The examples for HAProxy and nginx, in front of the real server.</summary>
public sealed class BalancerTests : IDisposable
{
    private const string Password = "a password for the balancers";
    private readonly DataDirectory data = new();

    public void Dispose() => data.Dispose();

    [Fact]
    public async Task Behind_it_people_are_sent_to_its_address_and_agents_keep_their_connection()
    {
        await using var server = await ServerProcess.Start(data.PathOf("data"), Password);
        await TryBehind("haproxy", server);
        await TryBehind("nginx", server);
    }

    private async Task TryBehind(string name, ServerProcess server)
    {
        await using var balancer = new Balancer(name, data, server.Url);
        using var client = balancer.Client();
        await balancer.Program.WithLog(Waiting.Until(() => StatusOf(client, "/healthz"), status => status is HttpStatusCode.OK, $"{name} to have found the server"));
        foreach (var inside in (string[])["/metrics", "/Metrics", "/metrics/", "/%6detrics"])
        {
            Assert.Equal(HttpStatusCode.NotFound, await StatusOf(client, inside));
        }

        client.DefaultRequestHeaders.Authorization = new("Bearer", await SignIn(client));

        // A file of advisories passes its limit for bodies, and is judged by the server.
        var imported = await Waiting.Until(
            () => Import(client), answer => answer.Status is not HttpStatusCode.ServiceUnavailable, $"{name} to pass the file on");
        Assert.Contains("feed-not-understood", imported.Text, StringComparison.Ordinal);

        // Whoever asks says what he likes of himself, and is not believed.
        client.DefaultRequestHeaders.Add("X-Forwarded-Host", "evil.example");
        client.DefaultRequestHeaders.Add("X-Forwarded-Proto", "http");
        client.DefaultRequestHeaders.Add("X-Forwarded-Prefix", "/evil");
        var code = await Form(client, Registration.DeviceEndpoint, ("client_id", Registration.ClientId), ("scope", $"{Registration.AgentScope} offline_access"),
            (Registration.Cluster, "c0123456789abcdef"), (Registration.Node, name), (Registration.Hostname, name),
            (Registration.ClusterName, "lab"));
        Assert.Equal(new Uri(balancer.Url, "/device").ToString(), code.GetProperty("verification_uri").GetString());

        using var approval = new FormUrlEncodedContent(new Dictionary<string, string> { ["user_code"] = code.GetProperty("user_code").GetString()!, ["decision"] = "approve" });
        using var approved = await client.PostAsync("/device", approval);
        Assert.Equal(HttpStatusCode.Found, approved.StatusCode);
        var agent = await Form(client, Registration.TokenEndpoint, ("grant_type", "urn:ietf:params:oauth:grant-type:device_code"),
            ("device_code", code.GetProperty("device_code").GetString()!), ("client_id", Registration.ClientId), (Membership.KeyParameter, Convert.ToBase64String(Membership.KeyOf("the key of a lab"u8))));

        using var socket = new ClientWebSocket { Options = { RemoteCertificateValidationCallback = balancer.IsShown } };
        socket.Options.SetRequestHeader("Authorization", $"Bearer {agent.GetProperty("access_token").GetString()}");
        await socket.ConnectAsync(new($"wss://{balancer.Url.Authority}{AgentHub.Path}"), CancellationToken.None).Within("the WebSocket");
        await socket.SendAsync(Encoding.UTF8.GetBytes("{\"protocol\":\"json\",\"version\":1}\u001e"), WebSocketMessageType.Text, true, CancellationToken.None);
        var answer = new byte[256];
        var got = await socket.ReceiveAsync(answer, CancellationToken.None).Within("the hub's handshake");
        Assert.Equal("{}\u001e", Encoding.UTF8.GetString(answer, 0, got.Count));

        await WhoeverComesByIPv6IsHimself(balancer, client);
    }

    // One refusal is not a sick server: what another caller is answered goes on.
    [Theory]
    [InlineData("haproxy")]
    [InlineData("nginx")]
    public async Task A_503_for_one_caller_takes_no_server_from_the_others(string name)
    {
        await using var one = await Stub.Start();
        await using var other = await Stub.Start();
        await using var balancer = new Balancer(name, data, one.Url, other.Url);
        using var client = balancer.Client();
        await balancer.Program.WithLog(Waiting.Until(() => StatusOf(client, "/readyz"), status => status is HttpStatusCode.OK, $"{name} to have found the servers"));
        for (var asked = 0; asked < 10; asked++)
        {
            Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusOf(client, "/refused"));
            Assert.Equal(HttpStatusCode.OK, await StatusOf(client, "/"));
        }
    }

    // It asks before it sends. A balancer that answers by itself closes the connection, and a sender would see only a broken pipe.
    private static async Task<(HttpStatusCode Status, string Text)> Import(HttpClient client)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/api/advisories/import");
        request.Content = new ByteArrayContent(new byte[3 << 20]);
        request.Headers.ExpectContinue = true;
        using var answer = await client.SendAsync(request);
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }

    private static async Task WhoeverComesByIPv6IsHimself(Balancer balancer, HttpClient client)
    {
        Assert.SkipUnless(Socket.OSSupportsIPv6, "This machine has no IPv6. All that comes before this last step has passed.");
        using var other = balancer.Client("[::1]");
        await SignIn(other);
        using var answer = await client.GetAsync("/api/audit?action=sign-in");
        var entries = JsonElement.Parse(await answer.Content.ReadAsStringAsync());
        Assert.Contains("::1", entries.ToString(), StringComparison.Ordinal);
    }

    private static async Task<string?> SignIn(HttpClient client) =>
        (await Form(client, Registration.TokenEndpoint, ("grant_type", "password"), ("client_id", "nanny-cli"), ("scope", "api"), ("username", "admin"), ("password", Password))).GetProperty("access_token").GetString();

    private static async Task<HttpStatusCode?> StatusOf(HttpClient client, string path)
    {
        try
        {
            using var answer = await client.GetAsync(path);
            return answer.StatusCode;
        }
        catch (HttpRequestException) // it does not listen yet
        {
            return null;
        }
    }

    private static async Task<JsonElement> Form(HttpClient client, string path, params (string Name, string Value)[] fields)
    {
        // A server that is slow to say that it is ready is left out for some seconds: then nobody has got what was sent.
        var (status, text) = await Waiting.Until(Post, answer => answer.Status is not HttpStatusCode.ServiceUnavailable, $"an answer to {path}");
        Assert.True(status is HttpStatusCode.OK, text);
        return JsonElement.Parse(text);

        async Task<(HttpStatusCode Status, string Text)> Post()
        {
            using var content = new FormUrlEncodedContent(fields.Select(field => KeyValuePair.Create(field.Name, field.Value)));
            using var answer = await client.PostAsync(path, content);
            return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
        }
    }
}
