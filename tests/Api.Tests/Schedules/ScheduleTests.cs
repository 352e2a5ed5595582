using System.Text;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Api.Tests.Schedules.SimulatedFleet;

namespace NannyOrleans.Api.Tests.Schedules;

/// <summary>One server for these tests, which set its clock and pause it; each has a cluster of its own.</summary>
public sealed class OwnFleet : IAsyncLifetime
{
    internal SimulatedFleet Fleet { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Fleet = await Start();
        Fleet.Publish("openssl");
        await Fleet.Add("groups", """{"name":"db","tags":["db"],"max_unavailable":1,"held_packages":["postgresql-*"]}""");
        await Fleet.Add("groups", """{"name":"dns","tags":["dns"],"stop_after_failures":1}""");
        await Fleet.Add("groups", """{"name":"web","filter":"tags=='web'","after":["dns"]}""");
    }

    public ValueTask DisposeAsync() => Fleet.DisposeAsync();
}

/// <summary>Schedules through the API of a real server. Their rules are in <c>Scenarios.Tests</c> and <c>Domain.Tests</c>.</summary>
[NotQuick]
public sealed partial class ScheduleTests(OwnFleet own) : IClassFixture<OwnFleet>, IAsyncDisposable
{
    private readonly SimulatedFleet fleet = own.Fleet;
    private readonly TaskCompletionSource<bool> release = new();
    private readonly TaskCompletionSource<Work> begun = new();

    /// <summary>The routes and bodies of switches that would disturb the tests of the shared server.</summary>
    public static TheoryDataRow<string, string>[] ServerWidePuts =>
        [new("/api/pause", "{}"), new("/api/advisories", """{"download":false}""")];

    private Caller Admin => fleet.Admin;

    public async ValueTask DisposeAsync()
    {
        release.TrySetResult(true);
        fleet.AtWork = _ => Task.FromResult(true);
        string[] paths =
        [
            "schedules/s", "schedules/t", "schedules/guests", "schedules/hosts", "schedules/restarts", "schedules/security", "freezes/f",
            "pause",
        ];
        foreach (var path in paths)
        {
            await Admin.Send("DELETE", $"/api/{path}");
        }

        fleet.Done.Clear();
    }

    [Theory]
    [MemberData(nameof(ServerWidePuts))]
    public async Task A_PUT_of_a_switch_that_is_sent_twice_stores_the_same_as_one(string route, string body)
    {
        Assert.InRange((await Admin.Send("PUT", route, Encoding.UTF8.GetBytes(body))).Status, 200, 204);
        var once = (await Admin.Get(route)).Is(200).Body;

        Assert.InRange((await Admin.Send("PUT", route, Encoding.UTF8.GetBytes(body))).Status, 200, 204);

        Assert.Equal(once, (await Admin.Get(route)).Is(200).Body);
    }

    [Fact]
    public async Task A_plan_is_shown_and_approved_from_a_terminal_and_another_is_rejected()
    {
        await Schedule(await fleet.AddCluster(1, Guest("a")), """ "approval_hours":2 """);
        var run = (await fleet.RunNow("s", RunStatus.AwaitingApproval)).Run;
        Assert.Matches(
            @"a:\s+openssl \S+ -> \S+[\s\S]*Without approval by \w{3} \d+ \w{3} 20\d\d, \d\d:\d\d \(\S+\)",
            await fleet.Ctl("schedule", "approve", "s", "--yes"));
        Assert.Equal(["a"], Ends(await fleet.Run("s", run.Start)));
        Assert.NotNull(Assert.IsType<PatchGuest>(Assert.Single(fleet.Done).Job).Plan);

        fleet.Publish("openssl");
        run = (await fleet.RunNow("s", RunStatus.AwaitingApproval)).Run;
        await fleet.Add($"schedules/s/runs/{run.Id}/reject", "");
        Assert.Equal(RunStatus.Rejected, (await fleet.View("s")).Current?.Status);
    }

    [Theory]
    [InlineData("pause", null, "paused")]
    [InlineData("freezes/f", """{"until":"2999-01-01","groups":["db"]}""", "frozen")]
    public async Task A_pause_or_freeze_holds_as_soon_as_it_is_answered(string path, string? body, string code)
    {
        var window = await Underway();
        (await Admin.Send("POST", "/api/schedules/s/runs")).IsProblem(409, "run-under-way");
        await Admin.Send("PUT", $"/api/{path}", body is null ? null : Encoding.UTF8.GetBytes(body));
        release.SetResult(true);
        Assert.Equal(["a", $"b {code}"], Ends(await fleet.Run("s", window)));
        (await Admin.Send("DELETE", $"/api/{path}")).Is(204);
    }

    [Fact]
    public async Task The_window_and_the_options_are_stored_as_they_were_sent()
    {
        var more = """ "at_end":"cancel","window_minutes":30,"options":{"reboot":"never"} """;
        await Schedule(await fleet.AddCluster(1), more, "campaign");
        var spec = (await fleet.View("s")).Spec;
        Assert.Equal(("cancel", 30, "never"), (spec.AtEnd, spec.WindowMinutes, spec.Options!["reboot"].GetString()));
    }

