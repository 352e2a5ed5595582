using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

public sealed class ReleaseRuleTests
{
    private const string Nesting = "features: nesting=1\n";

    [Theory]
    [InlineData("", "pct set 100 --features nesting=1 && pct reboot 100")]
    [InlineData("features: nesting=0,keyctl=1\n", "pct set 100 --features keyctl=1,nesting=1 && pct reboot 100")]
    [InlineData("features: mount=nfs;cifs\n", "pct set 100 --features 'mount=nfs;cifs,nesting=1' && pct reboot 100")]
    [InlineData($"\n[old]\n{Nesting}", "pct set 100 --features nesting=1 && pct reboot 100")]
    [InlineData($"\n[pve:pending]\n{Nesting}", "its host: pct reboot 100")]
    public void The_cure_for_nesting_keeps_the_other_features(string lines, string command)
    {
        var obstacle = Assert.Single(Obstacles(UpgradeHost.Disk + lines));
        Assert.True(obstacle.Blocks);
        Assert.EndsWith(command, obstacle.Cure);
        Assert.DoesNotContain("privileged", obstacle.Cure);
    }

    [Fact]
    public void Nesting_is_said_to_weaken_a_privileged_container() =>
        Assert.Contains("weakens", Assert.Single(Obstacles("rootfs: sparse:subvol-100-disk-0,size=8G\n")).Cure);

    [Theory]
    [InlineData(Nesting, null, "")]
    [InlineData($"{Nesting}mp0: /srv,mp=/srv\n", null, "no-snapshot mount-not-saved no-copy")]
    [InlineData($"{Nesting}mp0: /srv,mp=/srv\n", ProtectionMethod.Snapshot, "no-protection! no-copy")]
    [InlineData("features: nesting=1,fuse=1\n", null, "no-protection! no-copy")]
    [InlineData(Nesting, ProtectionMethod.Backup, "no-snapshot")]
    public void Only_a_container_without_any_way_back_is_blocked(string lines, ProtectionMethod? method, string codes)
    {
        var found = Obstacles(UpgradeHost.Disk + lines, method is null ? null : new() { Method = method });
        Assert.Equal(codes, string.Join(' ', found.Select(obstacle => obstacle.Code + (obstacle.Blocks ? "!" : ""))));
    }

    [Theory]
    [InlineData("mp0: /tank/db,mp=/var/lib/mysql,backup=1", true, OmittedMounts.DataNotSaved)]
    [InlineData("mp0: sparse:subvol-100-disk-1,mp=/var/lib/postgresql/15/", true, OmittedMounts.DataNotSaved)]
    [InlineData("mp0: sparse:subvol-100-disk-1,mp=/var,backup=0", true, OmittedMounts.DataNotSaved)]
    [InlineData("mp0: sparse:subvol-100-disk-1,mp=/var", false, null)]
    [InlineData("mp0: sparse:subvol-100-disk-1,mp=/var,backup=1", true, null)]
    [InlineData("mp0: /tank/dumps,mp=/var/lib/mysql-dumps", true, OmittedMounts.MountNotSaved)]
    [InlineData("mp0: /tank/usr,mp=/usr,ro=1", true, null)]
    [InlineData("lxc.mount.entry = /tank/etc etc none bind 0 0", false, OmittedMounts.DataNotSaved)]
    [InlineData("lxc.mount.entry: /dev/net/tun dev/net/tun none bind,create=file", false, null)]
    [InlineData("\n[old]\nlxc.mount.entry: /tank/etc etc none bind 0 0", true, null)]
    public void A_mount_that_is_not_saved_blocks_where_the_upgrade_changes_it(string line, bool isBackup, string? code)
    {
        var found = OmittedMounts.Of($"{UpgradeHost.Disk}{line}\n", isBackup).SingleOrDefault();
        Assert.Equal((code, code is OmittedMounts.DataNotSaved), (found?.Code, found?.Blocks is true));
    }

    [Theory]
    [InlineData("php8.2-fpm", "php8.4-fpm", "active", false)]
    [InlineData("php8.2-fpm", "php8.4-fpm", "inactive", true)]
    [InlineData("php8.2-fpm", "nginx", "active", true)]
    [InlineData("php8.2-fpm", "php7.4-fpm", "active", true)] // it ran before
    [InlineData("systemd-fsckd", "nginx", "active", false)]
    [InlineData("systemd-resolved", "nginx", "active", true)]
    public void A_removed_unit_is_missed_unless_a_new_version_runs(string gone, string other, string state, bool isMissed)
    {
        var before = Observe(UpgradeHost.Unit(gone) + UpgradeHost.Unit("php7.4-fpm")).Results;
        var observed = Observe(UpgradeHost.Unit(other, state));
        Assert.Equal(isMissed, RemovedUnits.FindMissed(before, [CheckId.Unit($"{gone}.service")], observed).Any());

        static MachineObservation Observe(string rows) => ObservationReader.Read(FactSheet.Parse($"guest\n{rows}end\n"), []);
    }

    [Fact]
    public void No_host_or_machine_is_upgraded()
    {
        var job = new PatchHost(JobId.Parse(RunningAgent.AgentUlid), 600, PatchMode.DryRun, [], new("a.sh", new string('a', 64)));
        Assert.Equal(JobCode.UnsupportedJob, PatchChecks.Refusal(job with { Source = "release" })?.Code);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(-1, false)]
    public async Task Later_updates_leave_the_snapshot_of_an_upgrade_until_its_end(int days, bool stays)
    {
        using var host = new StorageHost();
        var owner = UpgradeKeeping.For(new(new(), new string('a', 200))).Owner;
        var conf = UpgradeHost.Disk + StorageHost.Snapshot(days).Replace("admin", owner, StringComparison.Ordinal);
        var aftercare = new GuestWatch(host.Guest, JobId.Parse(RunningAgent.AgentUlid), new(new() { KeepDays = 0 }, "admin"));
        Func<Task>[] removals = [() => host.Saving().Prune(changed: true), () => aftercare.Settle(keep: false, prune: true)];
        foreach (var removal in removals)
        {
            host.Container(conf);
            await removal();
            Assert.Equal(stays, (await host.Guest.Read()).Lists(StorageHost.Old));
        }
    }

    [Theory]
    [InlineData(13, false)]
    [InlineData(15, true)]
    public void Later_backups_leave_that_of_an_upgrade_for_two_weeks(int age, bool isSpare)
    {
        var notes = BackupRetention.NotesFor(JobId.Parse(RunningAgent.AgentUlid));
        var later = new Archive(new("local:backup/later", DateTimeOffset.UnixEpoch), null, null, notes) { Protected = true };
        var ofUpgrade = later with { Point = new("local:backup/old", later.Point.At.AddDays(-age)), Notes = notes + UpgradeKeeping.Mark };
        var superseded = BackupRetention.CreateEntry(new(100), ofUpgrade) with { IsSuperseded = true };
        Assert.Equal(isSpare, BackupRetention.IsSpare(superseded, later.Point.At));
    }

    private static Obstacle[] Obstacles(string conf, Protection? policy = null) =>
        ReleaseObstacles.Of(new(100), conf, StorageCfg.Parse(StorageHost.StorageFile, NodeName.Parse("pve1")), [], null, policy);
}
