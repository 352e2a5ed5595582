using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Metrics;
using NannyOrleans.Agent.Moves;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Rehearsals;
using NannyOrleans.Agent.Tests.Protections;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Rehearsals;

public sealed class CopyMarkTests : IDisposable
{
    private static readonly PatchGuest Job = RunningAgent.Job(new("apt-update.sh", new string('a', 64)));
    private static readonly CopyMark Mark = new(new(100), new(101), Job.Id);
    private static readonly string Snapshot = $"\n[{Mark.Snapshot}]\n#{Mark.Description}\nrootfs: zfs:subvol-100-disk-0\nsnaptime: 1\n";

    private readonly StorageHost host = new();

    public CopyMarkTests()
    {
        host.Files.Runs();
        Directory.CreateDirectory(host.Files.Host.At("/var/lib/lxc"));
        host.Files.Command("pct", """
            echo "$*" >>$root/calls
            conf=$root/etc/pve/nodes/pve1/lxc/$2.conf
            case $1 in
              unlock) sed -i /^lock:/d $conf ;;
              stop) sed -i "\|/$2/command|d" $root/proc/net/unix; echo "CT $2 not running" >&2; exit 255 ;;
              set) [ -e $root/refuses ] || sed -i '/^protection:/s/1/0/; /^hookscript:/d' $conf; grep -q ^rootfs: $conf ;;
              destroy) rm $conf ;;
              delsnapshot) sed -i "/^\[$3\]/,\$d" $conf ;;
            esac
            """);
    }

    public void Dispose() => host.Dispose();

    [Theory]
    [InlineData(101, "#MARK\nhostname: a\n", true)]
    [InlineData(102, "#MARK\nhostname: a\n", false)] // a person's clone of the copy
    [InlineData(101, "#MARK Keep it.\n", false)]
    [InlineData(101, "#MARK\n#mine\n", false)]
    [InlineData(101, "#See MARK\n", false)]
    [InlineData(101, "#MARK\ntemplate: 1\n", false)]
    [InlineData(101, "hostname: a\n\n[old]\n#MARK\n", false)]
    public void Only_the_exact_mark_under_its_own_number_makes_a_copy(int vmid, string conf, bool isCopy) =>
        Assert.Equal(isCopy ? Mark : null, CopyMark.OfCopy(new(vmid), conf.Replace("MARK", Mark.Description, StringComparison.Ordinal)));

    [Fact]
    public async Task Reports_leave_out_the_copies_that_this_agent_has_made_and_no_container_for_its_notes_alone()
    {
        var whole = Mark with { Copy = new(103) };
        host.Container($"lock: disk\n{Snapshot}");
        host.Files.Container(101, "lock: create\n");
        host.Files.Container(102, "lock: create\n"); // a person's restore
        host.Files.Container(103, $"#{whole.Description}\n");
        host.Files.Container(104, $"#{(Mark with { Copy = new(104) }).Description}\nhostname: theirs\n");
        File.WriteAllText(new GuestCopy(host.Node, Mark).Proof, string.Empty);
        File.WriteAllText(new GuestCopy(host.Node, whole).Proof, string.Empty);

        var inventory = await host.Inventory();
        var moved = MoveFiles.Read(host.Files.Host, host.Node.Name, DateTimeOffset.UnixEpoch).Guests!;
        var measured = new PveFigures(host.Files.Host, host.Node.Name).Read(new HashSet<Vmid>()).Guests!;

        Assert.Equal([100, 102, 104], inventory.Guests!.Select(guest => guest.Vmid.Value));
        Assert.Equal([100, 102, 104], inventory.Cluster!.GuestsByNode!.Values.SelectMany(all => all).Select(vmid => vmid.Value).Order());
        Assert.Equal([100, 102, 104], moved.Select(guest => guest.Vmid.Value));
        Assert.Equal([100, 104], measured.Select(guest => guest.Vmid.Value).Order());
    }

    [Fact]
    public async Task The_tag_of_a_restored_guest_on_trial_is_reported_only_while_this_agent_restores_it()
    {
        host.Container("tags: nanny-restoring-101;web\n");
        Assert.Equal(["web"], (await host.Seen()).Tags!);

        File.WriteAllText(new OwnGuests(host.Files.Host, host.Node.Name).ProofOfTrial(new(100)), string.Empty);
        Assert.Equal(["nanny-restoring-101", "web"], (await host.Seen()).Tags!);
    }

