using System.Net;
using System.Text.Json;
using NannyOrleans.Api.Attention;
using NannyOrleans.Api.Dashboard.Pages.Clusters;
using NannyOrleans.Api.Dashboard.Pages.ReleaseUpgrades;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Dashboard;

/// <summary>What the pages of release upgrades make of a container's tasks.</summary>
public sealed class ReleaseUpgradeTests
{
    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
    private static readonly ClusterId Home = ClusterId.Parse("c0123456789abcdef");

    private static readonly GuestRow Shop = new()
    {
        Id = $"{Home}-lxc-100",
        Name = "shop",
        OsType = "linux",
        ProxmoxRole = "guest",
        ProxmoxCluster = "home",
        ProxmoxVmid = "100",
        ProxmoxType = "lxc",
        Status = "running",
        Template = false,
        Release = "Debian 11",
        UpgradeTo = "Debian 12",
    };

    [Theory]
    [InlineData("", "No plan yet", null)]
    [InlineData("check", "No plan yet", null)]
    [InlineData("plan", "Not tried on a copy", "0")]
    [InlineData("plan blocked", "Blocked", null)]
    [InlineData("blocked worked", "Worked on a copy", "1")]
    [InlineData("worked partial", "Partly tried", "1")]
    [InlineData("broke", "Failed on a copy", null)]
    [InlineData("blocked broke", "Failed on a copy", null)]
    [InlineData("plan broke", "Failed on a copy", "0")]
    [InlineData("removes-more broke", "Failed on a copy", null)] // the plan that would be sent is not the one that is shown
    [InlineData("worked broke plan", "Failed on a copy", "2")]
    [InlineData("broke cancelled plan", "Failed on a copy", "2")]
    [InlineData("worked undone", "Rolled back", null)]
    [InlineData("worked undone held", "Held", null)]
    [InlineData("worked undone plan", "Not tried on a copy", "2")]
    [InlineData("worked upgraded", "No plan yet", null)] // and rolled back by hand: it has Debian 11 again
    [InlineData("upgraded held", "Held", null)]
    [InlineData("held", "Held", null)]
    [InlineData("other-step", "No plan yet", null)]
    public void A_container_has_the_state_of_its_tasks_and_is_upgraded_only_by_the_plan_that_is_shown(
        string tasks, string state, string? heldTo)
    {
        var story = UpgradeStory.Of(Shop, Tasks(tasks));

        Assert.Equal((state, heldTo), (story.State.Word, story.HeldTo));
        Assert.Equal(tasks.Split(' ')[^1] is "undone" or "held" or "upgraded", story.CanTryAgain);
        Assert.Equal(state is "Worked on a copy", story.State.Mood is Mood.Good);
    }

    [Theory]
    [InlineData("plan", "Plan of the upgrade to Debian 12")]
    [InlineData("blocked", "Plan of the upgrade to Debian 12")]
    [InlineData("worked", "Rehearsal of the upgrade to Debian 12")]
    [InlineData("partial", "Rehearsal of the upgrade to Debian 12")]
    [InlineData("broke", "Rehearsal of the upgrade to Debian 12 failed")]
    [InlineData("upgraded", "Release upgrade to Debian 12")]
    [InlineData("undone", "Release upgrade to Debian 12 rolled back")]
    public void A_task_is_no_check_and_no_update(string kind, string title)
    {
        var stored = Tasks(kind)[0];
        var words = new UpgradeTask(stored.Work, stored.Release, stored.Rehearsal);
        var task = stored with { Title = words.Name, Summary = words.Result };

        Assert.Equal(title, TaskWords.Title(task));
    }

