using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Nodes;

/// <summary>What a job of the source <c>application</c> needs of its agent.</summary>
public static class ApplicationNeeds
{
    /// <summary>Says why a node's agent can't take such a job; null when it can, and for any other job.</summary>
    public static Refusal? Unmet(Job job, NodeName node, Inventory? inventory)
    {
        if (job is not PatchJob { Applications: { } orders } patch)
        {
            return null;
        }

        // An older agent can check a helper script. It would not tell the script of the other applications, which would then be missing.
        var isInstallation = patch.Mode is PatchMode.Apply;
        if ((isInstallation || orders.Any(order => order.Address is null)) && !Capability.Has(inventory, Capability.Applications))
        {
            return new(JobCode.UnsupportedJob, $"The agent of {node} is too old for applications. Upgrade it first.");
        }

        if (isInstallation && !Capability.Has(inventory, Capability.UpdateCommands))
        {
            return new(JobCode.CommandsNotAllowed,
                $"Updating an application runs unsigned code as root, and the agent of {node} does not allow that. "
                + $"On {node}, set update_commands: true in /etc/nannyagent/config.yml and run: systemctl restart nannyagent");
        }

        return null;
    }
}
