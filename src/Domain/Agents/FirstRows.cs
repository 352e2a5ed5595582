namespace NannyOrleans.Domain.Agents;

/// <summary>Keeps the first rows of an order, and no others: a page of a large fleet takes one comparison for most of its rows.</summary>
/// <param name="order">The order, in which no two rows are equal; null for the order in which they come.</param>
/// <param name="most">How many to keep; null for all.</param>
internal sealed class FirstRows<T>(IComparer<AgentRow>? order, int? most)
{
    private readonly List<T> asTheyCame = [];
    private readonly PriorityQueue<T, AgentRow> lastOnTop = new(Comparer<AgentRow>.Create((one, other) => order!.Compare(other, one)));

    public void Add(T item, AgentRow row)
    {
        var isFull = asTheyCame.Count + lastOnTop.Count >= most;
        if (order is null)
        {
            if (!isFull)
            {
                asTheyCame.Add(item);
            }
        }
        else if (isFull)
        {
            lastOnTop.EnqueueDequeue(item, row);
        }
        else
        {
            lastOnTop.Enqueue(item, row);
        }
    }

    public T[] InOrder()
    {
        if (order is null)
        {
            return [.. asTheyCame];
        }

        return [.. lastOnTop.UnorderedItems.OrderBy(kept => kept.Priority, order).Select(kept => kept.Element)];
    }
}
