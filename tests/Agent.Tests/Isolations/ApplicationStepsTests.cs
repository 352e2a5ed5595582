using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Isolations;

public sealed class ApplicationStepsTests
{
    private const string Download = """
        {"family":"apt","fetched":true,"removed":[],"packages":[
         {"name":"shop","from":"1-1","to":"2-1","origin":"Shop:stable"},
         {"name":"libc6","from":"2.41-1","to":"2.41-2","origin":"Debian:13/stable"},
         {"name":"shop-data","from":"1-1","to":"1-2","origin":"Shop:stable"},
         {"name":"shop-plugin","to":"2-1","origin":"Shop:stable"},
         {"name":"wiki","from":"3","to":"4","origin":"Wiki:stable"}]}
        """;

    private static readonly PatchGuest Update = RunningAgent.Job(new("apt-update.sh", new string('a', 64)));
    private static readonly List<ProjectPlan> Steps = ApplicationSteps.DividePackages(Download, Update);

    [Fact]
    public void The_distribution_goes_first_and_each_vendor_follows() =>
        Assert.Equal(["libc6", "shop shop-data", "wiki"], Steps.Select(step => string.Join(' ', step.Names)));

    [Fact]
    public void An_update_that_was_not_downloaded_or_differs_from_its_approval_is_not_divided()
    {
        Assert.Empty(ApplicationSteps.DividePackages(Download.Replace("true", "false", StringComparison.Ordinal), Update));
        Assert.Empty(ApplicationSteps.DividePackages(Download, Update with { Plan = new string('b', 64) }));
    }

    [Fact]
    public void A_step_leaves_out_the_later_steps_and_what_was_rolled_back()
    {
        var rolledBack = End(Steps[1], new() { Failed = [new("tcp port 80", "gone")], RolledBack = true });

        Assert.Equal(["shop", "shop-data", "wiki"], ApplicationSteps.Narrow(Update, [], Steps[1..]).Exclusions);
        Assert.Equal(["shop", "shop-data"], ApplicationSteps.Narrow(Update, [End(Steps[0], new()), rolledBack], []).Exclusions);
    }

    private static ProjectEnd End(ProjectPlan step, Evidence evidence)
    {
        var end = new JobEnd(JobOutcome.Succeeded, null, null, null, default) { Evidence = evidence };
        return new(step, end, new JobReport(Update.Id, JobOutcome.Succeeded, null) { StandardOutput = "{}" }, PatchEffect.Changed);
    }
}
