using Xunit.Sdk;

namespace NannyOrleans.EndToEnd.Tests;

public sealed class JudgedFiguresTests
{
    private const string NothingLost = "figure acknowledged-writes-lost 0.00 writes target <= 0 met\n";
    private const string Slow = "figure time 50.00 minutes target <= 45 missed\n";

    [Theory]
    [InlineData($"{Slow}figure acknowledged-writes-lost 1.00 writes target <= 0 missed\n", "Missed: acknowledged-writes-lost\n")]
    [InlineData($"{Slow}{NothingLost}figure added-later 1.00 guests target <= 0 missed\n", "Missed: added-later\n")]
    [InlineData(Slow, "Not reported: acknowledged-writes-lost\n")]
    [InlineData(NothingLost, "Not reported: time\n")]
    public void A_missed_or_absent_figure_fails_the_test(string output, string message) =>
        Assert.StartsWith(message, Assert.Throws<TrueException>(() => JudgedFigures.RequireAll(output, "time")).Message);

    [Fact]
    public void A_named_exception_may_miss_its_target() => JudgedFigures.RequireAll(NothingLost + Slow, "time");
}
