namespace NannyOrleans.Health.Observations;

/// <summary>Remembers about a minute of observations, because a long start has pauses and an idle machine has busy moments.</summary>
internal sealed class IdleHistory
{
    private const int Length = 20;

    private readonly Queue<bool> recent = new();

    /// <summary>True when the machine was idle in the last observation, and in at least three out of four recent ones.</summary>
    public bool IsIdle { get; private set; }

    public void Add(bool isIdle)
    {
        recent.Enqueue(isIdle);
        if (recent.Count > Length)
        {
            recent.Dequeue();
        }

        IsIdle = isIdle && 4 * recent.Count(wasIdle => wasIdle) >= 3 * recent.Count;
    }
}
