namespace NannyOrleans.Agent.Session;

/// <summary>What the agent knows of its contact with the server, and of the mails about it. <see cref="ContactFile"/> keeps it.</summary>
internal sealed record ServerContact
{
    /// <summary>True while a server has answered on a connection that still stands.</summary>
    public bool IsConnected { get; init; }

    /// <summary>When there was last a server, by this host's clock. It is only shown; null when none was noted.</summary>
    public DateTimeOffset? LastAt { get; init; }

    /// <summary>Why there is none; null while there is one.</summary>
    public string? LastError { get; init; }

    /// <summary>True since the server has refused this registration, until it accepts the agent again.</summary>
    public bool IsRefused { get; init; }

    /// <summary>
    /// How long the agent has run without a server, over all its starts. The other times below are values of this one. Neither a clock
    /// that is set nor the time in which the host is off adds to it.
    /// </summary>
    public TimeSpan Silence { get; init; }

    /// <summary>When this host or another one has last mailed about this silence; null when none has.</summary>
    public TimeSpan? ToldAt { get; init; }

    /// <summary>No mail is sent before this: after the host's start, and after a mail that has failed.</summary>
    public TimeSpan NotBefore { get; init; }

    /// <summary>True when the last mail about this silence was this host's. It then also says that the server is back.</summary>
    public bool HasMailed { get; init; }

    /// <summary>True when this host has mailed without quorum, so that the others don't know of it yet.</summary>
    public bool OwesNumber { get; init; }

    /// <summary>The number of the cluster's newest mail when it was last read; null when it never was.</summary>
    public int? SeenMail { get; init; }

    /// <summary>Whether that agent runs with <c>watch_only</c>; null when an older agent wrote this.</summary>
    public bool? WatchesOnly { get; init; }

    /// <summary>The boot of the host in which this was written.</summary>
    public string? BootId { get; init; }

    /// <summary>The agent's process.</summary>
    public int Pid { get; init; }

    /// <summary>When that process began, in the kernel's ticks since the boot.</summary>
    public long StartTime { get; init; }
}
