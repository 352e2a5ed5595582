using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Tests.Protections;

public sealed class ProtectionGapTests
{
    private const string OnDir = "rootfs is on local, a storage of type dir without snapshots for it";

    private static readonly ClusterId Cluster = ClusterId.Parse("c0123456789abcdef");
    private static readonly AgentId Inside = AgentId.Parse("01M83HW1FS84TGPXTCYJ4501G9");
    private static readonly ProtectionMeans WithNas = new(Protects: true, RunsCommands: true, ["nas"]);
    private static readonly Protection Snapshot = new() { Method = ProtectionMethod.Snapshot };

    [Theory]
    [InlineData(ProtectionMethod.Snapshot, null, null, "", null, null)]
    [InlineData(ProtectionMethod.None, null, OnDir, "", null, null)]
    [InlineData(ProtectionMethod.Backup, null, OnDir, "nas", null, null)]
    [InlineData(ProtectionMethod.SnapshotOrBackup, null, OnDir, "nas", null, null)]
    [InlineData(ProtectionMethod.SnapshotOrBackup, "pbs", null, "", null, null)]
    [InlineData(ProtectionMethod.Backup, "pbs", OnDir, null, null, null)] // storages that are not known are not missing
    [InlineData(ProtectionMethod.Snapshot, null, OnDir, "nas", OnDir, "backup without remove-cause")]
    [InlineData(ProtectionMethod.Snapshot, null, OnDir, "", OnDir, "without remove-cause")]
    [InlineData(ProtectionMethod.Backup, null, null, "", "pve1 has no enabled storage", "snapshot without remove-cause")]
    [InlineData(ProtectionMethod.Backup, "pbs", OnDir, "nas", "named pbs", "other-storage without remove-cause")]
    [InlineData(ProtectionMethod.SnapshotOrBackup, null, OnDir, "", "for it), and no backup", "without remove-cause remove-cause")]
    public void A_gap_has_its_cause_and_the_choices_that_are_left(
        ProtectionMethod method, string? named, string? noSnapshot, string? storages, string? cause, string? choices)
    {
        var guest = Container(noSnapshot, WithNas with { BackupStorages = storages?.Split(' ', StringSplitOptions.RemoveEmptyEntries) });
        var gap = ProtectionGaps.Of(new() { Method = method, Storage = named }, asked: null, guest);
        Assert.Equal(choices?.Split(' '), gap?.Choices.Select(choice => choice.Code));
        Assert.Contains(cause ?? string.Empty, gap?.Message ?? string.Empty, StringComparison.Ordinal);
    }

    [Fact]
    public void A_container_with_FUSE_is_not_told_to_move_its_disk_or_to_use_a_backup()
    {
        const string Fuse = "it may use FUSE, and a backup can freeze such a container permanently";
        var guest = Container(Fuse, WithNas);
        guest = guest with { Guest = guest.Guest! with { Seen = guest.Guest.Seen with { NoBackup = Fuse } } };

        var advice = string.Join(' ', ProtectionGaps.Of(Snapshot, asked: null, guest)!.Choices.Select(choice => choice.Text));

        Assert.Contains("Turn FUSE off", advice);
        Assert.Contains("verify its daily backups", advice);
        Assert.DoesNotContain("LVM-thin", advice);
    }

    [Fact]
    public void A_guest_without_a_job_or_a_local_storage_is_offered_another_storage()
    {
        var target = Container(OnDir, WithNas);
        target = target with { Guest = target.Guest! with { Seen = target.Guest.Seen with { NeedsBackupStorage = true } } };
        var policy = new Protection { Method = ProtectionMethod.SnapshotOrBackup };

        var chosen = ProtectionGaps.Of(policy, null, target)!.Choices[0].Fields!;

        Assert.Equal("nas", chosen.Storage);
        Assert.Null(ProtectionGaps.Of(chosen.Over(policy), null, target));
    }

    [Fact]
    public void Each_choice_with_fields_lets_the_guest_be_updated()
    {
        string?[] obstacles = [null, OnDir];
        string?[] names = [null, "nas", "gone"];
        ProtectionMeans[] hosts = [WithNas, WithNas with { BackupStorages = [] }, WithNas with { Protects = false }];
        var tried = 0;
        foreach (var guest in obstacles.SelectMany(obstacle => hosts.Select(host => Container(obstacle, host))))
        {
            var policies = Enum.GetValues<ProtectionMethod>()
                .SelectMany(method => names.Select(name => new Protection { Method = method, Storage = name }));
            foreach (var policy in policies)
            {
                foreach (var choice in ProtectionGaps.Of(policy, null, guest)?.Choices.Where(choice => choice.Fields is not null) ?? [])
                {
                    var after = ProtectionGaps.Of(choice.Fields!.Over(policy), null, guest);
                    bool? stops = choice.Code is ProtectionChoice.Without ? false : null;
                    Assert.Equal(stops, after?.StopsUpdates);
                    tried++;
                }
            }
        }

        Assert.True(tried > 30, $"{tried}");
    }

