using System.Globalization;
using NannyOrleans.Agent.Commands;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Commands;

public sealed class PrepareRemovalTests : IDisposable
{
    private static readonly PatchGuest Update =
        RunningAgent.Job(new("apt-update.sh", new string('a', 64))) with { Protection = new(new(), "admin") };

    private static readonly JobId Other = JobId.Parse(RunningAgent.AgentUlid);
    private static readonly string Name = RestorePoint.NameFor(Update.Id);
    private static readonly string Description = GuestSnapshots.Description(DateTimeOffset.UtcNow.AddDays(3), "admin");
    private static readonly string Snapshot = $"\n[{Name}]\n#{Description}\nsnaptime: 1000\n";

    private readonly LabHost host = new();
    private readonly StringWriter output = new(CultureInfo.InvariantCulture);
    private readonly JobJournal journal;

    public PrepareRemovalTests()
    {
        journal = new(host.Host, TimeProvider.System);
        host.Command("pvesh", "echo '[]'");
        host.Command("pct", """
            echo "$*" >>$root/pct.calls
            [ "$1" = delsnapshot ] && sed -i "/^\[$3\]/,\$d" $root/etc/pve/nodes/pve1/lxc/$2.conf
            """);
    }

    public void Dispose()
    {
        host.Dispose();
        output.Dispose();
    }

    [Fact]
    public async Task Our_snapshot_of_a_guest_that_is_well_is_removed_and_no_other()
    {
        host.Container(100, $"hostname: web\n\n[mine]\nsnaptime: 900\n{Snapshot}");
        journal.Add(Update).Finish(JobOutcome.Succeeded, null);
        Assert.Equal(0, await Run("--check"));
        Assert.Equal(0, host.Calls("pct"));

        Assert.Equal(0, await Run());
        Assert.Equal($"delsnapshot 100 {Name}\n", host.Read("pct.calls"));
        Assert.Equal($"Guest 100: snapshot {Name} is removed.\n", output.ToString());
    }

