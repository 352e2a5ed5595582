using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Tests.Protections;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Repairs;

/// <summary>An update after which the application runs well on a fresh database.</summary>
public sealed class LostDatabaseTests
{
    private const string Check = "database /srv/app.db";

    private const string Script = """
        [ "${NANNY_STAGE:-install}" != install ] || echo 13 >$root/release
        echo '{"packages":[{"name":"app","to":"2"}],"effect":"changed"}'
        """;

    [Theory]
    [InlineData(null, false)]
    [InlineData("compose", true, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("application", false, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task Nothing_is_undone_and_the_snapshot_stays_until_the_owner_releases_it(string? source, bool hasStages)
    {
        await using var host = await StartHost();
        var job = CreateJob(host) with { Source = source, HasStages = hasStages };
        var guest = host.Storage.Guest;

        var report = await host.Run(job);

        Assert.Equal((JobCode.ProbeFailed, "13"), (report.Code, host.State.Release));
        Assert.Contains($"the {Check} has lost its data", report.Detail);

        var order = job.Protection! with { Before = report.Evidence!.Before, Look = new([Check], IsUnhealthy: true) };
        var look = new JobJournal(host.Files.Host, host.Storage.Clock).Add(new LookAgain(job.Id.Derive("look"), 60, guest.Vmid, job.Id));
        var watch = new GuestWatch(guest, job.Id, order);
        await watch.Look(new HealthChecker(host.Files.Host, guest, order, host.Storage.Clock, default), look);
        Assert.Equal(Check, Assert.Single(look.End!.Evidence!.StillFailing!).Name);

        Assert.Null((await host.Run(job with { Id = job.Id.Derive("next") })).Code);
        await guest.Remove(_ => true);
        Assert.Equal(report.Evidence.Snapshot!.Name, Assert.Single((await guest.Read()).Ours()).Name);

        await watch.Settle(keep: false, prune: false);
        Assert.False(Assert.Single((await guest.Read()).Ours()).Kept);
    }

    [Theory]
    [InlineData("@timeout\tstat\n@running\tapp\n")]
    [InlineData("@unread\n")]
    public async Task A_database_that_can_no_longer_be_read_keeps_the_snapshot_too(string output)
    {
        await using var host = await StartHost();
        host.Files.Write("databases-13", output);

        var report = await host.Run(CreateJob(host));

        Assert.Equal((JobCode.ProbeFailed, "13"), (report.Code, host.State.Release));
        Assert.Contains($"the {Check} may have lost its data", report.Detail);
        Assert.True(Assert.Single((await host.Storage.Guest.Read()).Ours()).Kept);
    }

    [Fact]
    public async Task A_database_that_could_not_be_read_before_the_update_only_causes_a_warning()
    {
        await using var host = await StartHost();
        host.Files.Write("databases-12", "@unread\n");

        var report = await host.Run(CreateJob(host));

        Assert.Null(report.Code);
        Assert.Contains("SQLite databases could not be read", report.Warning);
    }

    [Fact]
    public async Task An_ignored_database_does_not_count()
    {
        await using var host = await StartHost();

        Assert.Null((await host.Run(CreateJob(host, Check))).Code);
    }

    private static async Task<UpgradeHost> StartHost()
    {
        var host = await UpgradeHost.Start();
        host.Files.Write("download", "");
        host.Files.Write("units-12", host.Files.Read("units-12") + "@database\t/srv/app.db\n");
        host.Files.Write("databases-12", "@file\t1\t/srv/app.db\tapp\t7/1\n@changes\t1\t5\n@table\t1\t9\t1\t11 0\t12 0\t13 0\n");
        host.Files.Write("databases-13", "@file\t1\t/srv/app.db\tapp\t7/2\n@changes\t1\t5\n");
        host.SavesDescriptions();
        return host;
    }

    private static PatchGuest CreateJob(UpgradeHost host, params string[] ignored)
    {
        var job = host.JobOf("apt", Script);
        var policy = job.Protection!.Policy with { Revert = true, Rollback = RollbackRule.WithData, KeepDays = 0, Ignore = ignored };
        return job with { Source = null, HasStages = false, Protection = job.Protection with { Policy = policy } };
    }
}
