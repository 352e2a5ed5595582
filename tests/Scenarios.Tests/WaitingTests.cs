namespace NannyOrleans.Scenarios.Tests;

public sealed class WaitingTests
{
    [Theory]
    [InlineData(10, 500, 80)] // the silence before the wait doesn't count
    [InlineData(90, 500, 0)]
    [InlineData(300, 20, 70)]
    [InlineData(300, 90, 0)]
    [InlineData(630, 1, 0)] // a program that logs the same failure again and again
    public void A_wait_for_a_real_program_goes_on_while_something_progresses(int waited, int sinceProgress, int left)
    {
        var timeLeft = Waiting.GetTimeLeft(TimeSpan.FromSeconds(waited), TimeSpan.FromSeconds(sinceProgress), TimeSpan.FromSeconds(90));

        Assert.Equal(TimeSpan.FromSeconds(left), timeLeft);
    }
}
