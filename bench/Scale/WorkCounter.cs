namespace NannyOrleans.Bench.Scale;

/// <summary>What the agents of one process have seen so far.</summary>
/// <param name="Messages">All that they have sent.</param>
/// <param name="Repeats">Reports that had to be sent again.</param>
/// <param name="MostAtOnce">The most installations at one time in one cluster.</param>
internal sealed record AgentCounts(long Messages, int Repeats, int MostAtOnce)
{
    /// <summary>Connections that are gone.</summary>
    public int Lost { get; init; }

    /// <summary>The samples of the hosts that <see cref="Layout.IsCounted"/>.</summary>
    public int Samples { get; init; }
}

/// <summary>Counts for all agents of one process.</summary>
internal sealed class WorkCounter
{
    private const int RepeatsShown = 3;

    private readonly Dictionary<int, int> installing = [];
    private long messages;
    private int repeats;
    private int mostAtOnce;

    public AgentCounts Counts => new(Interlocked.Read(ref messages), repeats, mostAtOnce);

    public void NoteMessage() => Interlocked.Increment(ref messages);

    public void NoteRepeat(string why)
    {
        if (Interlocked.Increment(ref repeats) <= RepeatsShown)
        {
            Console.Error.WriteLine($"A report is sent again. {why}");
        }
    }

    /// <summary>Takes the time of an installation.</summary>
    public async Task Install(int cluster, TimeSpan length)
    {
        Add(cluster, 1);
        await Task.Delay(length);
        Add(cluster, -1);
    }

    private void Add(int cluster, int more)
    {
        lock (installing)
        {
            installing[cluster] = installing.GetValueOrDefault(cluster) + more;
            mostAtOnce = Math.Max(mostAtOnce, installing[cluster]);
        }
    }
}
