using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Updates;

/// <summary>Updates are looked for without anybody asking, and listed by machine and by package.</summary>
[NotQuick]
[Collection<Stepped>]
public sealed class UpdateTests(SteppedServer server) : IDisposable
{
    private readonly DataDirectory data = new();

    public void Dispose() => data.Dispose();

    [Fact]
    [Long] // a server of its own; PackageTests waits for the same first check
    public async Task A_new_container_is_looked_at_by_itself_and_what_it_lacks_is_listed_until_it_is_installed()
    {
        await using var own = await ServerProcess.Start(data.Path, SharedServer.Password, more: ("NANNY_Silo__UpdateChecks", "daily"));
        var admin = await new Caller(own.Url).SignIn("admin", SharedServer.Password);
        await using var host = await HostPeer.Register(admin, Some.Cluster());
        var web = Some.Container();
        await host.Connect(own.Url);
        await host.ReportInventory(Some.Inventory(host, web) with { Host = new HostSeen { RunningTasks = [] } });

        // The host itself first, since nothing runs beside that.
        var itself = await host.TakeOwnPatch("dry-run");
        Assert.Equal((true, true), (itself.Gentle, host.HasNoJob()));
        await host.Report(Some.Success(itself));
        await host.ReportInventory(Some.Inventory(host, web) with
        {
            Host = new HostSeen { RunningTasks = [], PendingUpdates = 4, PackageListsAt = DateTimeOffset.UtcNow },
        });
        var row = (await admin.Get($"/api/agents/{host.Id}")).Is(200).Json;
        Assert.Equal(("pending", 4, 1),
            (row.GetProperty("update_status").GetString(), row.GetProperty("pending_updates").GetInt32(),
                row.GetProperty("security_updates").GetInt32()));

        var look = await host.TakePatch(web, "dry-run");
        Assert.Equal((web.Vmid, PatchMode.DryRun, true), (look.Vmid, look.Mode, look.Gentle));
        await host.Report(Some.Success(look) with { StartedAt = DateTimeOffset.UtcNow, CompletedAt = DateTimeOffset.UtcNow });
        Assert.Equal("0", (await admin.Get("/api/patches")).Is(200).Header("X-Total-Count")); // what people asked for
        Assert.Equal("succeeded", (await admin.Get($"/api/patches/{look.Id}")).Is(200).Text("status"));

        var summary = (await admin.Get("/api/summary")).Is(200).Json;
        Assert.Equal((2, 2, 2, true),
            (summary.GetProperty("machines").GetInt32(), summary.GetProperty("patches").GetProperty("pending").GetInt32(),
                summary.GetProperty("patches").GetProperty("security").GetInt32(), summary.GetProperty("looks_for_updates").GetBoolean()));
        Assert.Equal(
            "4", (await admin.Get($"/api/updates?filter={Uri.EscapeDataString("proxmox_role=='host'")}")).Is(200).Header("X-Total-Count"));

        var all = (await admin.Get($"/api/updates?agent_id={web.Name}")).Is(200);
        Assert.Equal("4", all.Header("X-Total-Count"));
        Assert.Equal(
            ["nginx", "libnew", "mc", "mysql-server"], all.Json.EnumerateArray().Select(one => one.GetProperty("package").GetString()!));
        Assert.Equal(Some.GuestId(host, web), all.Json[0].GetProperty("agent_id").GetString());
        (await admin.Get("/api/updates?agent_id=nobody")).IsProblem(404, "not-found");
        Assert.Equal("excluded", all.Json[3].GetProperty("held").GetString());
        var security = (await admin.Get("/api/updates/packages?security=true")).Is(200).Json;
        Assert.Equal(("nginx", "1.24.0", 2),
            (security[0].GetProperty("package").GetString(), security[0].GetProperty("available").GetString(),
                security[0].GetProperty("machines").GetInt32()));
        Assert.Equal(1, security.GetArrayLength());
        Assert.Matches(@"nginx .* 1\.24\.0 .* security .* 2 ", await Ctl(own, admin, "updates", "--security"));
        Assert.Matches($@"{web.Name} .* mysql-server .* held ", await Ctl(own, admin, "updates", web.Name));

        (await admin.PostLikeCurl("/api/patches", Some.Order(Some.GuestId(host, web), "apply"))).Is(202);
        var apply = await host.TakePatch(web, "apply");
        Assert.False(apply.Gentle);
        await host.Report(Some.Success(apply));
        Assert.Equal(["mc", "mysql-server"], (await admin.Get($"/api/updates?agent_id={web.Name}")).Is(200).Json.EnumerateArray()
            .Select(one => one.GetProperty("package").GetString()!));

        // A check follows each install, and does not make a failed one forgotten. A person's check does.
        var failed = await Order("apply");
        await host.Report(new(failed.Id, JobOutcome.Failed, "no") { Code = "no-space", StartedAt = DateTimeOffset.UtcNow });
        await host.ReportInventory(Some.Healthy(host, web));
        await host.Report(FindOtherUpdate(await host.TakePatch(web, "dry-run")));
        Assert.Equal(failed.Id.Value, (await admin.Get($"/api/agents/{web.Name}")).Text("update_operation"));
        Assert.Equal("1", (await admin.Get("/api/agents?filter=update_failure=='no-space'")).Header("X-Total-Count"));
        await host.Report(FindOtherUpdate(await Order("dry-run")));
        Assert.Equal("0", (await admin.Get("/api/agents?filter=update_failure=='no-space'")).Header("X-Total-Count"));

        // One report is enough for more containers than are checked at once.
        await host.ReportInventory(Some.Healthy(host, [.. Enumerable.Range(0, 5).Select(_ => Some.Container())]));
        for (var left = 5; left > 0; left--)
        {
            await host.Report(Some.Success(await host.TakeAnyPatch("dry-run")) with { CompletedAt = DateTimeOffset.UtcNow });
        }

        Assert.Equal(5, (await admin.Get("/api/agents?filter=proxmox_role=='guest'%26%26update_status=='pending'")).Json.GetArrayLength());

        async Task<PatchGuest> Order(string mode)
        {
            (await admin.PostLikeCurl("/api/patches", Some.Order(web.Name, mode))).Is(202);
            return await host.TakePatch(web, mode);
        }

        // If a check listed nginx again, the server would conclude that the owner had undone its update.
        static JobReport FindOtherUpdate(PatchGuest check) => Some.Success(check) with
        {
            StandardOutput = """
                {"mode":"dry-run","packages":[{"name":"curl","from":"8.14.0","to":"8.14.1","security":false,"origin":null}],
                "kept_back":[],"held":[],"removed":[],"failed":[],"reboot_required":false,"warnings":[]}
                """.ReplaceLineEndings(string.Empty),
        };
    }

