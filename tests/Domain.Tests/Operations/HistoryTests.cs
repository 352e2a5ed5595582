using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Operations;

public sealed class HistoryTests
{
    [Theory]
    [InlineData(WorkKind.Install, null, false)] // nothing to install
    [InlineData(WorkKind.Install, "no-space", true)]
    [InlineData(WorkKind.Install, "container-not-running", false)]
    [InlineData(WorkKind.Check, "no-space", false)]
    [InlineData(WorkKind.Reboot, null, true)]
    [InlineData(WorkKind.Reboot, JobCode.RebootPostponed, false)]
    [InlineData(WorkKind.Rollback, null, true)]
    [InlineData(WorkKind.CampaignStep, null, true)] // the guest was shut down for its node's reboot
    [InlineData(WorkKind.Probe, null, false)]
    public void History_has_changes_and_failed_attempts_but_no_empty_runs(WorkKind work, string? code, bool isListed)
    {
        var status = code is null ? OperationStatus.Succeeded : OperationStatus.Failed;
        var task = Operation() with { Work = work, Status = status, CompletedAt = Noon, Failure = code is null ? null : new(code, "Why.") };

        Assert.Equal(isListed, HistoryTasks.IsListed(task));
    }

    [Fact]
    public void A_cancelled_rollback_has_undone_nothing() => Assert.False(HistoryTasks.IsListed(Operation() with
    {
        Work = WorkKind.Rollback,
        Status = OperationStatus.Cancelled,
        CompletedAt = Noon,
        Undoes = [new(Id(2), SourceName.Packages, [new("shop", "2")])],
    }));

    [Fact]
    public void A_guest_has_the_past_of_those_it_was_restored_from_even_if_a_number_came_back()
    {
        OperationRecord[] restores = [Restore(from: 100, to: 101, day: 1), Restore(from: 101, to: 100, day: 2), Restore(200, 201, day: 3)];

        var parts = HistoryPart.FollowRestores(restores[0].Target, restores);

        Assert.Equal(
            [("100", 2, null), ("101", 1, 2), ("100", null, 1)],
            parts.Select(part => (part.Target[^3..], (part.From - Noon)?.Days, (part.Until - Noon)?.Days)));

        static OperationRecord Restore(int from, int to, int day) => Entry(day, vmid: from).Operation with
        {
            Work = WorkKind.Rollback,
            Status = OperationStatus.Succeeded,
            CompletedAt = Noon.AddDays(day),
            Evidence = new() { RestoredAs = Vmid.Parse($"{to}") },
        };
    }
}
