using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

public sealed class JoinedProjectsTests
{
    [Fact]
    public void A_project_that_fails_just_the_same_after_its_rollback_marks_its_guest_and_blames_no_update()
    {
        ProbeResult[] down = [new("tcp port 5432", "gone")];
        var updated = CreateEnd("books", JobOutcome.Succeeded, new() { Failed = [] });
        var cleared = CreateEnd("db", JobOutcome.Failed, new() { Failed = down, RolledBack = true, StillFailing = down });

        var evidence = new JoinedProjects([updated, cleared], []).EvidenceSince([]);

        Assert.True(cleared.Evidence.IsCleared());
        Assert.Equal((true, false), (evidence.LeavesUnhealthy(), evidence.BlamesUpdate()));
    }

    private static ProjectEnd CreateEnd(string project, JobOutcome outcome, Evidence evidence)
    {
        var end = new JobEnd(outcome, null, null, null, default) { Evidence = evidence };
        var installation = new JobReport(JobId.Parse("01JBBBBBBBBBBBBBBBBBBBBBBB"), JobOutcome.Succeeded, null) { StandardOutput = "{}" };
        return new(new(project, [], Share: null), end, installation, PatchEffect.Changed);
    }
}
