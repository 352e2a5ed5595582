using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Repairs;

/// <summary>
/// What a repair can do to a machine. Each call is journalled under its step, so a restarted agent gets the same answers without
/// repeating the effects.
/// </summary>
internal interface IRepairTools
{
    /// <summary>Restarts those of the services that the restart rules permit, and returns their names.</summary>
    Task<string[]> Restart(IReadOnlyList<string> services);

    /// <summary>Reads the state of the update's packages.</summary>
    Task<PackageSurvey> Survey(string step);

    /// <summary>Reverts packages with whatever must match their versions, unless that includes a forbidden one.</summary>
    Task<PackageSurvey> Revert(
        string step, IReadOnlyList<SurveyedPackage> packages, IReadOnlyList<string> services, IReadOnlyList<string> forbidden);

    /// <summary>Installs the update's versions again, unless they need a held package, and restarts the services.</summary>
    Task Reinstall(IReadOnlyList<SurveyedPackage> packages, IReadOnlyList<string> held, IReadOnlyList<string> services);

    /// <summary>Runs the health checks, and returns <see cref="Evidence.Failed"/> and <see cref="Evidence.Watched"/>.</summary>
    /// <param name="step">Its name in the journal.</param>
    /// <param name="isLast">True when no further step follows, so that it gets all the tries of the protection.</param>
    Task<Evidence> Check(string step, bool isLast);
}
