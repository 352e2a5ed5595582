using System.Text;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Tests.Protections;

[NotQuick]
public sealed class ProtectionTests(SharedServer shared)
{
    [Fact]
    public async Task An_agent_that_knows_no_protection_gets_no_update_that_requires_one()
    {
        var guest = Some.Container();
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.ConnectWith(shared.Server.Url, guest);
        var id = Some.GuestId(host, guest);
        (await Put(shared.Admin, id, """{"method":"snapshot"}""")).Is(200);
        (await shared.Admin.PostLikeCurl("/api/patches", Some.Order(id, "apply"))).IsProblem(409, "no-protection");

        var started =
            await shared.Admin.PostJson("/api/patches", new { agent_id = id, mode = "apply", protection = new { need = "if-possible" } });
        await host.Report(Some.Success(await host.TakePatch(guest, "apply")));
        Assert.Contains("the agent is too old", (await shared.Admin.Get(started.Header("Location")!)).Body);
        (await shared.Admin.PostJson("/api/rollbacks", new { agent_id = id, to = "mine" })).IsProblem(409, "no-restore-point");
    }

    [Fact]
    public async Task A_person_removes_a_restore_point_once_and_never_one_that_is_needed()
    {
        RestorePoint spare = new("nanny-01JDMT2Q4N0000000000000002", Some.Noon);
        RestorePoint kept = new("nanny-01JDMT2Q4N0000000000000001", Some.Noon.AddDays(-1)) { Kept = true };
        var guest = Some.Container() with { Snapshots = [kept, spare] };
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.ConnectWith(shared.Server.Url, guest);
        var id = Some.GuestId(host, guest);
        var points = $"/api/agents/{id}/restore-points";
        var remove = $"{points}/remove";
        (await shared.Admin.PostJson(remove, new { name = spare.Name })).IsProblem(409, "unsupported-job");

        await host.ReportInventory(Some.Inventory(host, guest) with { Capabilities = Capability.All });
        Assert.Contains("can then no longer be rolled back", (await shared.Admin.Get(points)).Body);
        (await shared.Admin.PostJson(remove, new { name = "" })).Is(400);
        (await shared.Admin.PostJson(remove, new { name = "mine" })).IsProblem(409, "no-restore-point");
        (await shared.Admin.PostJson(remove, new { name = kept.Name })).IsProblem(409, "restore-point-needed");

        var task = (await shared.Admin.PostJson(remove, new { name = spare.Name })).Is(202).Header("Location");
        var job = await host.Take<RemoveRestorePoints>(guest.Name);
        Assert.Equal((spare.Name, false), (Assert.Single(job.Names), job.ForMove));
        await host.Report(new(job.Id, JobOutcome.Succeeded, null));
        Assert.DoesNotContain(spare.Name, (await shared.Admin.Get(points)).Body);
        Assert.Equal(task, (await shared.Admin.PostJson(remove, new { name = spare.Name })).Is(202).Header("Location"));
        Assert.Contains(spare.Name, (await shared.Admin.Get("/api/audit?action=remove-restore-point")).Body);

        guest = guest with { Snapshots = [kept with { Kept = false }] };
        await host.ReportInventory(Some.Inventory(host, guest with { Tags = [RestorePoint.RollingBackTag] }) with
        {
            Capabilities = Capability.All,
        });
        (await shared.Admin.PostJson(remove, new { name = kept.Name })).IsProblem(409, "restore-point-needed");

        await host.ReportInventory(Some.Inventory(host, guest) with { Capabilities = Capability.All });
        (await shared.Admin.PostLikeCurl("/api/patches", Some.Order(id, "apply"))).Is(202);
        (await shared.Admin.PostJson(remove, new { name = kept.Name })).IsProblem(409, "update-under-way");
    }

    [Fact]
    public async Task An_operator_of_one_cluster_protects_its_guests_and_adds_no_command()
    {
        var guest = Some.Container();
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.ConnectWith(shared.Server.Url, guest);
        var person = await shared.SignIn(("operator", host.Cluster.Value));
        const string WithCommand = """{"probes":[{"command":"pg_isready"}]}""";
        (await Put(person, "default", "{}")).Is(403);
        (await Put(person, guest.Name, WithCommand)).Is(403);
        (await Put(shared.Admin, guest.Name, WithCommand)).Is(200);
        (await Put(person, guest.Name, WithCommand)).Is(200);
        Assert.Contains(AuditTexts.DigestOf("pg_isready"), (await shared.Admin.Get("/api/audit?action=put-protection")).Body);
    }

    [Theory]
    [InlineData("""{"method":"snap"}""", "method", "none, backup, snapshot, snapshot-or-backup")]
    [InlineData("""{"storage":"--all"}""", "storage", "a storage's name")]
    [InlineData("""{"probes":[{"url":"file:///etc/passwd"}]}""", "probes", "like http://")]
    [InlineData("""{"probes":[{"port":80,"command":"true"}]}""", "probes", "one of url, port and command")]
    [InlineData("""{"probes":[null]}""", "probes", "one of url, port and command")]
    public async Task A_wrong_field_is_named_with_its_cure(string body, string field, string cure) =>
        Assert.Contains(cure, (await Put(shared.Admin, "default", body)).NamesField(field));

    private static Task<Answer> Put(Caller who, string scope, string json) =>
        who.Send("PUT", $"/api/protections/{scope}", Encoding.UTF8.GetBytes(json));
}