    [Fact]
    public async Task Named_packages_are_installed_without_the_others_and_a_deleted_container_lacks_nothing()
    {
        await using var host = await HostPeer.Register(server.Admin, Some.Cluster());
        var web = Some.Container();
        await host.ConnectWith(server.Url, web);
        (await Install("nginx")).IsProblem(409, "not-pending");
        (await Install("ng*")).NamesField("packages");
        (await server.Admin.Send("POST", $"/api/agents/{web.Name}/diagnose?changelog=-x")).NamesField("changelog");
        (await server.Admin.PostLikeCurl("/api/patches", Some.Order(web.Name))).Is(202);
        await host.Report(Some.Success(await host.TakePatch(web, "dry-run")));
        var named = new { agent_id = web.Name, mode = "dry-run", packages = (string[])["nginx", "vim"], exclusions = (string[])["mc"] };
        var plan = (await server.Admin.PostJson("/api/patches", named)).Is(202).Text("operation_id");
        var dryRun = await host.TakePatch(web, "dry-run");
        Assert.Equal(["mc", "only::nginx", "only::vim"], dryRun.Exclusions);
        await host.Report(Some.Success(dryRun));
        var shown = (await server.Admin.Get($"/api/patches/{plan}")).Json;
        Assert.Equal("""["mc"] ["nginx","vim"]""", $"{shown.GetProperty("exclusions")} {shown.GetProperty("only_packages")}");

        var approved = new { agent_id = web.Name, mode = "apply", plan, exclusions = (string[])[] };
        (await server.Admin.PostJson("/api/patches", approved)).Is(202);
        Assert.Equal(["only::nginx", "only::vim"], (await host.TakePatch(web, "apply")).Exclusions);

        await host.ReportInventory(Some.Placed(host));
        Assert.Equal("[]", (await server.Admin.Get($"/api/updates?cluster={host.Cluster}")).Body);

        Task<Answer> Install(params string[] packages) =>
            server.Admin.PostJson("/api/patches", new { agent_id = web.Name, mode = "apply", packages });
    }

    private static async Task<string> Ctl(ServerProcess own, Caller who, params string[] arguments)
    {
        await using var program = new RunningProgram([BuiltProgram.Of("Ctl"), .. arguments],
            new Dictionary<string, string> { ["NANNY_URL"] = own.Url.ToString(), ["NANNY_TOKEN"] = who.Token! });
        Assert.True(await program.Exit() is 0, program.Log);
        return program.Log;
    }

    [Theory]
    [InlineData("security=yes", "security")]
    [InlineData("per_page=0", "per_page")]
    [InlineData("packages=nginx", "packages")]
    [InlineData("filter=nginx", "filter")]
    public async Task What_is_wrong_is_named(string query, string field)
    {
        (await server.Admin.Get($"/api/updates?{query}")).NamesField(field);
        (await server.Admin.Get($"/api/updates/packages?{query}")).NamesField(field);
    }
}
