using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>A way to keep the homelab updated.</summary>
internal interface IContender : IAsyncDisposable
{
    /// <summary>Sets it up on the year's first day.</summary>
    Task Install(Scenario scenario);

    /// <summary>Lists all moments of the year at which it acts by itself.</summary>
    IEnumerable<Moment> ListMoments(Scenario scenario);

    /// <summary>Lets it work at one of its moments until it has nothing more to do.</summary>
    Task Act(Moment moment);

    /// <summary>Lets the time pass until a moment of the year's own.</summary>
    Task Pass(DateTimeOffset until);

    /// <summary>Answers what it waits for a person to answer, and names each such action.</summary>
    Task<List<OwnerAction>> Answer();

    /// <summary>Has it look at a machine that the owner has changed by hand.</summary>
    Task Check(Machine machine);

    /// <summary>Reads what it shows now, and takes the messages that it has sent since the last call.</summary>
    Task<Statement> Read();

    /// <summary>Brings the wiki to Debian 13 as its user would. False when the owner was told that it has not worked.</summary>
    Task<bool> UpgradeWiki();
}

/// <summary>What a contender says.</summary>
/// <param name="NotFine">Why it does not show a machine as fine; null when it shows no state at all.</param>
/// <param name="Messages">The messages that it has sent.</param>
internal sealed record Statement(IReadOnlyDictionary<Machine, string>? NotFine, IReadOnlyList<Message> Messages);

internal enum OwnerAction
{
    Approval,
    Resume,
    Reboot,
    Unlock,
    Repair,
    ReleaseUpgrade,
}
