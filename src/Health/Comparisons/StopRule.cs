using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;

namespace NannyOrleans.Health.Comparisons;

/// <summary>Who has stopped a service or container.</summary>
public enum StopCause
{
    /// <summary>Nothing connects the stop to the update, so the unit stays stopped and the update isn't blamed.</summary>
    Owner,

    /// <summary>The update has stopped it, so a repair may start it.</summary>
    Update,

    /// <summary>The update may have stopped it. That counts against the update, but only a revert or rollback starts it.</summary>
    PossiblyUpdate,
}

/// <summary>Decides whether an update has stopped a unit. Owners stop services at night too, for example for a cold backup.</summary>
/// <param name="From">When the update began, as a Unix time of its machine.</param>
/// <param name="Until">When it ended.</param>
public sealed record StopRule(decimal From, decimal Until)
{
    /// <summary>The packages that the update has changed, or has tried to.</summary>
    public IReadOnlyList<string> Packages { get; init; } = [];

    /// <summary>The units that the update has failed to restart.</summary>
    public IReadOnlyList<string> FailedRestarts { get; init; } = [];

    /// <summary>True when it has run commands, or ended in the middle of a package's script.</summary>
    public bool CanStopAnything { get; init; }

    /// <summary>The time in which <see cref="CanStopAnything"/> doesn't apply, because only an ordinary installation ran.</summary>
    public (decimal From, decimal Until)? BetweenCommands { get; init; }

    /// <summary>True for an update of images, which can only stop containers and the units that run them.</summary>
    public bool ReplacesContainers { get; init; }

    /// <summary>The last stop of Docker's engine; null unless the engine has restarted since the update began.</summary>
    public StopFacts? Engine { get; init; }

    /// <summary>Decides about one of <see cref="StoppedUnits.Find"/>.</summary>
    /// <param name="id">The unit or container.</param>
    /// <param name="stop">The facts about its stop.</param>
    /// <param name="isEnabled">True for a container with a restart policy.</param>
    public StopCause Decide(CheckId id, StopFacts stop, bool isEnabled)
    {
        // A unit with a stop command looks the same when its program exits by itself, except that the exit comes first.
        if (stop.ExitedAt >= From && stop.ExitedAt < stop.BeganAt && (CanStopAnything || ReplacesContainers || IsTouched(stop)))
        {
            return StopCause.PossiblyUpdate;
        }

        if (stop.BeganAt < From || stop.BeganAt > Until)
        {
            return StopCause.Owner;
        }

        var isBetweenCommands = stop.BeganAt > BetweenCommands?.From && stop.BeganAt < BetweenCommands?.Until;
        if ((CanStopAnything && !isBetweenCommands) || (ReplacesContainers && UsesEngine(id, stop)))
        {
            return StopCause.PossiblyUpdate;
        }

        if (stop.BeganAt is null)
        {
            return StopCause.Owner;
        }

        if (id.Type is not CheckType.Container)
        {
            return IsTouched(stop) ? StopCause.Update : StopCause.Owner;
        }

        if (Engine is null)
        {
            return StopCause.Owner;
        }

        // The engine itself starts a container with a policy. One that ended before the engine did may be a finished job.
        var hasEndedEarlier = stop.BeganAt + 1 < Engine.BeganAt;
        return isEnabled || hasEndedEarlier ? StopCause.PossiblyUpdate : StopCause.Update;
    }

    private static bool UsesEngine(CheckId id, StopFacts stop) => id.Type is CheckType.Container || stop.Packages.Concat(stop.Needs)
        .Any(name => name.Contains("docker", StringComparison.Ordinal) || name.Contains("podman", StringComparison.Ordinal));

    // A unit may start its program through a wrapper, as postgresql@17-main does with that of postgresql-17.
    private static bool IsNamedAfter(string package, string unit) =>
        unit == $"{package}.service" || (unit.Contains('@') && unit.Replace('@', '-').StartsWith($"{package}-", StringComparison.Ordinal));

    private bool IsTouched(StopFacts stop) => stop.Needs.Intersect(FailedRestarts).Any()
        || Packages.Any(package => stop.Packages.Contains(package) || stop.Needs.Any(unit => IsNamedAfter(package, unit)));
}
