using System.Text.Json.Nodes;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>An update of the projects books, db and mail in one container. Its file download lists those that are updated.</summary>
public sealed class ProjectTurnTests : IAsyncLifetime
{
    // A project is broken by its update if there is a file bad-NAME, and writes to a share if there is a file share-NAME.
    private const string Script = """
        list() { for name in books db mail; do $1 $name; done | sed 's/,$//' | paste -sd , -; }
        package() { echo "{\"name\":\"compose:$1/web\",\"to\":\"2\",\"origin\":\"$1:latest\"}"; }
        project() {
            share=; [ ! -e $root/share-$1 ] || share=',"share":"nas:/data"'
            echo "{\"name\":\"$1\",\"items\":[\"compose:$1/web\"]$share}"
        }
        case $NANNY_STAGE in
          fetch) : >$root/download; echo "{\"packages\":[$(list package)],\"projects\":[$(list project)]}" ;;
          tidy) step tidy; echo '{}' ;;
          *)
            for name in $(echo "$NANNY_VERSIONS" | sed 's/compose://g; s|/web=2||g; s/,/ /g'); do
                echo $name >>$root/download; step $name
                [ ! -e $root/bad-$name ] || break
            done
            printf '{"mode":"apply","packages":[%s],' "$(package $name)"
            [ -e $root/bad-$name ] || { echo '"effect":"changed"}'; exit; }
            echo "\"effect\":\"broken\",\"error\":{\"code\":\"unhealthy\",\"message\":\"$name has stopped.\"}}"
            exit 100
            ;;
        esac
        """;

    private const string WithBadDb =
        "snapshot, books, snapshot, db, rollback, start, delsnapshot, snapshot, mail, delsnapshot";

    private UpgradeHost host = null!;
    private PatchGuest job = null!;

    private string Steps => string.Join(", ", host.Trace.Split(", ").Where(step => step is not "probes"));

    private string Updated => host.Files.Read("download").Trim().ReplaceLineEndings(" ");

    public async ValueTask InitializeAsync()
    {
        host = await UpgradeHost.Start();
        job = host.JobOf("compose", Script);
    }

    public ValueTask DisposeAsync() => host.DisposeAsync();

    [Fact]
    public async Task The_rollback_of_one_project_neither_undoes_nor_stops_another()
    {
        host.Files.Write("bad-db", string.Empty);

        var end = await host.Run(job);

        Assert.Equal((JobOutcome.Failed, JobCode.ProjectRolledBack, WithBadDb, "books mail"), (end.Outcome, end.Code, Steps, Updated));
        Assert.Matches("^Project db: Update rolled back: .*db has stopped.* keep their updates: books, mail.$", end.Detail);
        Assert.Equal(("books mail", "db"), (Projects(end, "packages"), Projects(end, "failed")));
        Assert.Equal("db:latest", (string?)JsonNode.Parse(end.StandardOutput)!["applications"]![0]!["origin"]);
        Assert.Equal((false, false), (end.Evidence!.RolledBack, end.Evidence.LeavesUnhealthy()));
        Assert.Equal(["compose:db/web"], RollbackMemory.Of(job, end)!.Undone!.Versions!.Keys);
        Assert.Equal([RestorePoint.NameFor(job.Id)], await Snapshots());
    }

    [Fact]
    [Long]
    public async Task A_good_update_keeps_only_the_snapshot_from_before_all_projects()
    {
        var end = await host.Run(job);

        Assert.Equal((JobOutcome.Succeeded, null, "books db mail"), (end.Outcome, end.Warning, Projects(end, "packages")));
        Assert.Equal("snapshot, books, snapshot, db, delsnapshot, snapshot, mail, delsnapshot, tidy", Steps);
        Assert.Equal([end.Evidence!.Snapshot!.Name], await Snapshots());
        Assert.Matches("(?s)== Download.*== Project books\n== Installation.*== Project mail.*== Cleanup", end.StandardError);
    }

    [Fact]
    [Long]
    public async Task A_task_of_which_nothing_is_left_is_rolled_back()
    {
        Array.ForEach(["bad-books", "bad-db", "bad-mail"], file => host.Files.Write(file, string.Empty));

        var end = await host.Run(job);

        Assert.Equal((JobCode.RolledBack, true, ""), (end.Code, end.Evidence!.RolledBack, Updated));
        Assert.Equal("books db mail", Projects(end, "packages"));
    }

