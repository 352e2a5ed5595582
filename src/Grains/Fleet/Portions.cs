namespace NannyOrleans.Grains.Fleet;

/// <summary>
/// Asks many grains for large answers, a portion at a time. A call's 30 seconds begin when it is sent. So of 10,000 calls that are sent
/// together the last ones time out, and so do the reports of agents that wait behind them.
/// </summary>
internal static class Portions
{
    /// <summary>The most calls that are under way.</summary>
    public const int Size = 100;

    /// <summary>Gives the answers in the order of the items. After a failure, no further portion is asked.</summary>
    public static async Task<TAnswer[]> Ask<TItem, TAnswer>(IEnumerable<TItem> items, Func<TItem, Task<TAnswer>> ask)
    {
        var answers = new List<TAnswer>();
        foreach (var portion in items.Chunk(Size))
        {
            answers.AddRange(await Task.WhenAll(portion.Select(ask)));
        }

        return [.. answers];
    }
}
