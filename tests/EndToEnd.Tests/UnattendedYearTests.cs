using CliWrap;
using CliWrap.Buffered;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary><c>./nanny bench unattended</c> with a year of a few weeks, which has each kind of event.</summary>
[BeforeRelease]
[Collection(nameof(UnattendedYearTests))]
public sealed class UnattendedYearTests
{
    [Fact]
    public async Task A_homelab_that_is_left_alone_for_six_weeks_meets_the_regression_goals()
    {
        Cluster.NeedContainers();
        Assert.SkipWhen(Environment.GetEnvironmentVariable("NANNY_TEST_PROGRAMS") is null, "It needs the programs that ./nanny publishes.");
        var judge = Path.Combine(BuiltProgram.Repository, "bench", "Unattended", BuiltProgram.Output, "NannyOrleans.Unattended");

        var year = await Cli.Wrap(judge).WithArguments(["--weeks", "6"]).WithValidation(CommandResultValidation.None)
            .ExecuteBufferedAsync(TestContext.Current.CancellationToken);

        Assert.True(year.IsSuccess, year.StandardOutput + year.StandardError);

        // The time depends on the machine, and the default settings send requests for approval, which are not incidents.
        JudgedFigures.RequireAll(year.StandardOutput, "time", "notifications-beyond-incidents");
    }
}