    [Theory]
    [InlineData(RollbackRule.WithoutData, JobCode.ProbeFailed, "db mail books")]
    [InlineData(RollbackRule.WithData, JobCode.ProjectRolledBack, "db mail", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_project_on_a_share_comes_last_and_counts_as_data(RollbackRule rule, string code, string updated)
    {
        host.Files.Write("share-books", string.Empty);
        host.Files.Write("bad-books", string.Empty);

        var end = await host.Run(With(policy => policy with { Rollback = rule }));

        Assert.Equal((code, updated), (end.Code, Updated));
        Assert.Equal(rule is RollbackRule.WithoutData, end.Detail!.Contains("Not rolled back: the data on the network share nas:/data"));
        Assert.Equal((await Snapshots())[^1], end.Evidence!.Snapshot!.Name);
        var blamed = JsonNode.Parse(end.StandardOutput)!["package_traits"]!.AsArray().Where(traits => (bool)traits!["half_installed"]!);
        Assert.Equal("books", (string?)Assert.Single(blamed)!["source"]);
    }

    [Fact]
    [Long]
    public async Task One_backup_serves_all_projects_and_a_broken_one_stops_no_other()
    {
        host.HasOnlyBackups();
        host.Files.Write("bad-db", string.Empty);

        var end = await host.Run(job);

        Assert.Equal((JobCode.ProbeFailed, "snapshot, books, db, mail"), (end.Code, Steps));
        Assert.EndsWith("a backup is only restored by hand.", end.Detail);
    }

    [Fact]
    [Long]
    public async Task A_guest_that_is_still_wrong_after_a_rollback_is_worse_and_gets_nothing_more()
    {
        host.Files.Write("bad-db", string.Empty);
        host.Files.Write("failed", UpgradeHost.Unit("dovecot", "failed"));
        host.Files.Write("on-start", "cp $root/failed $root/units-12");

        var end = await host.Run(job);

        Assert.Equal((JobCode.ProbeFailed, true, "books"), (end.Code, end.Evidence!.LeavesUnhealthy(), Updated));
        Assert.Contains("Not updated: mail.", end.StandardOutput);
        Assert.Equal(["compose:db/web"], RollbackMemory.Of(job, end)!.Undone!.Versions!.Keys);
    }

    [Fact]
    [Long]
    public async Task An_agent_that_is_restarted_in_each_project_runs_each_step_once()
    {
        host.Files.Write("bad-db", string.Empty);
        string[] steps = ["books", "db", "rollback", "mail"];
        Array.ForEach(steps, step => host.Files.Write($"hold-{step}", string.Empty));
        foreach (var step in steps)
        {
            using var stop = new CancellationTokenSource();
            var running = host.Run(job, stopping: stop.Token);
            await host.Reaches(step);
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
            File.Delete(host.Files.Host.At($"/hold-{step}"));
        }

        var end = await host.Run(job);

        Assert.Equal((JobCode.ProjectRolledBack, WithBadDb, "books mail"), (end.Code, Steps, Updated));
    }

    [Fact]
    [Long]
    public async Task A_cancel_keeps_the_projects_that_are_done_and_begins_no_other()
    {
        host.Files.Write("hold-delsnapshot", string.Empty);
        using var cancel = new CancellationTokenSource();
        var running = host.Run(job, cancel.Token);
        await host.Reaches("delsnapshot");
        await cancel.CancelAsync();
        File.Delete(host.Files.Host.At("/hold-delsnapshot"));

        var end = await running;

        Assert.Equal((JobOutcome.Cancelled, "books db", "books db"), (end.Outcome, Updated, Projects(end, "packages")));
    }

    [Theory]
    [InlineData("{}", null)]
    [InlineData("""{"projects":[{"name":"a","items":["compose:a/web"],"share":"nas:/a"}]}""", "nas:/a")]
    public void A_plan_that_its_script_does_not_divide_is_one_project(string document, string? share)
    {
        string[] plan = ["compose:a/web=2", "compose:b/web=2"];

        var project = Assert.Single(ProjectPlan.Read(document, plan));

        Assert.Equal(plan, project.Versions);
        Assert.Equal(share, project.Share);
    }

    private static string Projects(JobReport end, string list)
    {
        var items = JsonNode.Parse(end.StandardOutput)![list]!.AsArray().Select(item => $"{(item is JsonObject ? item["name"] : item)}");
        return string.Join(' ', items.Select(item => item.Split(':', '/')[1]));
    }

    private PatchGuest With(Func<Protection, Protection> change) =>
        job with { Protection = job.Protection! with { Policy = change(job.Protection.Policy) } };

    // The task's comes first.
    private async Task<string[]> Snapshots()
    {
        var names = (await host.Storage.Guest.Read()).Ours().Select(point => point.Name);
        return [.. names.OrderBy(name => name != RestorePoint.NameFor(job.Id))];
    }
}
