using System.Net.NetworkInformation;
using System.Text.Json.Nodes;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Api.Tests.Schedules.SimulatedFleet;

namespace NannyOrleans.Api.Tests.Schedules;

// Scripts call the preset, so the same call does what it did in release 83b182da. Anything else needs a new option.
public sealed partial class ScheduleTests
{
    private const string ReleasedPreset = """
        [
          {"name":"guests","action":"patch-guests","options":{"restart_services":true},"groups":[],"clusters":[],
           "when":"every Sunday at 03:00","time_zone":"Asia/Tokyo","window_minutes":240,"at_end":"finish","enabled":true},
          {"name":"hosts","action":"campaign","options":{},"groups":[],"clusters":[],"approval_hours":18,
           "when":"first Saturday at 03:00","time_zone":"Asia/Tokyo","window_minutes":240,"at_end":"finish","enabled":true}
        ]
        """;

    private static readonly TimeSpan Tokyo = TimeSpan.FromHours(9);

    [Theory]
    [InlineData("API")]
    [InlineData("nannyctl")]
    public async Task The_preset_makes_the_two_schedules_of_the_release_and_nothing_else(string way)
    {
        await GoToNextTuesday();
        var before = await SettingsBesideSchedules();
        if (way is "API")
        {
            await fleet.Add("presets/homelab", """{"time_zone":"Asia/Tokyo"}""");
        }
        else
        {
            await fleet.Ctl("schedule", "preset", "--time-zone", "Asia/Tokyo");
        }

        var made = (await Admin.Get("/api/schedules")).Is(200);
        var specs = new JsonArray([.. JsonNode.Parse(made.Body)!.AsArray().Select(view => WithoutNulls(view!["spec"]!))]);
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(ReleasedPreset), specs), specs.ToJsonString());
        Assert.Equal(before, await SettingsBesideSchedules());

        var views = Read<ScheduleView[]>(made);
        var sunday = views[0].Next!.Start.ToOffset(Tokyo);
        Assert.Equal((DayOfWeek.Sunday, TimeSpan.FromHours(3)), (sunday.DayOfWeek, sunday.TimeOfDay));
        var saturday = views[1].Next!.Start.ToOffset(Tokyo);
        Assert.Equal((DayOfWeek.Saturday, TimeSpan.FromHours(3)), (saturday.DayOfWeek, saturday.TimeOfDay));
        Assert.InRange(saturday.Day, 1, 7);
    }

    [Fact]
    public async Task The_preset_updates_all_guests_with_their_services_and_hosts_only_after_approval()
    {
        await GoToNextTuesday();
        var cluster = await fleet.AddCluster(1, Guest("preset-a"), Guest("preset-b", "any-tag"));
        fleet.Hosts[^1].Played.Capabilities = [Capability.Protection, Capability.ServiceRestarts];
        await fleet.Hosts[^1].Connect();
        fleet.OldCode.Running["preset-a"] = ["nginx"];

        // The server has the clusters of other tests too. An operator's schedules keep to the operator's.
        var person = await OperatorOf(cluster);
        (await person.PostLikeCurl("/api/presets/homelab", "{}")).Is(200);

        Assert.Equal(["preset-a", "preset-b"], Ends(await fleet.RunNow("guests")));
        Assert.Equal(["preset-a", "preset-b"], fleet.Done.Select(work => work.Name).Order());
        Assert.All(fleet.Done, work => AssertIsPlainUpdate(Assert.IsType<PatchGuest>(work.Job)));
        Assert.Empty(fleet.OldCode.Running["preset-a"]);

        fleet.Done.Clear();
        var run = (await fleet.RunNow("hosts", RunStatus.AwaitingApproval)).Run;
        Assert.Empty(fleet.Done);
        await fleet.Add($"schedules/hosts/runs/{run.Id}/approve", string.Empty);
        await fleet.Until(
            () => Admin.Get($"/api/clusters/{cluster}/campaigns"), answer => answer.Body.Contains("\"step\":\"settle\""), "the last step");

        // No guest is updated, and the host, which needs no restart, gets none.
        AssertIsPlainUpdate(Assert.IsType<PatchHost>(Assert.Single(fleet.Done).Job));
    }

    [Fact]
    public async Task The_commands_of_the_first_hour_add_restarts_and_images_and_take_the_approval_off()
    {
        await GoToNextTuesday();

        await fleet.Ctl("schedule", "preset", "--time-zone", "Asia/Tokyo", "--restart-guests");
        await fleet.Ctl("schedule", "set", "guests", "--source", "packages,compose");
        await fleet.Ctl("schedule", "set", "hosts", "--when", "every Saturday at 03:00", "--unset", "approval_hours");
        await fleet.Ctl("schedule", "set", "restarts", "--old-code");

        var specs = Read<ScheduleView[]>((await Admin.Get("/api/schedules")).Is(200)).ToDictionary(view => view.Name, view => view.Spec);
        Assert.True(specs["guests"].Options!["restart_services"].GetBoolean());
        Assert.Equal(["packages", "compose"], specs["guests"].Options!["sources"].EnumerateArray().Select(source => source.GetString()));
        Assert.True(specs["hosts"] is { ApprovalHours: null, When: "every Saturday at 03:00", TimeZone: "Asia/Tokyo" });
        Assert.True(specs["restarts"] is { Action: "reboot", When: "every Sunday at 04:00", TimeZone: "Asia/Tokyo" });
        Assert.True(Assert.Single(specs["restarts"].Options!, option => option.Key is "old_code").Value.GetBoolean());

        const string Wrong = """{"name":"wrong","action":"reboot","when":"daily 04:00","options":{"old_code":"yes"}}""";
        Assert.Contains("options.old_code", (await Admin.PostLikeCurl("/api/schedules", Wrong)).Is(400).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_servers_own_guest_is_rebooted_only_after_a_yes_or_with_the_presets_option()
    {
        await GoToNextTuesday();
        var card = NetworkInterface.GetAllNetworkInterfaces().Select(one => one.GetPhysicalAddress().GetAddressBytes());
        var mac = string.Join(':', card.First(bytes => bytes.Length is 6).Select(part => $"{part:x2}"));
        await fleet.AddCluster(1, Guest("own-guest") with { Networks = [new("net0", mac, null, null)] });
        await fleet.Add("presets/homelab", """{"restart_guests":true}""");
        Assert.Equal("""{"old_code":true}""", await ReadOptions());

        await fleet.Until(() => Admin.Get("/api/coverage"), answer => answer.Body.Contains("own-guest"), "the question");
        await fleet.Add("coverage", """{"update":true}""");
        Assert.Equal("""{"old_code":true,"reboot_server":true}""", await ReadOptions());

        (await Admin.Send("DELETE", "/api/schedules/restarts")).Is(204);
        (await Admin.PostLikeCurl("/api/presets/homelab", """{"reboot_server":true}""")).NamesField("reboot_server");
        await fleet.Ctl("schedule", "preset", "--restart-guests", "--reboot-server");
        Assert.Equal("""{"old_code":true,"reboot_server":true}""", await ReadOptions());

        async Task<string> ReadOptions() =>
            JsonNode.Parse((await Admin.Get("/api/schedules/restarts")).Is(200).Body)!["spec"]!["options"]!.ToJsonString();
    }

    private static void AssertIsPlainUpdate(PatchJob job)
    {
        Assert.Equal((PatchMode.Apply, false, false), (job.Mode, job.SecurityOnly, job.Autoremove));
        Assert.Empty(job.Exclusions);
        Assert.Null(job.Protection?.Policy.Method);
    }

    private static JsonObject WithoutNulls(JsonNode spec) => new(
        spec.AsObject().Where(field => field.Value is not null).Select(field => KeyValuePair.Create(field.Key, field.Value?.DeepClone())));

    // From Friday to Sunday the preset's schedules plan, download and run by themselves.
    private Task GoToNextTuesday()
    {
        var days = Enumerable.Range(1, 7).Select(ahead => fleet.Now.AddDays(ahead));
        return fleet.SetClockTo(days.First(day => day.DayOfWeek is DayOfWeek.Tuesday));
    }

    private async Task<string> SettingsBesideSchedules()
    {
        var exported = JsonNode.Parse((await Admin.Get("/api/config")).Is(200).Body)!;
        Assert.True(exported["document"]!.AsObject().Remove("schedules"));
        return exported["document"]!.ToJsonString();
    }

    private async Task<Caller> OperatorOf(ClusterId cluster)
    {
        var made = await fleet.Add("people", $$"""{"user_name":"homelab","roles":[{"role":"operator","cluster":"{{cluster}}"}]}""");
        return await Admin.With(null).SignIn("homelab", made.Text("password"));
    }
}
