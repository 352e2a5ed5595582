using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Domain.Tests.HostUpgrades;

/// <summary>The output of <c>pve8to9</c>. The texts are our own, in its shape.</summary>
public sealed class UpgradeCheckTextTests
{
    private const string Coloured =
        "= PACKAGES =\n\nLooking for updates..\n\e[33mWARN: updates are pending:\n  libc6, tzdata\n\e[0m"
        + "\nLooking at the version..\n\e[32mPASS: the version is new enough\n\e[0m"
        + "\n= STORAGES =\n\nINFO: Looking at keyrings..\n\e[0m\e[1mNOTICE: Run this:\n\n\t/usr/bin/migrate\n\n\e[0m"
        + "\e[1;31mFAIL: these need a keyring:\n\tpool-a\n\e[0mSKIP: no Ceph\n\e[0m"
        + "\n= SUMMARY =\n\nTOTAL:    5\n\e[32mPASSED:   1\n\e[0mSKIPPED:  1\n\e[33mWARNINGS: 1\n\e[0m\e[1;31mFAILURES: 1\n\e[0m"
        + "\e[1;31m\nATTENTION: Read the lines above!\n\e[0m";

    private const string Clean = "= A =\n\nPASS: fine\n\n= SUMMARY =\n\nWARNINGS: 0\nFAILURES: 0\n";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Findings_keep_their_heading_and_their_further_lines_and_the_worst_comes_first(bool hasColours)
    {
        var result = UpgradeCheckText.Read(hasColours ? Coloured : UpgradeCheckText.WithoutColours(Coloured));

        Assert.Equal((1, 1, null), (result.Failures, result.Warnings, result.Problem));
        Assert.Equal(
            [
                new(FindingLevel.Fail, "STORAGES", "these need a keyring:\npool-a"),
                new(FindingLevel.Warn, "PACKAGES", "updates are pending:\nlibc6, tzdata"),
                new(FindingLevel.Notice, "STORAGES", "Run this:\n/usr/bin/migrate"),
                new(FindingLevel.Pass, "PACKAGES", "the version is new enough"),
                new(FindingLevel.Skip, "STORAGES", "no Ceph"),
                new UpgradeFinding(FindingLevel.Info, "STORAGES", "Looking at keyrings.."),
            ],
            result.Findings);
    }

    [Fact]
    public void An_output_that_is_cut_before_its_count_of_failures_has_no_counts()
    {
        var whole = Coloured.IndexOf("FAILURES: 1", StringComparison.Ordinal) + "FAILURES: 1".Length;
        for (var length = 0; length < whole; length++)
        {
            var result = UpgradeCheckText.Read(Coloured[..length]);
            Assert.True(result is { Failures: null, Warnings: null, Problem: not null }, $"after {length} characters");
        }
    }

    [Theory]
    [InlineData("PASS: fine", "FAIL: broken")] // the summary hides a failure
    [InlineData("PASS: fine", "WARN: odd")]
    [InlineData("FAILURES: 0", "FAILURES: 1")] // its line was lost
    [InlineData("FAILURES: 0", "FAILURES: -0")]
    [InlineData("FAILURES: 0", "FAILURES: 99999999999")]
    [InlineData("FAILURES: 0", "FAILURES: 2\nFAILURES: 0")]
    [InlineData("= SUMMARY =", "= OTHER =")]
    [InlineData("PASS: fine", "")] // nothing was checked
    public void Counts_that_cannot_be_trusted_are_not_given(string part, string instead)
    {
        Assert.Equal(0, UpgradeCheckText.Read(Clean).Failures);

        var result = UpgradeCheckText.Read(Clean.Replace(part, instead, StringComparison.Ordinal));

        Assert.True(result is { Failures: null, Warnings: null, Problem: not null });
    }

    [Fact]
    public void A_large_output_is_bounded_and_keeps_its_failure()
    {
        var passes = string.Concat(Enumerable.Repeat("PASS: fine\n", 5000));
        var output = $"{passes}FAIL: \e[2J\u202e{new string('x', 9000)}\n= SUMMARY =\nWARNINGS: 0\nFAILURES: 1\n";

        var result = UpgradeCheckText.Read(output);

        Assert.Equal((1, UpgradeCheckText.MaxFindings), (result.Failures, result.Findings.Count));
        Assert.Equal((FindingLevel.Fail, UpgradeCheckText.MaxText), (result.Findings[0].Level, result.Findings[0].Text.Length));
        Assert.StartsWith("?[2J?x", result.Findings[0].Text, StringComparison.Ordinal);
        Assert.Null(UpgradeCheckText.Read(Clean + new string('\n', UpgradeCheckText.MaxOutput)).Failures);
    }
}