    [Fact]
    public async Task The_sweep_removes_a_half_made_copy_with_its_unlisted_volume_and_frees_the_original()
    {
        host.Container($"lock: disk\n{Snapshot}");
        host.Files.Container(101, $"#{Mark.Description}\nlock: create\nprotection: 1\nrootfs: zfs:subvol-101-disk-0\n");
        var rows = ((string[])["100-disk-0", "101-disk-0", "101-disk-1"])
            .Select(name => $$"""{"volid":"zfs:subvol-{{name}}","vmid":{{name[..3]}},"content":"rootdir"}""");
        host.Files.Write("content-zfs", $$"""[{{string.Join(',', rows)}},{"volid":"zfs:backup/101","vmid":101,"content":"backup"}]""");

        Assert.True(await Sweep());
        Assert.Equal(
            [
                "pvesm free zfs:subvol-101-disk-1", "unlock 101", "set 101 --protection 0", "destroy 101", "unlock 100",
                $"delsnapshot 100 {Mark.Snapshot}",
            ],
            host.Calls);
    }

    [Theory]
    [InlineData("protection: 1", true)]
    [InlineData("hookscript: local:snippets/x", true)]
    [InlineData("hookscript: local:snippets/x", false)]
    public async Task A_copy_without_rootfs_is_destroyed_if_the_failed_command_has_written_its_change(string line, bool isWritten)
    {
        host.Container($"lock: disk\n{Snapshot}");
        host.Files.Container(101, $"#{Mark.Description}\nlock: create\n{line}\n");
        if (!isWritten)
        {
            host.Files.Write("refuses", string.Empty);
        }

        Assert.Equal(isWritten, await Sweep());
        Assert.Equal(isWritten, host.Calls.Contains("destroy 101"));
    }

    [Fact]
    public async Task A_copy_that_an_earlier_command_stops_first_is_destroyed()
    {
        host.Container($"hostname: original\n{Snapshot}");
        host.Files.Container(101, $"#{Mark.Description}\n");
        host.Files.Runs(101);
        host.Files.Command("lxc-info", "exit 1");

        Assert.True(await Sweep());
        Assert.Equal(["stop 101", "destroy 101"], host.Calls[..2]);
    }

    [Fact]
    public async Task A_storage_that_fails_once_frees_the_original_and_keeps_no_half_copied_volume()
    {
        host.Container($"lock: disk\n{Snapshot}");
        host.Files.Container(101, $"#{Mark.Description}\nlock: create\n");
        host.Files.Write("content-zfs", "storage 'zfs' is not online");

        Assert.False(await Sweep());
        Assert.Equal(["unlock 100"], host.Calls);

        host.Files.Write("content-zfs", """[{"volid":"zfs:subvol-101-disk-0","vmid":101,"content":"rootdir"}]""");

        Assert.True(await Sweep());
        Assert.Equal(
            ["pvesm free zfs:subvol-101-disk-0", "unlock 101", "destroy 101", $"delsnapshot 100 {Mark.Snapshot}"], host.Calls[1..]);
    }

    [Theory]
    [InlineData("hostname: theirs\n")]
    [InlineData("lock: create\n")] // a person's restore
    [InlineData("lock: destroyed\n")]
    public async Task The_sweep_leaves_a_guest_that_has_taken_the_number(string conf)
    {
        host.Container($"hostname: original\n{Snapshot}");
        host.Files.Container(101, conf);

        Assert.True(await Sweep());
        Assert.Equal([$"delsnapshot 100 {Mark.Snapshot}"], host.Calls);
    }

    [Fact]
    public async Task The_sweep_leaves_the_copy_of_a_job_that_has_not_ended()
    {
        host.Container($"lock: disk\n{Snapshot}");
        host.Files.Container(101, $"#{Mark.Description}\n");
        new JobJournal(host.Files.Host, host.Clock).Add(Job);

        Assert.True(await Sweep());
        Assert.Empty(host.Calls);
    }

    [Fact]
    public async Task The_sweep_leaves_a_container_that_somebody_has_given_the_description()
    {
        host.Container($"hostname: original\n{Snapshot}");
        host.Files.Container(101, $"#{Mark.Description}\nprotection: 1\n");

        Assert.False(await Sweep(hasCloned: false));
        Assert.DoesNotContain(host.Calls, call => call.Contains(" 101", StringComparison.Ordinal));
    }

    private Task<bool> Sweep(bool hasCloned = true)
    {
        if (hasCloned)
        {
            Directory.CreateDirectory(host.Node.Host.State);
            File.WriteAllText(new GuestCopy(host.Node, Mark).Proof, string.Empty);
        }

        var journal = new JobJournal(host.Files.Host, host.Clock);
        var jobs = new JobRuntime(journal, null!, host.Clock, NullLogger.Instance);
        return new CopySweep(host.Node, journal, jobs, NullLogger.Instance).Sweep();
    }
}
