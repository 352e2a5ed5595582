namespace NannyOrleans.Health.Checks;

/// <summary>The ways in which a health check can fail.</summary>
public enum FailureType
{
    /// <summary>A failure that only people need to understand; <see cref="CheckFailure.Detail"/> describes it.</summary>
    Other,

    /// <summary>A port, unit, route or other subject existed before and is missing now.</summary>
    Gone,

    /// <summary>A unit or container has failed; <see cref="CheckFailure.Detail"/> has the result that its manager gives.</summary>
    Failed,

    /// <summary>A unit waits for a password or passphrase.</summary>
    NeedsPassword,

    /// <summary>The main process of a unit is suspended.</summary>
    Suspended,

    /// <summary>The machine, or an enabled unit, is stopped.</summary>
    Stopped,

    /// <summary>The host cannot tell whether the machine runs.</summary>
    StateUnknown,

    /// <summary>A backup has frozen the machine's file systems.</summary>
    Frozen,

    /// <summary>A unit, or the boot, has not finished starting.</summary>
    StillStarting,

    /// <summary>The boot has not tried to start the unit yet.</summary>
    NotStarted,

    /// <summary>The unit was started by hand, so no boot starts it.</summary>
    NotEnabled,

    /// <summary>The unit was stopped on purpose, and a boot has started it.</summary>
    StartedByBoot,

    /// <summary>A site answers with the error in <see cref="CheckFailure.Code"/>.</summary>
    HttpStatus,

    /// <summary>A DNS server answers with the RCODE in <see cref="CheckFailure.Code"/>.</summary>
    DnsStatus,

    /// <summary>A request got no answer.</summary>
    NoAnswer,

    /// <summary>The network could reach the port before, and now only the machine itself can.</summary>
    LoopbackOnly,

    /// <summary>Connections to the port wait in the kernel's queue, because its program doesn't accept them.</summary>
    NotAccepting,

    /// <summary>Forwarding is switched off.</summary>
    Off,

    /// <summary>A firewall chain has fewer rules than before.</summary>
    RulesLost,

    /// <summary>A database is gone, or was replaced by one without its rows.</summary>
    DataLost,

    /// <summary>Nothing shows that a database still has its rows.</summary>
    DataUnknown,
}

/// <summary>Why a health check failed. <see cref="CheckText"/> converts it to and from its released text.</summary>
/// <param name="Type">The kind of failure.</param>
/// <param name="Detail">Text for people; empty unless the type describes it.</param>
/// <param name="Code">A status code; 0 unless the type describes it.</param>
public sealed record CheckFailure(FailureType Type, string Detail = "", int Code = 0)
{
    /// <summary>The RCODEs that DNS servers commonly answer with.</summary>
    public const int ServerFailure = 2, NoSuchName = 3, Refused = 5;

    /// <summary>True when a proxy says that the application behind it is unavailable.</summary>
    public bool IsGatewayError => Type is FailureType.HttpStatus && Code is (502 or 503 or 504);

    /// <summary>True when the boot itself explains the failure, so that it says nothing about the installed software.</summary>
    public bool IsCausedByBoot => Type is FailureType.NeedsPassword or FailureType.StillStarting or FailureType.NotStarted
        or FailureType.NotEnabled or FailureType.StartedByBoot;

    /// <summary>Creates a failure that only has a text.</summary>
    public static CheckFailure Describe(string text) => new(FailureType.Other, text);

    /// <summary>Returns the released text, such as <c>status 502</c>.</summary>
    public override string ToString() => CheckText.Print(this);
}
