namespace NannyOrleans.EndToEnd.Tests;

/// <summary>Checks the output of the unattended benchmarks, which exit with 0 even if they miss a target.</summary>
internal static class JudgedFigures
{
    /// <summary>Requires every figure to meet its target, including any that is added later, unless it is named as an exception.</summary>
    public static void RequireAll(string output, params string[] exceptions)
    {
        var figures = output.Split('\n').Select(line => line.Split(' ')).Where(words => words is ["figure", _, ..]).ToList();
        var missed = figures.Where(words => words[^1] is not "met").Select(words => words[1]).Except(exceptions).ToList();
        var absent = exceptions.Append("acknowledged-writes-lost").Except(figures.Select(words => words[1])).ToList();

        Assert.True(missed is [], $"Missed: {string.Join(", ", missed)}\n{output}");
        Assert.True(absent is [], $"Not reported: {string.Join(", ", absent)}\n{output}");
    }
}
