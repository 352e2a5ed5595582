using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>Ceph's conditions for what is about to happen to a node. What is not known does not hold.</summary>
internal static class CephGates
{
    /// <summary>The condition that Ceph can bear it.</summary>
    public const string Gate = "ceph";

    /// <summary>The condition that the node gets and starts no newer release of Ceph than the monitors run.</summary>
    public const string ReleaseGate = "ceph-release";

    private const int MostNamed = 10;

    /// <summary>Before an installation: Ceph serves its data.</summary>
    public static GateResult BeforeInstallation(CampaignOrder order, ClusterPicture picture, DateTimeOffset now) =>
        Health(order, picture, CephHealth.StopsInstallation, now);

    /// <summary>Before a restart, and after it: Ceph warns of nothing that matters.</summary>
    public static GateResult Healthy(CampaignOrder order, ClusterPicture picture, DateTimeOffset now) =>
        Health(order, picture, CephHealth.StopsReboot, now);

    /// <summary>
    /// Before the restart of a node or of its daemons. Healthy is not enough: two monitors, one metadata server, or pools that need all
    /// their copies stop when one host does. Ceph itself says whether the daemons may stop.
    /// </summary>
    public static GateResult BeforeReboot(CampaignOrder order, NodePicture? seen, ClusterPicture picture, DateTimeOffset now)
    {
        var health = Healthy(order, picture, now);
        var isHealthy = health.Verdict is GateVerdict.Pass;
        if (seen?.Sees?.Ceph is null)
        {
            return health;
        }

        if (!seen.AnswersTakeDown)
        {
            var unasked = $"Ceph is healthy. Whether it can do without {seen.Node} is not known: the agent there is too old to ask.";
            return isHealthy ? health with { Reason = unasked } : health;
        }

        if (!seen.HasAnswered(now))
        {
            return isHealthy ? Wait($"{seen.Node} hasn't reported yet whether its Ceph daemons can be stopped.") : health;
        }

        if (seen.CephProblem is not { } problem)
        {
            return health;
        }

        // While Ceph warns, the missing standby may be on its way back.
        var refusal = $"Ceph cannot do without {seen.Node} now: {problem}";
        if (!isHealthy)
        {
            return Wait($"{health.Reason} {refusal}");
        }

        return new(Gate, seen.Ceph is { IsProblemLasting: true } ? GateVerdict.Never : GateVerdict.Wait, refusal);
    }

    /// <summary>The condition about Ceph's release where it does not hold; empty otherwise.</summary>
    public static IReadOnlyList<GateResult> SameRelease(NodePicture? seen)
    {
        if (seen is not { CephRelease: { } offered, Sees.Ceph.MonitorRelease: { } running } || offered <= running)
        {
            return [];
        }

        var reason = $"{seen.Node} has or would get Ceph {offered}, and the monitors run Ceph {running}. "
            + "A new release needs another order than node by node, and can't be rolled back. "
            + "Follow Proxmox's guide: install it on all nodes, then restart all monitors, then the managers, OSDs and metadata servers. "
            + $"To stay at Ceph {running}, enable only its repository.";
        return [new(ReleaseGate, GateVerdict.Never, reason)];
    }

    /// <summary>What a plan says of Ceph although it stops nothing.</summary>
    public static IEnumerable<string> Notes(CampaignOrder order, ClusterPicture picture, DateTimeOffset now)
    {
        Func<CephWarning, bool> stops = order.MayStopCeph() ? CephHealth.StopsReboot : CephHealth.StopsInstallation;
        var warnings = Voices(picture, now).Take(1).SelectMany(voice => CephHealth.Warnings(voice.Sees!.Ceph!));
        string[] passed = [.. warnings.Where(warning => !stops(warning) || order.Allows(warning.Name)).Select(warning => warning.Text)];
        if (passed is not [])
        {
            yield return $"The rolling update goes on with these warnings of Ceph. {string.Join(". ", passed)}.";
        }

        string[] pools = [.. picture.Nodes.SelectMany(node => node.Ceph?.SingleCopyPools ?? []).Distinct()];
        if (order.MayStopCeph() && pools is not [])
        {
            yield return $"These pools of Ceph write only one copy while a node reboots: {Wording.FirstOf(pools, MostNamed)}. "
                + "If a disk fails then, data is lost. Give them size 3 and min_size 2.";
        }
    }

    private static GateResult Health(CampaignOrder order, ClusterPicture picture, Func<CephWarning, bool> stops, DateTimeOffset now)
    {
        var voices = Voices(picture, now).ToArray();
        if (voices is [] && picture.Nodes.Any(node => node.Sees?.Ceph is not null))
        {
            return Wait("Ceph's health is not known: no node with Ceph has a current report.");
        }

        foreach (var voice in voices)
        {
            if (Obstacle(order, voice.Node, voice.Sees!.Ceph!, stops) is { } obstacle)
            {
                return Wait(obstacle);
            }
        }

        return new(Gate, GateVerdict.Pass, "Ceph is not used, or nothing that it warns of is in the way.");
    }

    private static string? Obstacle(CampaignOrder order, NodeName voice, CephSeen ceph, Func<CephWarning, bool> stops)
    {
        if (ceph.Health is null)
        {
            return $"Ceph did not answer {voice}: {ceph.Problem}";
        }

        var state = $"Ceph is {ceph.Health} as {voice} sees it.";
        if (ceph.Health is not "HEALTH_OK" && ceph.Checks is [])
        {
            return $"{state} It does not say why.";
        }

        var warnings = CephHealth.Warnings(ceph).ToArray();
        if (ceph.Health is not ("HEALTH_OK" or "HEALTH_WARN"))
        {
            return $"{state} {Causes(warnings)} An error can't be accepted.";
        }

        CephWarning[] stopping = [.. warnings.Where(warning => stops(warning) && !order.Allows(warning.Name))];
        if (stopping is [])
        {
            return null;
        }

        string[] names = [.. stopping.Select(warning => warning.Name)];
        var accept = names.All(name => AcceptedWarnings.Problem(name) is null) ? order.HowToAccept(names) : string.Empty;
        return $"{state} {Causes(stopping)} {accept}".TrimEnd();
    }

    private static string Causes(IEnumerable<CephWarning> warnings) =>
        string.Join(' ', warnings.Select(warning => $"{warning.Text}. {warning.Cure}"));

    private static IEnumerable<NodePicture> Voices(ClusterPicture picture, DateTimeOffset now) =>
        picture.Nodes.Where(node => node.Sees?.Ceph is not null && node.IsFresh(now));

    private static GateResult Wait(string reason) => new(Gate, GateVerdict.Wait, reason);
}
