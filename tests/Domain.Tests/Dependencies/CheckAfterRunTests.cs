using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Dependencies;

/// <summary>What the ledger makes of the health check after a run.</summary>
public sealed class CheckAfterRunTests
{
    private static readonly OperationRecord Failed = Entry(2).Operation with
    {
        Work = WorkKind.Probe,
        Follows = Id(9),
        IsScheduledCheck = true,
        Status = OperationStatus.Failed,
        Failure = new(JobCode.UnhealthyAfterRun, "The site answers 500."),
        Evidence = new() { Before = [new("site")], StillFailing = [new("site", "500")] },
        CompletedAt = Noon,
    };

    [Fact]
    public void A_guest_without_a_known_provider_is_marked_with_what_else_the_run_changed()
    {
        var mark = WatchLedger.Take(null, Failed with { ChangedByRun = ["db", "dns"] })!;

        Assert.Equal(new(JobCode.UnhealthyAfterRun, "The site answers 500. The run changed db, dns."), mark.Failure!.Failure);
        Assert.DoesNotContain("roll", mark.LeftAlone("app")!.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("site", 1, JobCode.ProbeFailed)]
    [InlineData("unit cron.service", 2, JobCode.UnhealthyAfterRun)]
    public void The_guests_own_update_is_only_blamed_for_what_it_has_restarted(string restarted, int blamed, string code)
    {
        var mark = WatchLedger.Take(new UpdateWatch(Id(1), Noon, Noon.AddMinutes(2), [restarted]), Failed)!;

        Assert.Equal((Id(blamed), code), (mark.Update, mark.Code));
        Assert.Contains(Id(1), mark.Updates);
    }

    [Fact]
    public void A_check_that_passes_does_not_replace_the_second_check_of_an_update()
    {
        var watch = new UpdateWatch(Id(1), Noon, Noon.AddMinutes(2), ["site"]);
        var passed = Failed with { Status = OperationStatus.Succeeded, Failure = null };
        passed = passed with { Evidence = new() { Before = [], StillFailing = [] } };

        Assert.Same(watch, WatchLedger.Take(watch, passed));
    }
}
