using NannyOrleans.Bench.Unattended.Contenders;
using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended.Judging;

/// <summary>Something true that an owner needs to hear, once.</summary>
/// <param name="What">Its name, which is the same for as long as it lasts.</param>
/// <param name="Topic">The topic of a message about it.</param>
/// <param name="Machine">The machine that such a message names; null when it need not name one.</param>
internal sealed record Cause(string What, Topic Topic, Machine? Machine)
{
    /// <summary>A word that the message has too.</summary>
    public string Word { get; init; } = "";

    public bool IsNamedIn(Message message) => message.Topic == Topic && (Machine is null || message.Machines.Contains(Machine))
        && message.Text.Contains(Word, StringComparison.Ordinal);
}

/// <summary>Matches messages with their causes.</summary>
internal sealed class Causes
{
    private readonly Dictionary<Cause, HashSet<string>> told = [];
    private HashSet<Cause> open = [];
    private HashSet<Cause> openBefore = [];

    /// <summary>Takes the causes of a new look. A message may be about these, or about those of the look before.</summary>
    public void Set(IEnumerable<Cause> causes)
    {
        foreach (var over in told.Keys.Except(open).ToList())
        {
            told.Remove(over);
        }

        openBefore = open;
        open = [.. causes];
    }

    public bool IsOpenAndTold(Cause cause) => open.Contains(cause) && told.ContainsKey(cause);

    /// <summary>Takes a message. True when it is the first about one of its causes.</summary>
    public bool Tell(Message message)
    {
        var untold = open.Union(openBefore).Where(cause => cause.IsNamedIn(message) && !told.ContainsKey(cause)).ToList();
        foreach (var cause in untold)
        {
            told[cause] = [.. message.Alerts];
        }

        return untold.Count > 0;
    }

    /// <summary>Finds a cause that lasts although a message says that its alert has ended.</summary>
    public Cause? StillOpen(Message resolved) => open.FirstOrDefault(cause =>
        cause.IsNamedIn(resolved) && told.TryGetValue(cause, out var alerts) && alerts.Overlaps(resolved.Alerts));
}