    [Fact]
    public async Task The_homelab_preset_leaves_checks_to_the_server()
    {
        await fleet.Add("presets/homelab", "{}");
        var made = Read<ScheduleView[]>((await Admin.Get("/api/schedules")).Is(200)).Select(view => view.Spec).ToArray();
        foreach (var schedule in made)
        {
            (await Admin.Send("DELETE", $"/api/schedules/{schedule.Name}")).Is(204);
        }

        Assert.Contains(made, schedule => schedule.Action is "patch-guests");
        Assert.DoesNotContain(made, schedule => schedule.Action is "check");
    }

    [Fact]
    public async Task A_group_has_one_limit_for_a_schedule_a_batch_a_single_patch_and_a_restart()
    {
        var window = await Underway();
        await fleet.AddCluster(1, Guest("db-c", "db"), Guest("db-d", "db"), Guest("db-e", "db"));
        var batch = (await fleet.Add("patches", """{"agent_ids":["db-c"],"mode":"apply"}""")).Header("Location")!;
        var single = (await fleet.Add("patches", """{"agent_id":"db-d","mode":"apply"}""")).Header("Location")!;
        var restart = (await fleet.Add("reboots", """{"agent_id":"db-e"}""")).Header("Location")!;
        await fleet.KillAndRestart();
        foreach (var path in (string[])[batch, single, restart])
        {
            await fleet.Until(() => Admin.Get(path), answer => answer.Body.Contains("room in group db: 1 busy"), $"{path} to wait");
        }

        Assert.Equal("cancelled", (await Admin.Send("POST", $"{restart}/cancel")).Is(202).Text("status"));
        release.SetResult(true);
        await fleet.Run("s", window);
        await fleet.Until(() => Task.FromResult(fleet.Done.Count), count => count is 4, "all patches");
        Work.AssertGroups([.. fleet.Done]);
        Assert.All(fleet.Done, one => Assert.Equal(["postgresql-*"], Assert.IsType<PatchGuest>(one.Job).Exclusions));
    }

    [Fact]
    public async Task A_hold_counts_for_the_very_next_patch()
    {
        await fleet.AddCluster(1, Guest("held"), Guest("free"));
        for (var turn = 0; turn < 5; turn++)
        {
            await fleet.Add("packages/exceptions", $$"""{"agent_id":"held","package_names":["own{{turn}}"]}""");
            Assert.Contains($"own{turn}", await Exclusions("held"));
            Assert.DoesNotContain("own", await Exclusions("free"));
            await fleet.Add("groups", $$"""{"name":"g{{turn}}","filter":"name=='held'","held_packages":["shared{{turn}}"]}""");
            Assert.Contains($"shared{turn}", await Exclusions("held"));
        }

        async Task<string> Exclusions(string guest)
        {
            var started = await fleet.Add("patches", $$"""{"agent_id":"{{guest}}","mode":"dry-run"}""");
            return $"{(await Admin.Get(started.Header("Location")!)).Json.GetProperty("exclusions")}";
        }
    }

    [Fact]
    public async Task A_schedule_has_its_owners_reach_and_is_suspended_without_the_owner()
    {
        var (mine, other) = (await fleet.AddCluster(1, Guest("a")), await fleet.AddCluster(1, Guest("b")));
        await Schedule(other, name: "t");
        var made = await fleet.Add("people", $$"""{"user_name":"owner","roles":[{"role":"operator","cluster":"{{mine}}"}]}""");
        var owner = await Admin.With(null).SignIn("owner", made.Text("password"));
        (await owner.PostLikeCurl("/api/schedules", """{"name":"s","action":"check","when":"daily 3:00"}""")).Is(201);
        (await owner.Send("POST", "/api/schedules/t/runs")).Is(404);
        (await owner.PostLikeCurl("/api/freezes", """{"name":"f","url":"http://127.0.0.1:1/"}""")).IsProblem(403, "forbidden");
        Assert.Equal(["pve1", "a"], Ends(await fleet.RunNow("s")));
        var feed = (await owner.Send("POST", "/api/calendar/subscription")).Is(200).Text("path");
        var events = Ical.Net.Calendar.Load((await Admin.With(null).Get(feed)).Is(200).Body)!.Events;
        Assert.Equal(["NannyOrleans: s"], events.Select(one => one.Summary).Distinct());

        (await Admin.Send("DELETE", "/api/people/owner")).Is(204);
        (await Admin.With(null).Get(feed)).Is(404);
        Assert.Equal("suspended", (await fleet.View("s")).Notice?.Code);
        var window = await fleet.NextWindow("s");
        await fleet.SetClockTo(window);
        Assert.Equal("suspended", (await fleet.Run("s", window)).Run.Reason?.Code);
        Assert.StartsWith("s is saved. Next: ", await fleet.Ctl("schedule", "set", "s"));
    }

