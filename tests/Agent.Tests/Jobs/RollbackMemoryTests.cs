using System.Globalization;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Jobs;

/// <summary>An agent remembers what rollbacks have undone, for a server that has lost it.</summary>
public sealed class RollbackMemoryTests : IDisposable
{
    private const string Output = """{"mode":"apply","packages":[{"name":"web","to":"2.0"},{"name":"--bad","to":"1"}],"failed":["tls"]}""";

    private static readonly Evidence RolledBack = new() { Failed = [new("tcp port 80", "gone")], RolledBack = true };

    private readonly LabHost host = new();

    public void Dispose() => host.Dispose();

    [Fact]
    public async Task A_rollback_is_unsettled_until_its_end_is_answered_and_is_told_to_each_later_connection()
    {
        await using var server = await ControlPlane.Start();
        RunningAgent.Register(host, server);
        var job = Update(1);
        var entry = new JobJournal(host.Host, TimeProvider.System).Add(job);
        await File.WriteAllTextAsync(entry.Run.StandardOutput, Output);
        entry.Finish(JobOutcome.Failed, "rolled back", code: JobCode.RolledBack, evidence: RolledBack);
        server.OnReport = _ => throw new IOException("not stored");

        await using (RunningAgent.On(host))
        {
            var first = await Next();
            Assert.Empty(first.Rollbacks);
            Assert.Equal([new(job.Id, job.Vmid)], first.Unsettled);

            server.OnReport = _ => { };
            Assert.Empty((await Next()).Unsettled);
        }

        entry.Delete();
        await using var later = RunningAgent.On(host);
        var remembered = Assert.Single((await Next()).Rollbacks);
        Assert.Equal((job.Id, job.Vmid, GuestType.Lxc), (remembered.Job, remembered.Vmid!.Value, remembered.Undone!.Type!.Value));
        Assert.Equal(new Dictionary<string, string> { ["web"] = "2.0", ["tls"] = "" }, remembered.Undone.Versions);

        Task<RollbackReport> Next() => server.Rollbacks.Reader.ReadAsync().AsTask().Within("a list of rollbacks");
    }

    [Fact]
    public void Only_ends_that_leave_a_hold_or_a_new_guest_are_remembered()
    {
        var update = Update(1);
        var end = new JobReport(update.Id, JobOutcome.Failed, null) { StandardOutput = Output };
        var undoes = new UndonePackages(ExceptionId.Parse(update.Id.Value), GuestType.Qemu, null);
        var byHand = new RollBackGuest(update.Id, 60, new(100), "local:backup/x") { Undoes = undoes, Update = update.Id };
        var worse = end with { Code = JobCode.ProbeFailed, Evidence = RolledBack with { RolledBack = false } };

        Assert.Null(RollbackMemory.Of(update, end with { Code = JobCode.NoProtection, Evidence = new() }));
        Assert.Null(RollbackMemory.Of(byHand, end with { Evidence = new() { NoRollback = "locked" } }));
        Assert.True(RollbackMemory.Of(update, worse)!.StayedUnhealthy);
        Assert.Empty(RollbackMemory.Of(update, worse with { StandardOutput = "cut {" })!.Undone!.Versions!);
        Assert.Null(RollbackMemory.Of(update, worse with { StandardOutput = Installed(UndonePackages.MaxNamed + 1) })!.Undone!.Versions);
        Assert.Equal(
            new RollbackSeen(update.Id, new(100), undoes) { RestoredAs = new(107), Result = new(update.Id, end.CompletedAt, null) },
            RollbackMemory.Of(byHand, end with { Evidence = new() { RolledBack = true, RestoredAs = new(107) } }));
    }

    [Theory]
    [InlineData(2, RollbackReport.MaxRollbacks)]
    [InlineData(RollbackMemory.MaxBytes / 3, 3)]
    public void The_oldest_are_forgotten_and_a_damaged_file_hides_no_other(int damagedBytes, int filesKept)
    {
        var memory = new RollbackMemory(host.Host);
        var directory = Path.Combine(host.Host.State, "rollbacks");
        memory.Keep(new(Update(1).Id, new(100), null));
        for (var number = 2; number <= filesKept + 1; number++)
        {
            File.WriteAllText(Path.Combine(directory, $"{Update(number).Id}.json"), new string('x', damagedBytes));
        }

        memory.Keep(new(Update(1000).Id, new(100), null));

        Assert.Equal([Update(1000).Id], memory.All().Select(rollback => rollback.Job));
        Assert.Equal(filesKept, Directory.GetFiles(directory).Length);
    }

    private static PatchGuest Update(int number) =>
        RunningAgent.Job(new("apt-update.sh", new string('0', 64)), number) with { Protection = new(new(), "admin") };

    private static string Installed(int count)
    {
        var packages = Enumerable.Range(0, count)
            .Select(number => $$"""{"name":"p{{number.ToString(CultureInfo.InvariantCulture)}}","to":"2"}""");
        return $$"""{"packages":[{{string.Join(',', packages)}}]}""";
    }
}
