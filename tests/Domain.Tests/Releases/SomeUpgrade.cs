using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Tests.Releases;

/// <summary>Ordinary values of release upgrades and rehearsals.</summary>
internal static class SomeUpgrade
{
    public const string Step = """[{"name":"release:debian","from":"12","to":"13"}]""";

    /// <summary>A guest on a host that can start Debian 13; without one, a container of Debian 12.</summary>
    public static Target Machine(GuestSeen? guest = null)
    {
        var inventory = Some.Inventory(guest ?? Some.Container()) with { Host = new() { PveContainerVersion = "6.1.10" } };
        var node = Some.View(Some.Lab((Some.Pve1, Some.Taken(Some.Pve1, inventory)))).Nodes.Single(host => host.Name == Some.Pve1);
        return new(Some.Cluster, "lab", node, node.Guests![0]);
    }

    public static OutboxEntry Entry(
        PatchMode mode, Protection? protection = null, bool rehearses = false, string source = SourceName.Release, int number = 1)
    {
        var order = new PatchOrder(mode, [], "admin") { Source = source, Protection = protection, Rehearse = rehearses };
        var route = new PatchRoute(Some.Pve1, new(100 + number), "web", PlatformFamily.Debian);
        return order.At(Some.Id(number), Some.Cluster, route, Some.Script, Some.Noon);
    }

    /// <summary>A good end whose document has the step from 12 to 13, and these members in <c>release</c>.</summary>
    public static JobReport Report(PatchMode mode, string release = "") => new(Some.Id(1), JobOutcome.Succeeded, null)
    {
        StartedAt = Some.Noon,
        StandardOutput = Some.Findings(mode is PatchMode.Apply ? "apply" : "dry-run", Step)[..^1]
            + $$""","release":{{{release}} "from":"12","to":"13"} }""",
    };

    public static OperationRecord End(OutboxEntry entry, JobReport report) =>
        OperationMachine.Report(entry.Operation, report, Some.Noon.AddHours(1));
}
