using NannyOrleans.Agent.Tests.Protections;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Repairs;

/// <summary>A repair within an update's job, and the guard before its rollback. Dovecot fails for as long as libmail is updated.</summary>
public sealed class RepairStepTests
{
    private const string Script = """
        describe() {
            [ -e $root/reverted-$1 ] && state=reverted || state=updated
            printf '{"name":"%s","old":"1","new":"2","state":"%s","changed_data":0,"%s":["dovecot.service"]}' $1 $state $2
        }
        case ${NANNY_STAGE:-}:${NANNY_VERSIONS:-} in
          :) echo 13 >$root/release; step install $NANNY_SAVE_DAYS ;;
          :*) rm $root/reverted-dovecot; step reinstall $NANNY_VERSIONS ;;
          revert:*) : >$root/reverted-$NANNY_REVERT; [ $NANNY_REVERT != libmail ] || echo 12 >$root/release; step revert-$NANNY_REVERT ;;
        esac
        echo "{\"packages\":[{\"name\":\"libmail\",\"to\":\"2\"}],\"changes\":[$(describe dovecot run_by),$(describe libmail mapped_by)]}"
        """;

    private const string Steps = "snapshot, install 3, repair dovecot, revert-dovecot, revert-libmail, reinstall dovecot=2, repair dovecot";

