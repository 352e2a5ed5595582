using System.Security.Claims;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Protocol;
using OpenIddict.Abstractions;

namespace NannyOrleans.Api.Agents;

/// <summary>Makes the agent of a token the agent of its node.</summary>
internal static class AgentEnrolment
{
    /// <summary>Stores an approved agent, from the outside in, so that whoever finds the node finds its cluster too.</summary>
    public static async Task Enrol(this IGrainFactory grains, ClaimsPrincipal agent)
    {
        var key = agent.NodeKey();
        var enrolment = new Enrolment(agent.AgentId(), agent.GetClaim(Registration.Hostname)!, agent.GetClaim(Registration.ClusterName)!);
        await grains.GetGrain<IFleetGrain>(0).Add(key.Cluster);
        await grains.GetGrain<IClusterGrain>(key.Cluster.Value).Enrol(key.Node, enrolment);
        await grains.GetGrain<INodeGrain>(key.ToString()).Enrol(enrolment);
    }

    /// <summary>Stores an unknown agent again if it was approved after the backup that this server was restored from.</summary>
    public static async Task<bool> TryReadmit(this IGrainFactory grains, ClaimsPrincipal agent)
    {
        if (!await grains.AreAllSilosUpgraded() || (await grains.LastRestore().Get()).Backup is not { } backup
            || !await grains.GetGrain<INodeGrain>(agent.NodeKey().ToString()).HasLostApproval(agent.AgentId(), backup))
        {
            return false;
        }

        await grains.Enrol(agent);
        return true;
    }
}