    [Fact]
    public void A_choice_that_the_schedule_overrules_is_made_in_the_schedule()
    {
        var gap = ProtectionGaps.Of(new(), asked: Snapshot, Container(OnDir, WithNas))!;
        Assert.Equal([ProtectionChoice.Without], gap.Choices.Where(choice => choice.Fields is not null).Select(choice => choice.Code));
        Assert.Contains("in the schedule's options", gap.Choices[0].Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_command_that_the_agent_does_not_allow_stops_updates_whatever_the_need()
    {
        var policy = new Protection { Need = ProtectionNeed.IfPossible, Probes = [new() { Command = "pg_isready" }] };
        var gap = ProtectionGaps.Of(policy, null, Container(null, WithNas with { RunsCommands = false }))!;
        Assert.True(gap.StopsUpdates);
        Assert.Contains("custom_scripts: true", gap.Cure, StringComparison.Ordinal);
        Assert.Null(ProtectionGaps.Of(policy, null, Container(null, WithNas with { RunsCommands = null })));
        Assert.Null(ProtectionGaps.Of(policy, null, Container(null, WithNas)));
    }

    [Fact]
    public void A_vm_needs_both_of_its_agents_and_one_that_is_never_updated_has_no_gap()
    {
        var container = Container(null, WithNas);
        var vm = container with { Guest = container.Guest! with { Seen = container.Guest.Seen with { Type = GuestType.Qemu } } };
        var linked = new LinkedVm(Inside, vm.Id, vm.Guest.Vmid, Cluster, "lab", vm.Node.Name, null);
        var node = Node("shop", WithNas with { Protects = false }) with { Agent = Inside };
        var machine = new Target(Cluster, "shop", node, null, new(Cluster, node, PlatformFamily.Debian, linked, null));
        var gap = ProtectionGaps.Of(Snapshot, null, machine, vm)!;
        Assert.Equal((vm.Id, "the agent of shop is too old for snapshots and backups"), (gap.Id, gap.Cause));

        var onOldHost = vm with { Node = Node("pve1", WithNas with { Protects = false }) };
        Assert.Contains("of pve1 is too old", ProtectionGaps.Of(Snapshot, null, machine, onOldHost)!.Cause, StringComparison.Ordinal);
        Assert.Null(ProtectionGaps.Of(Snapshot, null, onOldHost));

        var standalone = machine with { Node = node with { Means = WithNas }, Machine = machine.Machine! with { Vm = null } };
        Assert.StartsWith("it is not a container or VM", ProtectionGaps.Of(new(), Snapshot, standalone)!.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_enabled_storages_for_backups_count_and_an_older_agent_says_nothing_of_commands()
    {
        StorageSeen[] storages =
        [
            new("local", "dir", ["iso"], false, "available", null, null, null),
            new("off", "nfs", ["backup"], true, "disabled", null, null, null),
            new("pbs", "pbs", ["backup"], true, "unknown", null, null, null),
        ];
        var old = new Inventory(Some.Noon, "0.1.0", "pve1", null, null, null, null, []) { Protects = true, Storages = storages };
        Assert.Equal(["pbs"], ProtectionMeans.Of(old)!.BackupStorages);
        Assert.Null(ProtectionMeans.Of(old)!.RunsCommands);
        Assert.False(ProtectionMeans.Of(old with { Capabilities = Capability.All })!.RunsCommands);
    }

    [Fact]
    public void A_diagnosis_names_the_gap_or_else_why_the_last_update_was_refused()
    {
        var ifPossible = Snapshot with { Need = ProtectionNeed.IfPossible };
        Assert.Null(ProtectionGaps.CheckOf(new(), Container(OnDir, WithNas)));
        Assert.Equal(CheckResult.Ok, ProtectionGaps.CheckOf(Snapshot, Container(null, WithNas))!.Result);
        Assert.Equal(CheckResult.Problem, ProtectionGaps.CheckOf(Snapshot, Container(OnDir, WithNas))!.Result);
        Assert.Equal(CheckResult.Warning, ProtectionGaps.CheckOf(ifPossible, Container(OnDir, WithNas))!.Result);

        var full = Refused(Container(null, WithNas), "storage thin has 1 GiB free");
        Assert.Equal("Its last update was refused: storage thin has 1 GiB free.", ProtectionGaps.CheckOf(Snapshot, full)!.Message);

        var onDir = Refused(Container(OnDir, WithNas), OnDir);
        Assert.Equal(CheckResult.Ok, ProtectionGaps.CheckOf(new() { Method = ProtectionMethod.SnapshotOrBackup }, onDir)!.Result);
        Assert.Contains(OnDir, ProtectionGaps.CheckOf(new(), onDir)!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_advice_after_a_refusal_names_the_cause() =>
        Assert.EndsWith($": {OnDir}", FailureAdvice.For(new(JobCode.NoProtection, OnDir)).Cause, StringComparison.Ordinal);

    private static Target Refused(Target target, string reason)
    {
        var update = Some.Operation().Id;
        var ledger = new PatchState(update, Some.Noon, 4, null, null) { FailedInstall = new(update, new(JobCode.NoProtection, reason)) };
        return target with { Guest = target.Guest! with { Patches = ledger } };
    }

    private static Target Container(string? noSnapshot, ProtectionMeans host)
    {
        var seen = new GuestSeen(new(100), GuestType.Lxc, "pihole", GuestStatus.Running, "debian", null, null, false, null)
        {
            NoSnapshot = noSnapshot,
        };
        var guest = new GuestView($"{Cluster}-lxc-100", seen, seen.Status, PlatformFamily.Debian, GuestManagement.Agentless, null);
        return new(Cluster, "lab", Node("pve1", host), guest);
    }

    private static NodeView Node(string name, ProtectionMeans means) =>
        new(NodeName.Parse(name), null, null, NodeStatus.Online, Some.Noon, null, [], Some.Noon, null)
        {
            GuestCount = new(0, 0, 0, 0, 0, 0),
            GuestResources = new(0, 0, 0, 0, 0, 0, 0, 0, 0, 0),
            Means = means,
        };
}
