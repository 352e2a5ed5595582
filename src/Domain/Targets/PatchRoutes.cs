using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Targets;

/// <summary>Says how a target is patched.</summary>
public static class PatchRoutes
{
    /// <summary>The family whose script patches a Proxmox VE host: it is a Debian, whatever it is called.</summary>
    public const PlatformFamily HostFamily = PlatformFamily.Debian;

    /// <summary>Where the patch job of a host, machine or guest goes, or why there can be none.</summary>
    public static Outcome<PatchRoute> Of(Target target)
    {
        if (target.Dispute is { } dispute)
        {
            return dispute;
        }

        if (target.Guest is { } guest)
        {
            return GuestMachine.Route(target.Node.Name, guest);
        }

        if (target.Node.Agent is not { } agent)
        {
            return NoAgent(target);
        }

        var family = target.Machine?.PlatformFamily ?? HostFamily;
        var name = target.Node.Hostname ?? target.Node.Name.Value;
        var os = target.Node.Host?.Os;
        return family is PlatformFamily.Unknown && string.IsNullOrEmpty(os?.Id)
            ? new Refusal("unknown-family", $"The distribution of {name} is not known. {FamilyCure(agent.Value)}")
            : new PatchRoute(target.Node.Name, null, name, family)
            {
                Agent = agent,
                OsId = os?.Id,
                OsVersion = os?.VersionId,
                Target = agent.Value,
                WholeUpdate = family is PlatformFamily.Unknown && os is not null ? WholeSystems.UpdateOf(os) : null,
            };
    }

    /// <summary>Why nothing can be asked of a node without an agent.</summary>
    public static Refusal NoAgent(Target target) => new("no-agent", $"No agent is registered for {target.Node.Name}.");

    /// <summary>Why a target can't be patched whose family or distribution has no script, neither in this release nor of an administrator's.</summary>
    public static Refusal NoScript(PatchRoute route) => route.WholeUpdate is { } update
        ? new(
            WholeSystems.Refused,
            $"{route.Name} ('{route.OsId}') is updated as a whole, not by packages. Update it with: {update}.")
        : new(
            "unknown-family",
            $"{route.Name} is of the distribution '{route.OsId}', which belongs to no family that this release knows. {FamilyCure(route.Target)} If it is like none of them, an "
            + $"administrator can add a script with POST /api/scripts and \"os_id\": \"{route.OsId}\"; its host runs it if its agent's configuration says custom_scripts: true.");

    /// <summary>How a person says what a target is to be patched as.</summary>
    internal static string FamilyCure(string? target)
    {
        var families = string.Join(", ", Enum.GetValues<PlatformFamily>().Where(one => one is not PlatformFamily.Unknown).Select(PlatformFamilies.Spell));
        return $"If it is like one of these ({families}), say so: PATCH /api/agents/{target} {{\"platform_family\": \"rhel\"}}.";
    }
}
