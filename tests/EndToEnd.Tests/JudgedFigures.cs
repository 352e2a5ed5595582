namespace NannyOrleans.EndToEnd.Tests;

/// <summary>Checks the output of the unattended benchmarks, which exit with 0 even if they miss a target.</summary>
internal static class JudgedFigures
{
    /// <summary>Requires every figure to meet its target, including any that is added later, unless it is named as an exception.</summary>
    public static void RequireAll(string output, params string[] exceptions)
    {
        var missed = Parse(output).Where(words => words[^1] is not "met").Select(words => words[1]).Except(exceptions).ToList();

        Assert.True(missed is [], $"Missed: {string.Join(", ", missed)}\n{output}");
        RequireReported(output, [.. exceptions, "acknowledged-writes-lost"]);
    }

    public static void RequireReported(string output, string[] names)
    {
        var absent = names.Except(Parse(output).Select(words => words[1])).ToList();

        Assert.True(absent is [], $"Not reported: {string.Join(", ", absent)}\n{output}");
    }

    private static IEnumerable<string[]> Parse(string output) =>
        output.Split('\n').Select(line => line.Split(' ')).Where(words => words is ["figure", _, ..]);
}