    [Theory]
    [InlineData("Debian 11", "shop", "Debian 12", "/release-upgrades/c0123456789abcdef-lxc-100")]
    [InlineData("Debian 11", "shop, wiki", "Debian 12", "/release-upgrades?release=Debian%2011")]
    [InlineData("Ubuntu 20.04", "shop", null, "/guests/c0123456789abcdef-lxc-100")]
    [InlineData("Ubuntu 20.04", "shop, wiki", null, "/guests?state=release")]
    public void The_alert_of_an_ended_release_leads_to_its_upgrade_if_it_has_one(string release, string names, string? next, string page)
    {
        var text = $"home: {release} ended on 2026-08-31, on {names}";
        var alert = new Alert(VerdictAlerts.ReleaseEnded, AlertLevel.Error, "key", text, "/compliance") { Cluster = Home, Count = 1 };

        var need = AlertNeeds.Of(alert, new() { Machines = [Shop with { UpgradeTo = next }] });

        Assert.Equal(page, need.Help!.Page);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_page_has_blocking_obstacles_first_as_text_and_buttons_only_for_who_may_operate(bool mayOperate)
    {
        var client = new SaidClient(path => path.Split('?')[0] switch
        {
            "/api/patches" => new(200, JsonSerializer.SerializeToUtf8Bytes(Tasks("blocked"), Json)),
            "/api/patches/batches/planned" => new(200, "[]"u8.ToArray()),
            _ => new(200, JsonSerializer.SerializeToUtf8Bytes(Shop, Json)),
        })
        { Rights = new([new(mayOperate ? Role.Operator : Role.Viewer, Home)]) };
        await using var pages = DrawnPages.With(client);

        var html = await pages.Draw<ContainerUpgrade>(new Dictionary<string, object?> { ["Id"] = Shop.Id });

        Assert.Empty(pages.Thrown);
        Assert.DoesNotContain("<script>", html);
        Assert.Matches("(?s)<script> is old.*PostgreSQL 15", WebUtility.HtmlDecode(html));
        Assert.Equal(mayOperate, html.Contains("Try it on a copy", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("worked", "It worked on a copy.")]
    [InlineData("partial", "It was only partly tried")]
    public async Task The_result_of_a_rehearsal_says_how_much_was_tried(string kind, string words)
    {
        await using var pages = DrawnPages.With(new SaidClient(_ => new(404, [])));

        Assert.Contains(words, await pages.Draw<RehearsalResult>(new Dictionary<string, object?> { ["Of"] = Task(kind) }));
    }

    [Fact]
    public async Task Tasks_that_cannot_be_read_are_not_taken_for_none()
    {
        var row = JsonSerializer.SerializeToUtf8Bytes(Shop, Json);
        await using var pages = DrawnPages.With(new SaidClient(path => path.Contains(Shop.Id + "&") ? new(503, []) : Answer(path)));

        var html = await pages.Draw<ContainerUpgrade>(new Dictionary<string, object?> { ["Id"] = Shop.Id });

        Assert.Contains("This page is incomplete.", html);
        Assert.DoesNotContain("No plan yet", html);

        Api.Dashboard.Calls.ApiAnswer Answer(string path) => new(200, path.Contains("planned") ? "[]"u8.ToArray() : row);
    }

    // The oldest first. Each one's id is its place.
    private static PatchView[] Tasks(string kinds) =>
    [
        .. kinds.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select((kind, place) => Task(kind) with { OperationId = $"{place}", CreatedAt = Some.Noon.AddHours(place) }),
    ];

    private static PatchView Task(string kind)
    {
        var release = new ReleaseFindings("11", "12") { Packages = [new("libc6", "2.31", "2.36", false, null)] };
        var read = JsonSerializer.Deserialize<PatchView>(
            """
            {"operation_id":"","agent_id":"","name":"shop","node":"pve1","source":"release","mode":"dry-run","exclusions":[],
            "status":"succeeded","failure":null,"requested_by":"ann","created_at":"2026-11-23T12:00:00Z","started_at":null,
            "completed_at":"2026-11-23T12:00:00Z","script":null,"exit_code":0,"packages_to_upgrade":null,"total_count":1,
            "packages_upgraded":null,"packages_held":[],"packages":[{"name":"release:debian","from":"11","to":"12"}],
            "packages_kept_back":[],"packages_failed":[],"reboot_required":false,"warnings":[],"stdout":null,"stderr":null,
            "packages_removed":["libssl1.1"]}
            """,
            Json)!;
        var plan = read with { Work = WorkKind.ReleasePlan, Release = release };
        var failed = plan with { Status = OperationStatus.Failed };
        Obstacle[] obstacles = [PlayedUpgrades.Postgres, new("old", "<script> is old.", "Update it.", Blocks: true)];
        return kind switch
        {
            "plan" => plan,
            "check" => plan with { Work = WorkKind.Check, Source = "packages", Release = null },
            "other-step" => plan with { Release = release with { From = "12", To = "13" } },
            "removes-more" => plan with { PackagesRemoved = ["libssl1.1", "mariadb-server"] },
            "held" => plan with { Packages = [], PackagesHeld = ["release:debian"], Release = null },
            "blocked" => plan with { Release = release with { Obstacles = obstacles } },
            "worked" => plan with { Work = WorkKind.ReleaseRehearsal, Rehearsal = PlayedUpgrades.Worked },
            "partial" => plan with { Work = WorkKind.ReleaseRehearsal, Rehearsal = PlayedUpgrades.Partial },
            "broke" => failed with
            {
                Work = WorkKind.ReleaseRehearsal,
                Rehearsal = PlayedUpgrades.Broke,
                Failure = new("rehearsal-failed", "It broke."),
            },
            "cancelled" => plan with { Work = WorkKind.ReleaseRehearsal, Status = OperationStatus.Cancelled, Release = null },
            "upgraded" => plan with { Work = WorkKind.ReleaseUpgrade, Mode = PatchMode.Apply },
            "undone" => failed with
            {
                Work = WorkKind.ReleaseUpgrade,
                Mode = PatchMode.Apply,
                Failure = new(JobCode.RolledBack, "It broke."),
            },
            _ => throw new ArgumentException(kind),
        };
    }
}
