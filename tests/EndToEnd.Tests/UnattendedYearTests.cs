using CliWrap;
using CliWrap.Buffered;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary><c>./nanny bench unattended</c> with a year of a few weeks, which has each kind of event.</summary>
[Long]
[Collection(nameof(UnattendedYearTests))]
public sealed class UnattendedYearTests
{
    [Fact]
    public async Task A_homelab_that_is_left_alone_for_six_weeks_meets_all_goals_of_the_judge()
    {
        Cluster.NeedContainers();
        Assert.SkipWhen(Environment.GetEnvironmentVariable("NANNY_TEST_PROGRAMS") is null, "It needs the programs that ./nanny publishes.");
        var judge = Path.Combine(BuiltProgram.Repository, "bench", "Unattended", BuiltProgram.Output, "NannyOrleans.Unattended");

        var year = await Cli.Wrap(judge).WithArguments(["--weeks", "6"]).WithValidation(CommandResultValidation.None)
            .ExecuteBufferedAsync(TestContext.Current.CancellationToken);

        // The time is a figure of the benchmark alone.
        var figures = year.StandardOutput.Split('\n').Where(line => line.Split(' ') is ["figure", not "time", ..]).ToList();
        var hasMetAll = year.IsSuccess && figures.Count > 0 && figures.All(line => line.EndsWith(" met", StringComparison.Ordinal));
        Assert.True(hasMetAll, year.StandardOutput + year.StandardError);
    }
}
