using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Health.Isolations;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>
/// Says beforehand whether a machine's applications are updated in isolation. Its agent decides in the end, from more facts.
/// </summary>
public static class Isolations
{
    /// <summary>What a plan says about a guest that may be isolated.</summary>
    public const string Downtime =
        "Unless it has to stay online, the guest will be briefly unreachable while each new application version is installed and checked.";

    /// <summary>
    /// Says why a machine's applications are updated live; null when its settings and its configuration allow an isolation.
    /// </summary>
    public static string? FindObstacle(Target machine, Protection policy)
    {
        if (machine.Guest is not { } guest)
        {
            return "it is updated by its own agent, which needs the network";
        }

        if (guest.Seen.Type is not GuestType.Lxc)
        {
            return IsolationObstacles.Vm;
        }

        if (policy.Isolate is not true)
        {
            return "isolation is turned off in its protection";
        }

        if (machine.Node.Means is not { Isolates: true })
        {
            return $"the agent of {machine.Node.Name} is too old to isolate guests";
        }

        if (guest.Seen.NoSnapshot is { } reason)
        {
            return $"{IsolationObstacles.NoSnapshot} ({reason})";
        }

        return IsolationObstacles.FindInProtection(policy, ProtectionGaps.HasDataVolumes(guest.Seen.Disks) is true);
    }

    /// <summary>True when installing the result of a check may isolate its guest.</summary>
    public static bool AreExpectedAfter(OperationRecord check)
    {
        if (!check.MayIsolate || check.Findings is not { Error: null } found)
        {
            return false;
        }

        if (check.Source is not SourceName.Packages)
        {
            return found.Packages.Count > 0 || (check.Applications is not null && found.NotCompared().Length > 0);
        }

        return check.Family is PlatformFamily.Debian
            && found.Packages.Any(package => NewVersions.IsOfApplication(package.From, package.To, package.Origin, package.Security));
    }

    /// <summary>Says in one sentence which kind of update a machine's applications get, and why.</summary>
    /// <param name="obstacle">What the server knows against an isolation; null for nothing.</param>
    /// <param name="last">The report of its last update that could have been isolated; null when there was none.</param>
    /// <param name="family">Its distribution's family, because only apt's vendors are recognised.</param>
    public static string Describe(string? obstacle, IsolationReport? last, PlatformFamily? family)
    {
        if (obstacle is not null)
        {
            return $"This guest's applications are updated live, because {obstacle}.";
        }

        if (last?.Obstacle is { } found)
        {
            return $"Its last application update ran live, because {found}.";
        }

        var subject = family is PlatformFamily.Debian ? "Applications" : "Packages are updated live, but images and update commands";
        return $"{subject} are updated in isolation, with the guest cut off from its clients so that a bad version can be rolled back, "
            + "unless a check just before finds that it has to stay online.";
    }
}
