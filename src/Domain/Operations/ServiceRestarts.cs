using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Operations;

/// <summary>The decisions about the restart of services that run old code.</summary>
public static class ServiceRestarts
{
    /// <summary>The failure of a service that was restarted and does not run.</summary>
    public const string ServiceFailed = "service-failed";

    /// <summary>The refusal for a Proxmox VE host.</summary>
    public const string OnHost = "services-on-host";

    /// <summary>Says why the services of a machine are not restarted; null when they can be.</summary>
    public static Refusal? Refused(bool isHost, string name)
    {
        if (!isHost)
        {
            return null;
        }

        return new(
            OnHost,
            $"{name} is a Proxmox VE host. A restart of its services can fence it or stop its guests. "
            + "Reboot the node, or run a rolling update.");
    }

    /// <summary>Says that an installation did not restart services as it was asked to, and why; null otherwise.</summary>
    public static string? NotDone(OperationRecord installation)
    {
        if (installation is not { Mode: PatchMode.Apply, Findings.Error: null } || installation.Evidence is { RolledBack: true })
        {
            return null;
        }

        // In a schedule or a rolling update the option is meant for the guests.
        if (installation is { IsOfHost: true, RestartServices: true, Origin: OperationOrigin.Person })
        {
            return "Services were not restarted: this is a Proxmox VE host. Reboot the host if it uses outdated libraries.";
        }

        if (installation.ServiceOrder is null || installation.Findings.ServicesRestarted is not null)
        {
            return null;
        }

        return "Services were not restarted: the agent is too old for that, or the script does not do it. "
            + "Upgrade the agent, or reboot the machine.";
    }

    /// <summary>The failure of a restart of services after which probes fail; null when none does.</summary>
    internal static Refusal? RefuseIfUnhealthy(Evidence? evidence)
    {
        if (evidence?.Failed is not [_, ..] failed)
        {
            return null;
        }

        if (evidence.DescribeFailure() is (ServiceFailed, var ofServices))
        {
            return new(ServiceFailed, ofServices);
        }

        var message = $"Its services were restarted. Health checks failed after the restart: {CheckText.Summarize(failed)}.";
        return new(JobCode.UnhealthyAfterReboot, message);
    }
}
