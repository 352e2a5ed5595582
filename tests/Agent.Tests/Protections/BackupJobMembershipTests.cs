using NannyOrleans.Agent.Backups;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>The owner's backup jobs after guest 100 was restored as guest 101.</summary>
public sealed class BackupJobMembershipTests : IDisposable
{
    private readonly StorageHost host = new();

    public BackupJobMembershipTests()
    {
        host.Container("tags: nanny-spare-of-101\n");
        host.Files.Container(101, "hostname: files\n");
    }

    [Theory]
    [InlineData("'vmid':'1000,100,200'", "--vmid 1000,101,200")]
    [InlineData("'vmid':'100,101'", "--vmid 101")]
    [InlineData("'vmid':'100','enabled':0,'node':'pve2'", "--vmid 101")]
    [InlineData("'all':1,'exclude':'100'", "--exclude 100,101")]
    [InlineData("'all':1,'exclude':'100,101'", null)]
    [InlineData("'all':1", null)]
    [InlineData("'vmid':'101,1000'", null)]
    public async Task Only_jobs_that_name_the_old_guest_are_changed(string selection, string? change)
    {
        host.Jobs($"{{'id':'nightly',{selection}}}");

        await HandOver(updatesJobs: true);

        Assert.Equal(change is null ? null : $"pvesh set /cluster/backup/nightly {change}", host.Calls.SingleOrDefault());
    }

    [Fact]
    public async Task Without_consent_nothing_is_changed_and_the_owner_is_told_what_to_do()
    {
        host.Jobs("{'id':'all','all':1,'exclude-path':['/srv/media']}", "{'id':'offsite','vmid':'100,200'}");
        host.Files.Write("etc/pve/replication.cfg", "local: 100-0\n\ttarget pve2\n\nlocal: 1000-0\n\ttarget pve2\n");

        Assert.Equal(
            [
                "the restored guest 101 is missing from backup job offsite. "
                + "Run `pvesh set /cluster/backup/offsite --vmid 101,200` to fix that",
                "recreate these replication jobs for guest 101: 100-0",
                "copy from the old guest what backups leave out: /srv/media",
            ],
            await HandOver(updatesJobs: false));
        Assert.Empty(host.Calls);
    }

    [Theory]
    [InlineData("{'id':'nightly','vmid':'101,200'}", false)]
    [InlineData("{'id':'another','all':1}", false)]
    [InlineData("{'id':'nightly','vmid':'200'},{'id':'another','all':1}", true)] // the old guest was purged from the job
    [InlineData("", true)]
    [InlineData("{", true)]
    public async Task The_alert_stays_until_the_restored_guest_is_in_the_job(string jobsLater, bool stays)
    {
        host.Jobs("{'id':'nightly','vmid':'100,200'}");
        await host.Sweep();
        Assert.Equal("missing-from-backup-job", Assert.Single(host.Node.Notes.Alerts()!).Kind);

        host.Jobs(jobsLater);
        await host.Sweep();

        Assert.Equal(stays, host.Node.Notes.Alerts() is not null);
    }

    [Fact]
    public async Task A_second_restore_takes_over_the_alert_without_its_outdated_command()
    {
        host.Jobs("{'id':'nightly','vmid':'99'}");
        await new BackupJobMembership(host.Node).RaiseAlerts(new(99), new(100));

        await HandOver(updatesJobs: true);

        var alert = Assert.Single(host.Node.Notes.Alerts()!);
        Assert.Equal(new(101), alert.Vmid);
        Assert.DoesNotContain("pvesh", alert.Text);
    }

    public void Dispose() => host.Dispose();

    private Task<List<string>> HandOver(bool updatesJobs) => new BackupJobMembership(host.Node).HandOver(host.Guest, new(101), updatesJobs);
}
