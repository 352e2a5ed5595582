using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>A way to keep the homelab updated.</summary>
internal interface IContender : IAsyncDisposable
{
    /// <summary>Sets it up on the year's first day.</summary>
    Task Install(DateTimeOffset now);

    /// <summary>The next moment at which it acts by itself; null when nothing new can come of one.</summary>
    /// <param name="now">The time.</param>
    /// <param name="hasNews">True when something was published, or the mirror has changed, since its last window for guests.</param>
    Moment? NextMoment(DateTimeOffset now, bool hasNews);

    /// <summary>Lets it work at one of its moments until it has nothing more to do.</summary>
    Task Act(Moment moment);

    /// <summary>Lets the time pass until a moment of the year's own.</summary>
    Task Pass(DateTimeOffset until);

    /// <summary>Answers what it waits for a person to answer, and names each such action.</summary>
    Task<List<string>> Answer();

    /// <summary>Has it look at a machine that the owner has changed by hand.</summary>
    Task Check(Machine machine);

    /// <summary>Reads what it shows now, and takes the messages that it has sent since the last call.</summary>
    Task<Statement> Read();

    /// <summary>Brings the wiki to Debian 13 as its user would. False when the owner was told that it has not worked.</summary>
    Task<bool> UpgradeWiki();
}

/// <summary>A moment at which a contender acts.</summary>
/// <param name="At">The time.</param>
/// <param name="Installs">The machines for which it is a window; none for a download, a restart or a question.</param>
internal sealed record Moment(DateTimeOffset At, IReadOnlyList<Machine> Installs);

/// <summary>What a contender says.</summary>
/// <param name="NotFine">Why it does not show a machine as fine; null when it shows no state at all.</param>
/// <param name="Messages">The messages that it has sent.</param>
internal sealed record Statement(IReadOnlyDictionary<Machine, string>? NotFine, IReadOnlyList<Message> Messages);

/// <summary>A message to the owner.</summary>
/// <param name="Text">All its words.</param>
/// <param name="Machines">The machines that it is about.</param>
internal sealed record Message(string Text, IReadOnlyList<Machine> Machines)
{
    /// <summary>The ids of its alerts, which the message about their end has too.</summary>
    public IReadOnlyList<string> Alerts { get; init; } = [];

    public bool IsResolved { get; init; }

    public Topic Topic { get; init; }
}

/// <summary>What a message is about.</summary>
internal enum Topic
{
    /// <summary>Something has failed, is broken, or was undone.</summary>
    Failure,
    OldCode,
    ExploitedHole,
    Approval,
    Other,
}
