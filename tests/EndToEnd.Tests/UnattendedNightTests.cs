using CliWrap;
using CliWrap.Buffered;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary><c>./nanny bench unattended --nights</c> with two faults and one fault-free night.</summary>
[Long]
[Collection(nameof(UnattendedYearTests))] // Both boot many containers, so they take turns.
public sealed class UnattendedNightTests
{
    private static readonly string[] RequiredFigures =
    [
        "outages-repaired-or-reported", "good-updates-rolled-back", "fault-free-nights-left-down", "lasting-outages",
        "good-updates-not-installed", "nights-not-finished",
    ];

    [Fact]
    public async Task Outages_among_dependent_guests_are_repaired_or_reported_and_good_updates_stay()
    {
        Cluster.NeedContainers();
        Assert.SkipWhen(Environment.GetEnvironmentVariable("NANNY_TEST_PROGRAMS") is null, "It needs the programs that ./nanny publishes.");
        var judge = Path.Combine(BuiltProgram.Repository, "bench", "Unattended", BuiltProgram.Output, "NannyOrleans.Unattended");

        var nights = await Cli.Wrap(judge).WithArguments(["--nights", "3", "--seed", "1"]).WithValidation(CommandResultValidation.None)
            .ExecuteBufferedAsync(TestContext.Current.CancellationToken);

        var met = nights.StandardOutput.Split('\n').Select(line => line.Split(' '))
            .Where(words => words is ["figure", .., "met"]).Select(words => words[1]);
        Assert.True(nights.IsSuccess && !RequiredFigures.Except(met).Any(), nights.StandardOutput + nights.StandardError);
    }
}
