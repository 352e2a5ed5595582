using CliWrap;
using CliWrap.Buffered;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary><c>./nanny bench unattended --nights</c> with NannyOrleans and its rivals.</summary>
[Long]
[Collection(nameof(UnattendedYearTests))] // Both boot many containers, so they take turns.
public sealed class UnattendedNightTests
{
    private static readonly string[] RequiredFigures =
    [
        "outages-repaired-or-reported", "good-updates-rolled-back", "fault-free-nights-left-down", "lasting-outages",
        "good-updates-not-installed", "nights-not-finished", "acknowledged-writes-lost", "bad-updates-repaired",
        "bad-versions-installed-twice", "guests-left-off", "host-damage-not-reported", "good-host-updates-not-finished",
        "owners-jobs-spoiled", "owners-jobs-run",
    ];

    [Fact]
    public async Task Outages_among_dependent_guests_are_repaired_or_reported_and_good_updates_stay()
    {
        var output = await Play("--nights", "3", "--seed", "1");

        JudgedFigures.RequireAll(output);
        JudgedFigures.RequireReported(output, RequiredFigures);
    }

    [BeforeRelease]
    [Theory]
    [InlineData("unattended-upgrades")]
    [InlineData("loop")]
    public async Task A_rival_installs_all_good_updates_and_reboots_the_guests_and_the_node(string rival)
    {
        string[] totals = ["guests updates-left", "guests outdated-machines", "hosts updates-left", "hosts outdated-machines"];

        var output = await Play("--nights", "1", "--seed", "3012", "--with", rival, "--jobs", "no");

        Assert.True(totals.All(total => output.Contains($"total {total} 0\n", StringComparison.Ordinal)), output);
    }

    private static async Task<string> Play(params string[] arguments)
    {
        Cluster.NeedContainers();
        Assert.SkipWhen(Environment.GetEnvironmentVariable("NANNY_TEST_PROGRAMS") is null, "It needs the programs that ./nanny publishes.");
        var judge = Path.Combine(BuiltProgram.Repository, "bench", "Unattended", BuiltProgram.Output, "NannyOrleans.Unattended");

        var nights = await Cli.Wrap(judge).WithArguments(arguments).WithValidation(CommandResultValidation.None)
            .ExecuteBufferedAsync(TestContext.Current.CancellationToken);

        var output = nights.StandardOutput + nights.StandardError;
        Assert.True(nights.IsSuccess, output);
        return output;
    }
}
