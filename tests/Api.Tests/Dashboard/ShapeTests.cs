using NannyOrleans.Api.Dashboard.Pages.Clusters;

namespace NannyOrleans.Api.Tests.Dashboard;

/// <summary>Where the lines of charts are.</summary>
public sealed class ShapeTests
{
    private static readonly DateTimeOffset Noon = new(2026, 11, 23, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void A_line_runs_from_its_first_value_to_its_last_and_nowhere_where_nothing_was_measured()
    {
        var shape = Chart((0, 10), (5, 20), (10, null), (15, 5), (60, 10));
        Assert.Equal((5.0, 11.25, 20.0), (shape.Least, shape.Mean, shape.Greatest));
        Assert.Equal(3, shape.Path.Count(letter => letter is 'M')); // after what is not known, and after a gap
        Assert.StartsWith("M0 54.5", shape.Path, StringComparison.Ordinal);
        Assert.EndsWith("M600 54.5h0", shape.Path, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0.0)]
    [InlineData(1e15)]
    public void A_line_of_equal_values_stays_in_its_box(double value)
    {
        var shape = Chart((0, value), (5, value));
        Assert.True(shape.Top >= value && shape.Top > 0);
        Assert.DoesNotContain("NaN", shape.Path, StringComparison.Ordinal);
    }

    [Fact]
    public void Nothing_measured_is_no_line()
    {
        Assert.Equal(new ChartShape(string.Empty, 0, null, null, null), Chart((0, null)));
        Assert.Equal(new ChartShape(string.Empty, 0, null, null, null), Chart((-5, 1.0))); // before the left edge
    }

    private static ChartShape Chart(params (int Minute, double? Value)[] points) =>
        ChartShape.Of([.. points.Select(point => (Noon.AddMinutes(point.Minute), point.Value))], Noon, Noon.AddHours(1), TimeSpan.FromMinutes(11));
}
