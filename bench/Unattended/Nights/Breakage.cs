namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>What an update does to its service. <c>repack.sh</c>, <c>fault.c</c> and the tags of the images use these names.</summary>
internal enum Breakage
{
    None,

    /// <summary>A good update that keeps its service stopped for a while.</summary>
    RestartsSlowly,
    WontStart,
    CrashesLate,

    /// <summary>Accepts connections and never answers.</summary>
    Hangs,

    /// <summary>Works for a while after each start, and then freezes.</summary>
    HangsLate,
    BindsToLoopback,
    MovesSocket,
    ReturnsErrors,
    DropsConnections,
    FailsInPostinst,
    FailsAtNextBoot,

    /// <summary>Moves its data to where the old version does not find it, and then does not start.</summary>
    MigratesThenFails,
    LosesUpstream,

    /// <summary>Answers 421 for one named site, while the default site works.</summary>
    RejectsSite,
    RefusesWrites,
    LosesNatRules,
    StopsForwarding,
}
