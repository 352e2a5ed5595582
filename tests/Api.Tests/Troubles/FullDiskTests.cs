using System.Security.Cryptography;
using System.Text;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Chaos.Tests;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Troubles;

/// <summary>A server with its own files, whose disk runs full while it works.</summary>
[NotQuick]
public sealed class FullDiskTests
{
    [Fact]
    public async Task What_it_cannot_store_it_refuses_and_says_why_and_nothing_is_lost()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "Only root can mount a small file system.");
        await using var disk = await SmallDisk.Make();
        var data = $"{disk.Path}/data";
        string running;
        using var webhook = new Webhook(Port.Free()) { IsReliable = true };
        await using (var server = await ServerProcess.Start(data, SharedServer.Password, more: ("NANNY_Silo__AlertSeconds", "1")))
        {
            var admin = await new Caller(server.Url).SignIn("admin", SharedServer.Password);
            await Put(admin, "/api/notifications/targets/hook", $$"""{"kind":"webhook","url":"{{webhook.Url}}"}""");
            await Put(admin, "/api/notifications/rules/errors", """{"severity":"error"}""");
            await using var host = await HostPeer.Register(admin, Some.Cluster());
            var web = Some.Container();
            await host.ConnectWith(server.Url, web);
            running = (await admin.PostLikeCurl("/api/patches", Some.Order(Some.GuestId(host, web)))).Is(202).Text("operation_id");
            var job = await host.TakePatch(web, "dry-run");
            await host.Report(new(job.Id, JobOutcome.Running, null));

            await disk.Fill();
            Assert.Equal("503", await Waiting.Until(() => Add(admin), answer => answer is not "201", "a write to be refused"));
            (await admin.Get("/api/topology")).Is(200);
            await Waiting.Until(() => admin.Get("/readyz"), answer => answer.Body is "ready, but: The database refused a write within the last minute: its disk is full.\n", "its word on readiness");
            await server.Program.Line("refused a write within the last minute: its disk is full");
            await Waiting.Until(() => Task.FromResult(webhook.Delivered), alerts => alerts is not [], "the notification");
            Assert.Contains("is full", await SignInUntilRefused(server.Url), StringComparison.Ordinal);

            // An agent tells a result until the server has it.
            var told = Waiting.Until(() => Tried(() => host.Report(Some.Success(job))), done => done, "the result to be taken");
            await disk.Empty();
            await told;
            await Waiting.Until(() => admin.Get($"/api/patches/{running}"), operation => operation.Text("status") is "succeeded", "the operation to end");
            await Waiting.Until(() => Add(admin), answer => answer is "201", "a write with room again");
            Assert.True(host.HasNoJob());
            Assert.Equal("server-disk-full", $"{Assert.Single(webhook.Delivered)["kind"]}");
            await server.Kill();
        }

        if (TestSize.IsLong)
        {
            await using var next = await ServerProcess.Start(data, adminPassword: null);
            var again = await new Caller(next.Url).SignIn("admin", SharedServer.Password);
            Assert.Equal("succeeded", (await again.Get($"/api/patches/{running}")).Is(200).Text("status"));
        }
    }

    // Too large for what room there is in pages that are there, and of nothing that compression would make small.
    private static async Task<string> Add(Caller admin)
    {
        var content = "#!/bin/sh\nprintf 'nanny-patch: started\\n' >&2\n" + string.Concat(Enumerable.Range(0, 1000).Select(_ => $"# {RandomNumberGenerator.GetHexString(64)}\n"));
        var name = RandomNumberGenerator.GetHexString(12, lowercase: true);
        try
        {
            var answer = await admin.PostJson("/api/scripts", new { name = $"{name}.sh", platform_family = "debian", os_version = name, content });
            return answer.Status is 201 ? "201" : $"{answer}";
        }
        catch (Xunit.Sdk.TrueException serverError) when (serverError.Message.Contains("answered 503", StringComparison.Ordinal))
        {
            return "503";
        }
    }

    private static async Task Put(Caller admin, string path, string body) =>
        Assert.InRange((await admin.Send("PUT", path, Encoding.UTF8.GetBytes(body))).Status, 200, 201);

    // The first ones may still fit into pages that the files have.
    private static async Task<string> SignInUntilRefused(Uri server)
    {
        using var client = new HttpClient { BaseAddress = server };
        using var form = new FormUrlEncodedContent(
        [
            new("grant_type", "password"), new("client_id", "nanny-cli"), new("username", "admin"), new("password", SharedServer.Password),
        ]);
        using var refusal = await Waiting.Until(
            () => client.PostAsync("/connect/token", form), answer => !answer.IsSuccessStatusCode, "a sign-in to be refused");
        return await refusal.Content.ReadAsStringAsync();
    }

    private static async Task<bool> Tried(Func<Task> work)
    {
        try
        {
            await work();
            return true;
        }
        catch (Microsoft.AspNetCore.SignalR.HubException)
        {
            return false;
        }
    }
}
