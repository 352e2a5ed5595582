using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Comparisons;

/// <summary>The reasons in <see cref="Evidence.NoRollback"/> that other decisions depend on.</summary>
public enum NoRollbackReason
{
    /// <summary>Nothing prevents a rollback.</summary>
    None,

    /// <summary>The task only restarted services.</summary>
    NothingInstalled,

    /// <summary>Nothing points to the update, or to any other cause.</summary>
    Unexplained,

    /// <summary>Any other reason.</summary>
    Other,
}

/// <summary>Maps the text that agents send and journals store. Released agents use the same words, so they must not change.</summary>
public static class NoRollbackReasons
{
    /// <summary>Returns the first reason. The search for written data may have appended a second one.</summary>
    public static NoRollbackReason GetNoRollbackReason(this Evidence evidence) => evidence.NoRollback?.Split("; ")[0] switch
    {
        null => NoRollbackReason.None,
        Evidence.NothingInstalled => NoRollbackReason.NothingInstalled,
        HealthOutcome.Unexplained => NoRollbackReason.Unexplained,
        _ => NoRollbackReason.Other,
    };
}
