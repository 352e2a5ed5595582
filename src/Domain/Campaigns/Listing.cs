namespace NannyOrleans.Domain.Campaigns;

/// <summary>Several names in one sentence.</summary>
internal static class Listing
{
    /// <summary>The items as <c>a, b and c</c>.</summary>
    public static string Listed<T>(this IReadOnlyList<T> items) =>
        items.Count < 2 ? string.Concat(items) : $"{string.Join(", ", items.SkipLast(1))} and {items[^1]}";
}
