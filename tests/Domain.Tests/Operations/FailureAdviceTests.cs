using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Domain.Tests.Operations;

/// <summary>Whoever meets a failure is told why and what helps.</summary>
public sealed class FailureAdviceTests
{
    [Fact]
    public void A_cause_ends_a_sentence_that_begins_with_a_name_and_a_cure_is_one()
    {
        foreach (var (code, advice) in FailureAdvice.All.Append(new("apt-failed", FailureAdvice.Of("apt-failed"))))
        {
            Assert.True(char.IsLower(advice.Cause[0]) && !advice.Cause.EndsWith('.'), $"{code}: {advice.Cause}");
            Assert.True(char.IsUpper(advice.Cure[0]) && advice.Cure.EndsWith('.'), $"{code}: {advice.Cure}");
        }
    }
}