    [Theory]
    [InlineData(null)]
    [InlineData("repair", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("revert-dovecot", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("revert-libmail")]
    [InlineData("reinstall", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task Each_step_happens_once_wherever_the_agent_is_killed(string? killedAt)
    {
        await using var host = await StartHost();
        var job = CreateJob(host, revert: true);
        if (killedAt is not null)
        {
            using var kill = new CancellationTokenSource();
            host.Files.Write($"hold-{killedAt}", "");
            var first = host.Run(job, stopping: kill.Token);
            await host.Reaches(killedAt);
            await kill.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
            File.Delete(host.Files.Host.At($"/hold-{killedAt}"));
        }

        var report = await host.Run(job);

        Assert.Equal((JobCode.Reverted, Steps), (report.Code, ListEffects(host)));
        Assert.Equal([new RevertedPackage("libmail", "2", "1", IsHeld: true)], report.Evidence!.Repair!.Reverted);
    }

    [Theory]
    [InlineData("", RollbackRule.WithoutData, "might discard data that clients have written since")]
    [InlineData("written\t/var/mail/owner\n", RollbackRule.WithoutData, "would discard the data written since")]
    [InlineData("unknown\tnot all of its files could be searched\n", RollbackRule.WithoutData, "(not all of its files could be searched)")]
    [InlineData("written\t/var/mail/owner\n", RollbackRule.WithData, null)]
    public async Task A_guest_that_clients_could_reach_is_only_rolled_back_if_its_owner_accepts_the_loss(
        string found, RollbackRule rule, string? reason)
    {
        await using var host = await StartHost();
        host.Files.Write("written", found);

        var report = await host.Run(CreateJob(host, revert: false, rule));

        Assert.Equal(reason is null ? JobCode.RolledBack : JobCode.ProbeFailed, report.Code);
        Assert.Equal(reason is null, host.Trace.Contains("rollback", StringComparison.Ordinal));
        Assert.Contains(reason ?? "Update rolled back", report.Detail);
    }

    [Theory]
    [InlineData("network.service", false)]
    [InlineData("dovecot.service", true)] // our own restart has stopped it
    public async Task A_service_that_its_owner_stops_during_the_repair_prevents_the_rollback(string required, bool isRolledBack)
    {
        await using var host = await StartHost();
        host.Files.Write("stops", $"@stopped\tunit postgresql.service\t5\t5\n@needs\tunit postgresql.service\t{required}\n");
        var broken = host.Files.Read("units-13");
        host.Files.Write("units-12", host.Files.Read("units-12") + UpgradeHost.Unit("postgresql"));
        host.Files.Write("units-13", broken + UpgradeHost.Unit("postgresql"));
        host.Files.Write("stopped-for-backup", $"{broken}{UpgradeHost.Unit("postgresql", "inactive").TrimEnd()}\ttried wanted\n");
        host.Files.Write("on-repair", "cp $root/stopped-for-backup $root/units-13");

        var report = await host.Run(CreateJob(host, revert: false) with { RestartServices = new([]) });

        Assert.Equal(isRolledBack, host.Trace.Contains("rollback", StringComparison.Ordinal));
        Assert.Contains(isRolledBack ? "Update rolled back" : "other than the update has stopped postgresql.service", report.Detail);
    }

    [Theory]
    [InlineData(false, null, "snapshot, install 3, repair dovecot")]
    [InlineData(true, JobCode.ProbeFailed, "snapshot, install 3")]
    public async Task A_changed_database_only_delays_a_repair_until_it_is_healthy(bool isChanging, string? code, string steps)
    {
        await using var host = await StartHost();
        const string Port = "@port\ttcp\t0050\tdovecot\t0::/system.slice/dovecot.service\t1\n@socket\ttcp\t0100007F\t0050\tdovecot";
        host.Files.Write("units-12", UpgradeHost.Unit("dovecot") + Port + "\n");
        host.Files.Write("units-13", UpgradeHost.Unit("dovecot", run: "new") + "@process\tdovecot\t1\t9\n" + Port + "\tbacklog\n");
        host.Files.Write("on-repair", "cp $root/units-12 $root/units-13");
        var job = CreateJob(host, revert: true);
        var database = new Provider(new(101), "db") { WasChanged = true, IsBackend = true, IsChanging = isChanging };

        var report = await host.Run(job with { Protection = job.Protection! with { Providers = [database] } });

        Assert.Equal((code, steps, isChanging), (report.Code, ListEffects(host), report.Evidence!.Repair!.IsPostponed));
    }

    [Fact]
    public async Task A_service_that_cannot_reload_is_neither_restarted_nor_rebooted()
    {
        await using var host = await StartHost();
        host.Files.Write("units-13", UpgradeHost.Unit("dovecot").TrimEnd() + "\treload-failed\n");

        var report = await host.Run(CreateJob(host, revert: false) with { RestartServices = new([]) });

        Assert.Equal((JobCode.ProbeFailed, "snapshot, install"), (report.Code, ListEffects(host)));
        Assert.Contains("dovecot is still running, but could not reload", report.Detail);
    }

    [Fact]
    public async Task A_rollback_names_the_pending_changes_that_it_discards()
    {
        await using var host = await StartHost();
        host.Storage.Container($"{UpgradeHost.Disk}\n[pve:pending]\nfeatures: keyctl=1\n");
        host.Files.Write("on-rollback", "sed -i '/pve:pending/,/^$/d' $conf");

        var report = await host.Run(CreateJob(host, revert: false));

        Assert.Contains("The rollback has discarded its pending changes in Proxmox VE (features)", report.Detail);
    }

    private static async Task<UpgradeHost> StartHost()
    {
        var host = await UpgradeHost.Start();
        host.Files.Write("download", "");
        host.Files.Write("units-13", UpgradeHost.Unit("dovecot", "failed", run: "new"));
        return host;
    }

    private static PatchGuest CreateJob(UpgradeHost host, bool revert, RollbackRule rule = RollbackRule.WithData)
    {
        var job = host.JobOf("apt", Script);
        var policy = job.Protection!.Policy with { Revert = revert, Rollback = rule };
        var protection = job.Protection with { Policy = policy };
        return job with { Source = null, HasStages = false, SaveDays = revert ? 3 : null, Protection = protection };
    }

    private static string ListEffects(UpgradeHost host) => host.Trace.Replace("probes, ", "").Replace(", probes", "");
}
