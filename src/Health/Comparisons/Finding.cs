using NannyOrleans.Health.Checks;

namespace NannyOrleans.Health.Comparisons;

/// <summary>What a failed check says about the change before it.</summary>
public enum Weight
{
    /// <summary>It is evidence against the change.</summary>
    Evidence,

    /// <summary>systemd has restarted the unit, and it hasn't run for long since. That is evidence only if it keeps happening.</summary>
    Unsteady,

    /// <summary>The service is running, and may only need more time.</summary>
    Starting,

    /// <summary>It may have happened without the change.</summary>
    Doubt,

    /// <summary>Another machine may have caused this failure and all the others.</summary>
    Outside,

    /// <summary>The unit can't start without a person, even after a rollback. That may have caused all the other failures.</summary>
    Password,

    /// <summary>A boot has started a service that the owner had stopped. That may have caused all the other failures.</summary>
    StartedByBoot,
}

/// <summary>A check that passed before a change and fails now.</summary>
/// <param name="Id">The check.</param>
/// <param name="Failure">How it fails.</param>
/// <param name="Weight">What that says about the change.</param>
public sealed record Finding(CheckId Id, CheckFailure Failure, Weight Weight)
{
    /// <summary>Creates a finding whose failure has no details.</summary>
    public Finding(CheckId id, FailureType failure, Weight weight)
        : this(id, new CheckFailure(failure), weight)
    {
    }

    /// <summary>Creates a finding whose failure is only a text.</summary>
    public Finding(CheckId id, string failure, Weight weight)
        : this(id, CheckFailure.Describe(failure), weight)
    {
    }

    /// <summary>The failed result.</summary>
    public HealthResult Result => new(Id, Failure);
}
