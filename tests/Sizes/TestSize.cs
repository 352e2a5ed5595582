namespace NannyOrleans.Tests.Sizes;

/// <summary>How large the counts and tables of this run are.</summary>
internal static class TestSize
{
    /// <summary>The trait by which <c>./nanny test</c> selects tests.</summary>
    public const string Trait = "Size";

    /// <summary>Only with <c>--long</c>. One row of a table says so by <c>Traits = [TestSize.Trait, TestSize.Long]</c>.</summary>
    public const string Long = "Long";

    /// <summary>A long test that <c>--long</c> leaves out unless it has a filter.</summary>
    public const string Release = "Release";

    /// <summary>Not with <c>--quick</c>.</summary>
    public const string NotQuick = "NotQuick";

    private static readonly string? Asked = Environment.GetEnvironmentVariable("NANNY_TEST_SIZE");

    /// <summary>True in <c>./nanny test --quick</c>.</summary>
    public static bool IsQuick => Asked is "quick";

    /// <summary>True in <c>./nanny test --long</c>.</summary>
    public static bool IsLong => Asked is "long";

    /// <summary>Says why a test with these marks is skipped; null if it runs. <c>all</c> runs long tests with the usual counts.</summary>
    public static string? FindSkipReason(IReadOnlyCollection<string> marks)
    {
        if (marks.Contains(Long) && Asked is not ("long" or "all"))
        {
            return "This is a long test. Run ./nanny test --long, or set NANNY_TEST_SIZE=long.";
        }

        return marks.Contains(NotQuick) && IsQuick ? "NANNY_TEST_SIZE=quick leaves this test out." : null;
    }

    /// <summary>The count for this run.</summary>
    public static T Of<T>(T usual, T whenLong) => IsLong ? whenLong : usual;
}
