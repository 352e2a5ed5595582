namespace NannyOrleans.Tests.Sizes;

/// <summary>How large the counts and tables of this run are.</summary>
internal static class TestSize
{
    /// <summary>The trait by which <c>./nanny test</c> selects tests.</summary>
    public const string Trait = "Size";

    /// <summary>Only with <c>--long</c>. One row of a table says so by <c>Traits = [TestSize.Trait, TestSize.Long]</c>.</summary>
    public const string Long = "Long";

    /// <summary>Not with <c>--quick</c>.</summary>
    public const string NotQuick = "NotQuick";

    private static readonly string? Asked = Environment.GetEnvironmentVariable("NANNY_TEST_SIZE");

    /// <summary>True in <c>./nanny test --quick</c>.</summary>
    public static bool IsQuick => Asked is "quick";

    /// <summary>True in <c>./nanny test --long</c>.</summary>
    public static bool IsLong => Asked is "long";

    /// <summary>The count for this run.</summary>
    public static T Of<T>(T usual, T whenLong) => IsLong ? whenLong : usual;
}
