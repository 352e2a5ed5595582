using System.Text.RegularExpressions;
using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Domain.Tests.Operations;

/// <summary>Whoever meets a failure is told why and what helps.</summary>
public sealed partial class FailureAdviceTests
{
    // The manual has the same codes: one that is in one place alone was forgotten in the other.
    [Fact]
    public void Each_code_of_the_manual_has_its_advice_and_the_other_way_round()
    {
        var manual = File.ReadAllText(Path.Combine(Repository, "docs/troubleshooting.md"));
        var codes = manual[..manual.IndexOf("## Other answers", StringComparison.Ordinal)].Split('\n')
            .Where(line => line.StartsWith("| `", StringComparison.Ordinal))
            .SelectMany(line => Code().Matches(line.Split('|')[1]).Select(match => match.Groups[1].Value))
            .Where(code => !code.Contains(' ', StringComparison.Ordinal) && !code.StartsWith('/')).ToArray();
        Assert.NotEmpty(codes);
        Assert.Equal(codes.Where(code => !code.EndsWith("-failed", StringComparison.Ordinal) || FailureAdvice.All.ContainsKey(code))
            .Order(StringComparer.Ordinal), FailureAdvice.All.Keys.Where(code => code is not "interrupted").Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_cause_ends_a_sentence_that_begins_with_a_name_and_a_cure_is_one()
    {
        foreach (var (code, advice) in FailureAdvice.All.Append(new("apt-failed", FailureAdvice.Of("apt-failed"))))
        {
            Assert.True(char.IsLower(advice.Cause[0]) && !advice.Cause.EndsWith('.'), $"{code}: {advice.Cause}");
            Assert.True(char.IsUpper(advice.Cure[0]) && advice.Cure.EndsWith('.'), $"{code}: {advice.Cure}");
        }
    }

    private static string Repository =>
        AppContext.BaseDirectory[..AppContext.BaseDirectory.LastIndexOf("/tests/", StringComparison.Ordinal)];

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex Code();
}