    [Theory]
    [InlineData("tag", "rollback did not finish")]
    [InlineData("kept", "marked to be kept")]
    [InlineData("failed", "not known whether its last update succeeded")]
    [InlineData("inside", "not known whether its last update succeeded")]
    [InlineData("lock", "locked (backup)")]
    [InlineData("young", "within the last hour")]
    public async Task Snapshots_that_may_be_needed_are_named_with_their_command_and_stay(string why, string reason)
    {
        var kept = $"\n[{RestorePoint.NameFor(Other)}]\n#NannyOrleans keeps this snapshot\nsnaptime: 900\n";
        host.Container(100, why switch
        {
            "tag" => $"tags: db;nanny-rolling-back\n{Snapshot}",
            "kept" => $"hostname: web\n{kept}{Snapshot}",
            "lock" => $"lock: backup\n{Snapshot}",
            "young" => $"hostname: web\n\n[{Name}]\n#{Description}\nsnaptime: {DateTimeOffset.UtcNow.ToUnixTimeSeconds()}\n",
            _ => $"hostname: web\n{Snapshot}",
        });
        if (why is "failed")
        {
            journal.Add(Update).Fail(new(JobCode.ProbeFailed, "unit shop.service: gone"));
        }

        if (why is "inside")
        {
            journal.Add(new ProtectGuest(Other, 60, Update.Vmid, Update.Id)).Finish(JobOutcome.Succeeded, null);
        }

        Assert.Equal(0, await Run());
        Assert.Equal(0, host.Calls("pct"));
        Assert.Contains(reason, output.ToString(), StringComparison.Ordinal);
        Assert.Contains($"\n  pct delsnapshot 100 {Name}\n", output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_snapshot_that_stays_says_that_nothing_removes_it_and_is_still_ours_for_the_next_agent()
    {
        host.Container(100, $"hostname: web\n{Snapshot}");
        journal.Add(Update).Fail(new(JobCode.ProbeFailed, "unit shop.service: gone"));
        host.Command("pvesh", """if [ "$1" = set ]; then printf '%s\n%s' "$2" "$4" >$root/described; else echo '[]'; fi""");
        Assert.Equal(0, await Run());

        var described = host.Read("described").Split('\n');
        Assert.Equal($"/nodes/pve1/lxc/100/snapshot/{Name}/config", described[0]);
        Assert.EndsWith("only you can remove this snapshot.", described[1], StringComparison.Ordinal);
        Assert.Equal(Ours(Description), Ours(described[1]));

        host.Command("pvesh", "echo 'CT is locked (backup)' >&2; exit 255");
        Assert.Equal(0, await Run());
        Assert.Matches("may still promise a removal.*CT is locked", output.ToString());

        static RestorePoint Ours(string description) =>
            Assert.Single(new GuestSnapshots(GuestType.Lxc, $"hostname: web\n\n[{Name}]\n#{description}\nsnaptime: 1000\n").Ours());
    }

    [Fact]
    public async Task A_snapshot_whose_removal_fails_or_would_pause_a_VM_is_named()
    {
        host.Container(100, $"hostname: web\n{Snapshot}");
        host.Vm(200, $"scsi0: nas:200/vm-200-disk-0.qcow2,size=8G\n{Snapshot}");
        host.Command("pct", "echo 'dataset is busy' >&2; exit 255");
        Assert.Equal(0, await Run());
        Assert.Matches($"(?s)dataset is busy.*  pct delsnapshot 100 {Name}\n.*qcow2.*  qm delsnapshot 200 {Name}\n", output.ToString());
    }

    [Theory]
    [InlineData(true, "A rollback of guest 100")]
    [InlineData(false, "A protected update of guest 100")]
    public async Task A_job_that_has_begun_refuses_the_removal_until_its_end(bool isRollback, string named)
    {
        host.Container(100, $"hostname: web\n{Snapshot}");
        var entry = journal.Add(isRollback ? new RollBackGuest(Other, 60, Update.Vmid, Name) : Update);
        Assert.Equal(0, await Run("--check")); // it only waits

        Directory.CreateDirectory(entry.Steps);
        Assert.Equal((1, 1), (await Run("--check"), await Run()));
        Assert.Contains(named, output.ToString(), StringComparison.Ordinal);

        Assert.Equal(0, await Run("--force"));
        Assert.Contains($"pct delsnapshot 100 {Name}", output.ToString(), StringComparison.Ordinal);
        Assert.Equal(0, host.Calls("pct"));

        entry.Finish(JobOutcome.Succeeded, null);
        Assert.Equal(0, await Run("--check"));
    }

    [Fact]
    public async Task Our_backups_are_named_and_so_is_a_storage_that_does_not_answer()
    {
        host.Container(100);
        host.Write("etc/pve/nodes/pve2/lxc/101.conf", "hostname: there\n");
        host.ListGuests();
        host.Write("etc/pve/storage.cfg", "dir: local\n\tpath /var/lib/vz\n\tcontent backup\n\nnfs: nas\n\tcontent backup\n");
        string[] rows =
        [
            """{"volid":"local:backup/ours","vmid":100,"notes":"NannyOrleans: before update 1"}""",
            """{"volid":"local:backup/nightly","vmid":100,"notes":"web"}""",
            """{"volid":"local:backup/of-pve2","vmid":101,"notes":"NannyOrleans: before update 2"}""",
            """{"volid":"local:backup/of-deleted","vmid":102,"notes":"NannyOrleans keeps this backup","protected":1}""",
        ];
        host.Command("pvesh", $"[ $2 = /nodes/pve1/storage/local/content ] && echo '[{string.Join(',', rows)}]'");
        Assert.Equal(0, await Run());
        const string Unprotect = "pvesh set /nodes/pve1/storage/local/content/local:backup/of-deleted --protected 0";
        Assert.Contains(
            $"them:\n  pvesm free local:backup/ours\n  {Unprotect} && pvesm free local:backup/of-deleted\nStorage nas does not answer",
            output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_host_whose_guests_cannot_be_read_says_what_to_look_for()
    {
        File.Delete(host.Host.At("/etc/pve/.members"));
        Assert.Equal(0, await Run());
        Assert.Contains("Look for snapshots named nanny-", output.ToString(), StringComparison.Ordinal);
    }

    private Task<int> Run(params string[] options) =>
        AgentCommands.Run(["--root", host.Directory, "prepare-removal", .. options], host.SearchPath, output, output, default)
            .Within("the command");
}
