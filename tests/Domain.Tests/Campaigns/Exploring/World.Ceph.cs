using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Tests.Campaigns.Exploring;

/// <summary>What an update does to Ceph, where agents know its daemons. Each node has one OSD, which starts in its own time.</summary>
public enum CephUpdate
{
    /// <summary>Agents know no daemons.</summary>
    None,

    /// <summary>The node needs a reboot.</summary>
    Reboot,

    /// <summary>Only its OSD runs old code.</summary>
    OldCode,
}

internal sealed partial record World
{
    /// <summary>The nodes whose OSD is down, as bits.</summary>
    public int OsdsDown { get; init; }

    /// <summary>The nodes whose OSD has <c>noout</c>, as bits.</summary>
    public int OsdFlags { get; init; }

    /// <summary>The nodes whose OSD runs old code, as bits.</summary>
    public int OldOsds { get; init; }

    private bool HasOsds => Model.Osds is not CephUpdate.None;

    private string CephKey => HasOsds ? $"{OsdsDown},{OsdFlags},{OldOsds}" : string.Empty;

    private IEnumerable<(string, Func<World>)> CephWorks() => Enumerable.Range(0, Nodes.Length)
        .Where(node => Nodes[node].Up && Has(OsdsDown, node))
        .Select(node => ($"the OSD of n{node} starts", (Func<World>)(() => this with { OsdsDown = OsdsDown & ~(1 << node) })));

    private World StopOsd(int node) => HasOsds ? this with { OsdsDown = OsdsDown | (1 << node), OldOsds = OldOsds & ~(1 << node) } : this;

    private World Flag(bool isSet)
    {
        if (Campaign.CephOsds is not { } osds)
        {
            return this with { CephFlag = isSet };
        }

        var bits = osds.Sum(osd => 1 << (osd[^1] - '0'));
        return this with { OsdFlags = isSet ? OsdFlags | bits : OsdFlags & ~bits };
    }

    private NodePicture WithOsd(NodePicture heard, int node)
    {
        if (!HasOsds)
        {
            return heard;
        }

        string[] checks = [.. OsdsDown is 0 ? [] : new[] { "OSD_DOWN: osds down" }, .. OsdFlags is 0 ? [] : new[] { "OSD_FLAGS: set" }];
        var flags = Enumerable.Range(0, Nodes.Length).Where(one => Has(OsdFlags, one)).Select(one => new CephFlag("noout", $"osd.{one}"));
        var isOld = Has(OldOsds, node);
        return heard with
        {
            Sees = heard.Sees! with { Ceph = new(checks is [] ? "HEALTH_OK" : "HEALTH_WARN", checks, null) { Flags = [.. flags] } },
            KnowsCephDaemons = true,
            AnswersTakeDown = true,
            TakeDownAt = heard.At,
            Ceph = new([new($"osd.{node}", !Has(OsdsDown, node)) { HasNoOut = Has(OsdFlags, node) }]),
            RebootRequired = heard.RebootRequired is true || isOld,
            NeedsOnlyCeph = isOld,
            OldCephDaemons = isOld ? [$"osd.{node}"] : null,
        };
    }

    private static bool Has(int bits, int node) => (bits & (1 << node)) is not 0;
}
