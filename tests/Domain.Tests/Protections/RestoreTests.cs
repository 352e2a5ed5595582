using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Protections;

public sealed class RestoreTests
{
    private static readonly NodeKey Own = NodeKey.Parse("c0123456789abcdef/pve1");
    private static readonly NodeKey Other = Own with { Node = NodeName.Parse("pve2") };
    private static readonly RestoreState Restored = new RestoreState().Begin(new(Some.Noon.AddDays(-1), Some.Noon), Some.Noon);

    [Fact]
    public void A_silent_host_is_waited_for_until_a_person_resumes_and_the_own_node_always()
    {
        var later = Some.Noon + RestoreState.AgentsAwaited;

        Assert.Empty(new RestoreState().Awaited(Own, [Own, Other], Some.Noon));
        Assert.Equal([Other], Restored.Hear(Own).Awaited(Own, [Own, Other], later.AddDays(9)));
        Assert.Equal([Own, Other], Restored.Resumed().Awaited(Own, [Own, Other], later.AddSeconds(-1)));
        Assert.Equal([Own], Restored.Resumed().Awaited(Own, [Own, Other], later));
    }

    [Fact]
    public void A_rewind_holds_work_until_a_resume_and_marks_from_before_it_are_no_news()
    {
        var rewound = new RestoreState().Rewind(generationOfMark: 0, Some.Noon);
        var resumed = rewound.Paused().Resumed();

        Assert.Equal((true, true, false), (rewound.HoldsWork(), rewound.NeedsPause(), resumed.HoldsWork()));
        Assert.Same(resumed, resumed.Rewind(generationOfMark: 0, Some.Noon.AddDays(1)));
    }

    [Fact]
    public void A_restore_holds_work_until_the_resume_but_an_upgrade_starts_no_hold_for_an_earlier_one()
    {
        var ofEarlierRelease = new RestoreState { Backup = new(Some.Noon.AddDays(-1), Some.Noon), HasPaused = true };

        Assert.Equal((true, false, false), (Restored.HoldsWork(), Restored.Resumed().HoldsWork(), ofEarlierRelease.HoldsWork()));
        Assert.Same(Restored, Restored.Begin(ofEarlierRelease.Backup, Some.Noon.AddHours(1)));
    }

    [Fact]
    public void A_second_rewind_counts_even_if_the_clock_has_gone_back_too()
    {
        var first = new RestoreState().Rewind(0, Some.Noon).Resumed();

        var second = first.Rewind(first.Generation(), Some.Noon.AddDays(-7));

        Assert.True(second.HoldsWork() && second.Generation() > first.Generation());
    }

    [Theory] // hours from the restore; the backup is a day older
    [InlineData(-5, null, 0, true)]
    [InlineData(-5, -48, 3, true)] // reinstalled after the backup
    [InlineData(-48, null, 0, false)] // the backup would know it
    [InlineData(-5, null, 4, false)] // revoked
    [InlineData(-5, 1, 1, false)] // replaced after the restore
    [InlineData(-5, -4, 1, false)] // its successor was readmitted
    [InlineData(-4, -5, 1, true)] // its predecessor was
    [InlineData(1, -48, 1, false)]
    public void Only_an_agent_whose_approval_the_restore_has_lost_is_readmitted(int approved, int? known, int epoch, bool isReadmitted)
    {
        var node = new NodeState { Agent = known is { } hours ? Approved(hours) : null, Epoch = epoch };

        Assert.Equal(isReadmitted, Restored.Backup!.HasLostApprovalOf(Approved(approved), node with { RevokedAt = Some.Noon }, Some.Noon));
        Assert.False(Restored.Backup.HasLostApprovalOf(Approved(approved), node, Some.Noon.AddDays(7)));
        Assert.True(Restored.Backup.HasLostApprovalOf(Approved(-5), new() { Epoch = 2, RevokedAt = Some.Noon.AddDays(-2) }, Some.Noon));

        // A ULID begins with its milliseconds in base 32.
        static AgentId Approved(int hours)
        {
            var time = Some.Noon.AddHours(hours).ToUnixTimeMilliseconds();
            var digits = Enumerable.Range(0, 10).Select(at => "0123456789ABCDEFGHJKMNPQRSTVWXYZ"[(int)(time >> (45 - (5 * at))) & 31]);
            return AgentId.Parse(string.Concat(digits).PadRight(26, '0'));
        }
    }

    [Fact]
    public void A_backup_of_a_restored_server_pauses_again_and_the_same_mark_does_not()
    {
        var over = Restored.Paused().Hear(Own).Resumed();
        var again = over.Begin(Restored.Backup! with { RestoredAt = Some.Noon.AddHours(1) }, Some.Noon.AddHours(1));

        Assert.Same(over, over.Begin(Restored.Backup!, Some.Noon.AddHours(1)));
        Assert.True(again.NeedsPause());
        Assert.NotNull(again.Notice());
        Assert.Equal([Own], again.Awaited(Own, [], Some.Noon.AddDays(1)));
    }

    [Fact]
    public void An_update_that_can_not_name_all_that_was_rolled_back_installs_nothing()
    {
        var update = Some.Entry(1, PatchMode.Apply);
        var hold = new ExceptionRecord
        {
            Id = ExceptionId.Parse(update.Job.Id.Value),
            Target = ExceptionTarget.Of(update.Operation),
            AgentId = update.Operation.Target,
            PackageNames = [.. Enumerable.Range(0, PackagePattern.MaxCount + 1).Select(number => $"p{number}")],
            IsOfRollback = true,
            CreatedBy = "admin",
            CreatedAt = Some.Noon,
        };

        var held = RememberedRollbacks.WithHoldsOfNow(update, [hold]);

        Assert.Equal(["*"], ((PatchJob)held.Job).Exclusions);
        Assert.Same(held, RememberedRollbacks.WithHoldsOfNow(held, [hold]));
    }
}
