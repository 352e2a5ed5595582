namespace NannyOrleans.Scenarios.Tests;

public sealed class WaitingTests
{
    [Theory]
    [InlineData(0.5, 5, 0.5)] // the silence before the wait doesn't count
    [InlineData(1, 5, 0)]
    [InlineData(3, 0.25, 0.75)]
    [InlineData(3, 1, 0)]
    [InlineData(7, 0, 0)] // a program that logs the same failure again and again
    public void A_wait_for_a_real_program_goes_on_while_something_progresses(double waited, double sinceProgress, double left)
    {
        var limit = Waiting.Limit;

        Assert.Equal(left * limit, Waiting.GetTimeLeft(waited * limit, sinceProgress * limit, limit));
    }
}
