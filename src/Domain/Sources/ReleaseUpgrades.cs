using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Sources;

/// <summary>The server's own conditions of a release upgrade. They are read when it is asked for, and again at its turn.</summary>
public static class ReleaseUpgrades
{
    /// <summary>The obstacle of a host that would not start the new release, or of which that is not known.</summary>
    public const string ContainerToolsTooOld = "pve-container-too-old";

    private const int MostNamed = 5;

    /// <summary>Gives a plan the server's obstacles. Refuses an upgrade that has one, and pins any other to its step.</summary>
    /// <param name="entry">Work of the source <c>release</c>.</param>
    /// <param name="container">Its container as it is now.</param>
    /// <param name="hosts">All hosts of its cluster: it may move to any of them.</param>
    public static Outcome<OutboxEntry> Apply(OutboxEntry entry, Target container, IReadOnlyList<NodeView> hosts)
    {
        var operation = entry.Operation;
        var step = ReleaseSource.StepOf(container);
        var asked = ReleaseStep.PinnedIn(operation) ?? step;
        if (step is null || asked != step)
        {
            return new Refusal(
                JobCode.UpgradeBlocked, $"The release of {operation.Name} has changed since this was asked for. Make a new plan.");
        }

        var obstacles = OfHosts(step, hosts);
        if (operation.Work is not WorkKind.ReleaseUpgrade)
        {
            return entry with { Operation = operation with { Obstacles = obstacles is [] ? null : obstacles } };
        }

        if (obstacles is not [])
        {
            var reasons = obstacles.Select(obstacle => $"{obstacle.Message} {obstacle.Cure}");
            return new Refusal(JobCode.UpgradeBlocked, string.Join(' ', reasons));
        }

        string[] pins = [step.Pin];
        return entry with { Job = (PatchJob)entry.Job with { Versions = pins }, Operation = operation with { Versions = pins } };
    }

    /// <summary>Finds the hosts that may not start a container after a step. Proxmox reads its Debian's version at each start.</summary>
    public static Obstacle[] OfHosts(ReleaseStep step, IReadOnlyList<NodeView> hosts)
    {
        var tooOld = new List<string>();
        var unknown = new List<string>();
        foreach (var host in hosts)
        {
            if (host.Host?.PveContainerVersion is not [>= '0' and <= '9', ..] version)
            {
                unknown.Add(host.Name.Value);
            }
            else if (Needed(step, version) is var needed && DebianVersion.Order.Compare(version, needed) < 0)
            {
                tooOld.Add($"{host.Name} has {PrintableText.Of(version)} and needs {needed}");
            }
        }

        var obstacles = new List<Obstacle>();
        if (tooOld is not [])
        {
            obstacles.Add(new(
                ContainerToolsTooOld,
                $"The package pve-container is too old to start a container with Debian {step.To}: {Some(tooOld)}.",
                "Update these nodes first. The container may move to any node of its cluster.",
                Blocks: true));
        }

        if (unknown is not [])
        {
            obstacles.Add(new(
                ContainerToolsTooOld,
                $"The version of pve-container is not known on {Some(unknown)}. An old one does not start Debian {step.To}.",
                "Install or upgrade the agent on these hosts, and wait for its report.",
                Blocks: true));
        }

        return [.. obstacles];
    }

    // pve-container's changelog: 5.3.1 and 6.0.10 are the first that start Debian 13.1. Each one of Proxmox VE 8 starts Debian 12.
    private static string Needed(ReleaseStep step, string installed)
    {
        if (step.To is "12")
        {
            return "5.0.0";
        }

        return DebianVersion.Order.Compare(installed, "6") < 0 ? "5.3.1" : "6.0.10";
    }

    private static string Some(List<string> names) => Wording.FirstOf(names, MostNamed);
}
