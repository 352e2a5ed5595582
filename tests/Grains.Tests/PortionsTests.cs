using NannyOrleans.Grains.Fleet;

namespace NannyOrleans.Grains.Tests;

public sealed class PortionsTests
{
    [Fact]
    public async Task The_next_portion_waits_for_the_one_before_and_answers_keep_their_order()
    {
        int[] items = [.. Enumerable.Range(0, (2 * Portions.Size) + 1)];
        var first = new TaskCompletionSource<int>();
        var asked = 0;

        var answers = Portions.Ask(items, item =>
        {
            asked++;
            return item is 0 ? first.Task : Task.FromResult(item);
        });

        Assert.Equal(Portions.Size, asked);
        first.SetResult(0);
        Assert.Equal(items, await answers);
    }
}
