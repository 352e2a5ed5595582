using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Protocol.Inventories;
using static NannyOrleans.Api.Tests.Schedules.SimulatedFleet;

namespace NannyOrleans.Api.Tests.Schedules;

/// <summary>The quick start and its one question, on a server of their own: they set what holds for all guests.</summary>
[NotQuick]
public sealed class CoverageTests
{
    [Fact]
    [Long] // Domain.Tests has the rules
    public async Task One_answer_and_the_preset_set_all_switches_in_either_order()
    {
        await using var fleet = await Start();
        var admin = fleet.Admin;
        var vm = Guest("db") with { Type = GuestType.Qemu, OsType = "l26", QemuAgent = true };
        await fleet.AddCluster(1, Guest("kuma"), Guest("later"), vm);
        await Finds("kuma");

        Assert.Matches("(?s)vm: Update 1 VM.*application: Run 1 helper script", await fleet.Ctl("coverage"));
        Assert.Contains("Declined: Update 1 VM; Run 1 helper script.", await fleet.Ctl("coverage", "decline"));
        Assert.False(Read<CoverageView>(await admin.Get("/api/coverage")).IsOpen);
        Assert.Equal("[]", (await admin.Get("/api/guest-settings")).Body);

        (await admin.PostLikeCurl("/api/coverage", "{}")).NamesField("update");
        var outdated = await admin.PostLikeCurl("/api/coverage", """{"update":true,"found":"1 VM"}""");
        Assert.Contains("changed-meanwhile", outdated.Is(409).Body);
        Assert.Contains("nannyagent set update_commands true", await fleet.Ctl("coverage", "accept", "--yes"));
        Assert.Contains("Protection is off", await fleet.Ctl("schedule", "preset", "--remove-old-kernels", "--nightly-security"));
        Assert.Equal("""["packages","application"]""", await Sources());
        Assert.Equal(2, (await fleet.View("guests")).WaysBack!.Nothing);
        Assert.Contains("guests: 2 guests get no snapshot or backup.", await fleet.Ctl("schedule", "list"));

        Assert.DoesNotContain("Protection is off", await fleet.Ctl("schedule", "preset", "--protect"));
        Assert.Contains("snapshot-or-backup", (await admin.Get("/api/protections")).Body);

        // What a person has taken out stays out, until they say yes to something new.
        await fleet.Ctl("schedule", "set", "guests", "--source", "packages");
        var before = (await admin.Get("/api/config")).Json.GetProperty("document").ToString();
        (await admin.PostLikeCurl("/api/coverage", """{"update":true}""")).Is(200);
        Assert.Equal(before, (await admin.Get("/api/config")).Json.GetProperty("document").ToString());
        Assert.Equal(["application"], (await fleet.View("guests")).LeftOut);

        await Finds("later");
        (await admin.PostLikeCurl("/api/coverage", """{"update":true,"found":"1 helper script"}""")).Is(200);
        Assert.Equal("""["packages","application"]""", await Sources());
        Assert.True((await fleet.View("guests")).Spec.Options!["restart_services"].GetBoolean());
        Assert.True((await admin.Get("/api/guest-settings/later")).Json.GetProperty("spec").GetProperty("allow_commands").GetBoolean());

        var audit = (await admin.Get("/api/audit?limit=100")).Is(200).Json.EnumerateArray()
            .Select(entry => $"{entry.GetProperty("detail")}");
        Assert.Superset(
            new HashSet<string>
            {
                "guest_agent: not set -> updates", "allow_commands: not set -> true; ask_forges: not set -> true",
                "options.sources: packages, application", "method: not set -> snapshot-or-backup", "left out: 1 VM, 1 helper script",
            },
            audit.ToHashSet());

        await fleet.Put("protections/default", new { method = "none" });
        Assert.Contains("has chosen the method none", await fleet.Ctl("schedule", "preset", "--protect"));

        async Task<string> Sources() => (await fleet.View("guests")).Spec.Options!["sources"].GetRawText();

        async Task Finds(string guest)
        {
            fleet.OldCode.Findings[guest] = """{"sources_seen":["application"]}""";
            await fleet.Batch("dry-run", $"name=='{guest}'");
            await fleet.Until(() => admin.Get("/api/coverage"), answer => answer.Body.Contains($"as root in {guest}"), "the helper script");
        }
    }
}
