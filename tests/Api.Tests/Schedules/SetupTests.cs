using System.Text.Json.Nodes;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Api.Tests.Config;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts.Config;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Protocol.Inventories;
using static NannyOrleans.Api.Tests.Schedules.SimulatedFleet;

namespace NannyOrleans.Api.Tests.Schedules;

/// <summary>The recommended setup, offers and older files, on a server of their own, because they set what holds for all guests.</summary>
[NotQuick]
public sealed class SetupTests(OwnFleet own) : IClassFixture<OwnFleet>, IAsyncLifetime
{
    private const string Route = "/api/presets/recommended";

    private readonly SimulatedFleet fleet = own.Fleet;

    private Caller Admin => fleet.Admin;

    public async ValueTask InitializeAsync()
    {
        await Apply("version: 4");

        // On a Tuesday morning, none of these schedules plans, downloads or runs by itself.
        var now = fleet.Now.UtcDateTime;
        if (now.DayOfWeek is not DayOfWeek.Tuesday || now.Hour is not 8)
        {
            var mornings = Enumerable.Range(1, 7).Select(days => now.Date.AddDays(days).AddHours(8).AddMinutes(1));
            await fleet.SetClockTo(mornings.First(day => day.DayOfWeek is DayOfWeek.Tuesday));
        }
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task The_setup_leaves_no_feature_to_offer_and_its_export_recreates_it()
    {
        await fleet.Ctl("setup", "--yes", "--when", "sat 23:30", "--time-zone", "Asia/Tokyo");
        (await Admin.Send("DELETE", "/api/schedules/restarts")).Is(204);
        await fleet.Ctl("setup", "--yes", "--reboot-guests", "--time-zone", "Europe/Berlin");
        Assert.DoesNotContain("Berlin", await Export("schedules"));

        Assert.Equal(
            [
                """every Saturday at 23:30 {"restart_services":true}""",
                """first Friday at 23:30 {"accept_newer_versions":true,"remove_bad_kernels":true,"remove_old_kernels":true,"""
                    + "\"remove_snapshots\":true}",
                """every day at 19:30 {"debian_security":true,"limits":{"gate_seconds":3600}}""",
                """every Sunday at 00:30 {"old_code":true,"reboot_server":true}""",
                """every day at 21:30 {"nightly":true,"restart_services":true,"security_only":true}""",
            ],
            (await Export())["schedules"]!.AsArray().Select(spec => $"{spec!["when"]} {spec["options"]!.ToJsonString()}"));
        Assert.Equal(
            """[{"scope":"default","method":"snapshot-or-backup","revert":true,"block_bad_versions":true,"hold_blacklisted":true,"""
                + "\"isolate\":true}]",
            await Export("protections"));
        Assert.Empty((await ListOffers()).Except(["vm", "application"]));
        Assert.Empty(Read<SetupView>((await Admin.PostLikeCurl(Route, "{}")).Is(200)).Changes);

        var output = (await fleet.Ctl("export")).Split('\n');
        var file = string.Join('\n', output.Where(line => !line.StartsWith("Warning: ", StringComparison.Ordinal)));
        var before = await Export();
        Assert.Empty((await Apply(file)).Changes);
        await Apply("version: 4");
        await Apply(file);
        Assert.Equal($"{before}", $"{await Export()}");
    }

    [Theory]
    [InlineData("""{"dry_run":true}""", null)]
    [InlineData("""{"when":"daily 03:00"}""", "when")]
    [InlineData("""{"when":"first Sunday 03:00"}""", "when")]
    [InlineData("""{"when":""}""", "when")]
    [InlineData("""{"time_zone":"Mars/Olympus"}""", "time_zone")]
    public async Task A_preview_or_a_wrong_field_stores_nothing(string body, string? field)
    {
        var answer = (await Admin.PostLikeCurl(Route, body)).Is(field is null ? 200 : 400);

        Assert.Contains(field is null ? "every Sunday at 03:00" : $"\"{field}\"", answer.Body);
        Assert.Equal(("[]", "[]"), (await Export("schedules"), await Export("protections")));
    }

    [Fact]
    public async Task The_setup_adds_no_schedule_for_guests_that_the_owners_own_leaves_out()
    {
        await fleet.Add("schedules", """{"name":"mine","action":"patch-guests","when":"Monday 02:00","tags":["web"]}""");

        var setup = Read<SetupView>(await fleet.Add("presets/recommended", "{}"));

        Assert.Equal(["hosts", "mine", "node-security"], (await Export())["schedules"]!.AsArray().Select(spec => $"{spec!["name"]}"));
        Assert.Equal(2, setup.Kept.Count(sentence => sentence.Contains("your schedule 'mine'", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("presets/recommended", """{"schedules":false}""")]
    [InlineData("schedules?protect=true", """{"name":"other","action":"patch-guests","when":"Monday 04:00"}""")]
    public async Task Turning_snapshots_on_later_leaves_isolation_to_its_offer(string route, string body)
    {
        await fleet.Add("schedules", """{"name":"mine","action":"patch-guests","when":"Monday 02:00"}""");

        await fleet.Add(route, body);

        Assert.Contains("snapshot-or-backup", await Export("protections"));
        Assert.DoesNotContain("isolate", await Export("protections"));
    }

    [Fact]
    public void The_setup_leaves_out_what_the_owner_has_declined() => Assert.Equal(
        new Setup { Protect = true, ApprovesDowntime = true },
        Setup.Recommended.ExcludeDeclined(new ScheduleBook().WithAnswer(OfferNames.All, isYes: false)));

    [Fact]
    public async Task Accepting_new_offers_leaves_the_declined_ones_off()
    {
        await fleet.AddCluster(1, Guest("kuma"), Guest("db") with { Type = GuestType.Qemu, OsType = "l26", QemuAgent = true });
        fleet.OldCode.Findings["kuma"] = """{"sources_seen":["application"],"has_package_blacklist":true}""";
        await fleet.Batch("dry-run", "name=='kuma'");
        await fleet.Until(ListOffers, offers => offers.Contains("application"), "the helper script");
        await fleet.Add("coverage", """{"update":false}""");

        // What an earlier release has set up.
        await fleet.Add("presets/homelab", "{}");
        await fleet.Put("protections/default", new { method = "snapshot" });
        (await Admin.PostLikeCurl("/api/coverage", """{"offers":{"reverts":true}}""")).NamesField("offers");
        (await Admin.PostLikeCurl("/api/coverage", """{"offers":{}}""")).NamesField("offers");
        (await Admin.PostLikeCurl("/api/coverage", """{"update":true,"offers":{"revert":true}}""")).NamesField("update");
        Assert.Contains("Accepted: Revert bad updates.", await fleet.Ctl("coverage", "accept", "revert", "--yes"));
        Assert.Contains("\"revert\":true", await Export("protections"));
        Assert.Equal(
            [
                "vm", "application", "block_bad_versions", "hold_blacklisted", "isolate", "remove_old_kernels", "remove_bad_kernels",
                "nightly", "node_security", "reboot_guests",
            ],
            await ListOffers());

        await fleet.Add("coverage", """{"update":true}""");
        await fleet.Add("coverage", """{"update":true}""");
        Assert.DoesNotContain("block_bad_versions", await Export("protections"));
        await fleet.Ctl("coverage", "accept", "block-bad-versions", "--yes");
        Assert.Contains("\"revert\":true,\"block_bad_versions\":true", await Export("protections"));
        Assert.DoesNotMatch("hold_blacklisted|isolate", await Export("protections"));
        await fleet.Ctl("coverage", "accept", "hold-blacklisted", "isolate", "--yes");
        Assert.Contains("\"hold_blacklisted\":true,\"isolate\":true", await Export("protections"));
        Assert.DoesNotMatch("remove_bad_kernels|debian_security", await Export("schedules"));
        await fleet.Ctl("coverage", "accept", "remove-bad-kernels", "node-security", "reboot-guests", "--yes");
        Assert.Matches("remove_bad_kernels.*debian_security", await Export("schedules"));
        Assert.DoesNotContain("accept_newer_versions", await Export("schedules"));
        Assert.Equal(["vm", "application"], await ListOffers());
        Assert.Equal("[]", await Export("guest_settings"));
        Assert.DoesNotContain("sources", await Export("schedules"));

        await fleet.Add("coverage", """{"offers":{"vm":true}}""");
        Assert.Equal("""[{"scope":"default","guest_agent":"updates"}]""", await Export("guest_settings"));
    }

    [Fact]
    public async Task Pruning_with_an_older_file_keeps_what_it_could_not_have_known()
    {
        const string Older = """
            version: 2
            schedules:
              - {name: guests, action: patch-guests, when: Sunday 03:00, options: {restart_services: true}}
              - {name: hosts, action: campaign, when: second Saturday 03:00, approval_hours: 18}
              - {name: restarts, action: reboot, when: Sunday 05:00, options: {old_code: true}}
            protections:
              - {scope: default, method: snapshot}
            """;
        await fleet.AddCluster(1, Guest("printer"), Guest("photos"));
        await Apply("""
            update_policies: [{machine: printer, policy: ignored}]
            protections: [{machine: photos, revert: false, keep_days: 9}]
            guest_settings: [{scope: default, minimum_age_days: 3}]
            """);
        await fleet.Add("presets/recommended", """{"reboot_guests":true}""");
        string[] newer =
        [
            "ignored", "\"revert\":true", "\"revert\":false", "minimum_age_days", "nightly", "remove_old_kernels", "reboot_server",
            "block_bad_versions", "isolate", "remove_bad_kernels", "accept_newer_versions", "debian_security",
        ];

        var plan = await Apply(Older);

        var kept = (await Export()).ToJsonString();
        Assert.All(newer, setting => Assert.Contains(setting, kept));
        Assert.DoesNotContain("keep_days", kept);
        Assert.Contains("Sunday 05:00", kept);
        Assert.Single(plan.Warnings, warning => warning.Message.Contains("revert of the protection default", StringComparison.Ordinal));
        Assert.Empty((await Apply(Older)).Changes);

        await Apply(Older.Replace("version: 2", "version: 3", StringComparison.Ordinal));
        var keptByVersion3 = (await Export()).ToJsonString();
        Assert.Equal(
            ["block_bad_versions", "isolate", "remove_bad_kernels", "accept_newer_versions", "debian_security"],
            newer.Where(keptByVersion3.Contains));

        await Apply(Older.Replace("version: 2", "version: 4", StringComparison.Ordinal));
        var pruned = (await Export()).ToJsonString();
        Assert.All(newer, setting => Assert.DoesNotContain(setting, pruned));
    }

    private async Task<string[]> ListOffers() =>
        [.. Read<CoverageView>((await Admin.Get("/api/coverage")).Is(200)).Offers.Select(offer => offer.Name)];

    private async Task<JsonNode> Export() => JsonNode.Parse((await Admin.Get("/api/config?version=4")).Is(200).Body)!["document"]!;

    private async Task<string> Export(string section) => (await Export())[section]!.ToJsonString();

    private async Task<ConfigPlan> Apply(string yaml)
    {
        var request = OwnCluster.Request(yaml);
        request["prune"] = true;
        return Read<ConfigPlan>((await Admin.PostJson("/api/config/apply", request)).Is(200));
    }
}