    [Fact]
    public async Task The_preview_names_conflicts_and_freezes()
    {
        var cluster = await fleet.AddCluster(1, Guest("a"));
        await Schedule(cluster);
        var spec = (await fleet.View("s")).Spec;
        await fleet.Ctl(
            "schedule", "set", "t", "--action", "patch-guests", "--when", spec.When!, "--time-zone", "UTC", "--cluster", $"{cluster}",
            "--tag", "none", "--machine", "a");
        var second = (await fleet.NextWindow("s")).AddDays(1);
        await fleet.Ctl("freeze", "set", "f", "--from", $"{second:u}", "--until", $"{second.AddHours(5):u}", "--schedule", "t");

        var coming = Read<ComingRun[]>((await Admin.Get("/api/calendar")).Is(200));
        Assert.Equal(60, coming.Length);
        Assert.Equal(["Two schedules want a: s and t."], coming[0].Conflicts);
        Assert.Empty(coming[2].Conflicts);
        Assert.StartsWith("Skips a: Frozen until ", Assert.Single(coming[3].Notes));
        Assert.Contains("Two schedules want a", await fleet.Ctl("schedule", "preview"));

        var lastDay = fleet.Now.UtcDateTime.AddDays(3);
        var frozen = await fleet.Ctl("freeze", "set", "f", "--until", $"{lastDay:yyyy-MM-dd}", "--time-zone", "UTC");
        Assert.EndsWith($" until {lastDay:ddd d MMM yyyy}, 23:59 (UTC).", frozen);
        Assert.Contains($"s: Frozen until {lastDay:d MMM} (f). Next: ", await fleet.Ctl("schedule", "list"));
    }

    [Fact]
    public async Task A_circle_is_refused_with_its_names_and_a_group_in_use_stays()
    {
        Assert.Contains("dns after web after dns", await fleet.Ctl("group", "set", "dns", "--after", "web"));
        (await Admin.Send("DELETE", "/api/groups/dns")).IsProblem(409, "in-use");
        (await Admin.PostLikeCurl("/api/groups", """{"name":"dns","tags":["x"]}""")).IsProblem(409, "name-taken");
    }

    [Theory]
    [InlineData("schedules", """{"name":"../x"}""", "name")]
    [InlineData("schedules", """{"when":"0 0 30 2 *"}""", "when")]
    [InlineData("schedules", """{"time_zone":"../../etc/passwd"}""", "time_zone")]
    [InlineData("schedules", """{"groups":["nope"]}""", "groups")]
    [InlineData("schedules", """{"clusters":["nope"]}""", "clusters")]
    [InlineData("schedules", """{"follows":{"days":1}}""", "follows.schedule")]
    [InlineData("schedules", """{"action":"check","options":{"Mode":"apply"}}""", "options.Mode")]
    [InlineData("schedules", """{"action":"check","options":{"drain":"leave"}}""", "options.drain")]
    [InlineData("schedules", """{"action":"campaign","options":{"drain":"away"}}""", "options.drain")]
    [InlineData("schedules", """{"action":"campaign","options":{"by_hand":true}}""", "options.by_hand")]
    [InlineData("groups", """{"name":"g"}""", "tags")]
    [InlineData("groups", """{"name":"g","tags":["x"],"max_unavailable":0}""", "max_unavailable")]
    [InlineData("freezes", """{"name":"f","until":"2020-01-01"}""", "until")]
    [InlineData("freezes", """{"name":"f","calendar":"<html>"}""", "calendar")]
    [InlineData("freezes", """{"name":"f","url":"file:///etc/passwd"}""", "url")]
    public async Task A_wrong_field_is_named(string kind, string body, string field) =>
        Assert.True((await Admin.PostLikeCurl($"/api/{kind}", body)).Is(400).Json.GetProperty("errors").TryGetProperty(field, out _));

    // Daily, half a day from now.
    private Task<Answer> Schedule(ClusterId cluster, string more = "\"enabled\":true", string action = "patch-guests", string name = "s") =>
        fleet.Add("schedules", $$"""
            {"name":"{{name}}","action":"{{action}}","clusters":["{{cluster}}"],"when":"daily {{fleet.Now.AddHours(12):HH}}:00",
             "time_zone":"UTC",{{more}}}
            """);

    // Two members of db, of which a is at work until it is released.
    private async Task<DateTimeOffset> Underway()
    {
        await Schedule(await fleet.AddCluster(1, Guest("a", "db"), Guest("b", "db")));
        fleet.AtWork = work =>
        {
            begun.TrySetResult(work);
            return release.Task;
        };
        var run = await fleet.RunNow("s", RunStatus.Running);
        var job = (await begun.Task.Within("the first patch")).Job.Id;
        await fleet.Until(() => Admin.Get($"/api/patches/{job}"), one =>
            one.Status is 200 && one.Text("status") is "running", "its report");
        return run.Run.Start;
    }

    private static string[] Ends(RunView run) => [.. run.Targets.Select(one => $"{one.Name} {one.Reason?.Code}".TrimEnd())];
}
