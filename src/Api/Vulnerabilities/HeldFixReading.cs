using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Vulnerabilities;

/// <summary>Reads the holds that may keep fixes out.</summary>
internal static class HeldFixReading
{
    /// <summary>Reads the holds for some findings. Members are looked for only of the groups that hold one of their packages.</summary>
    /// <param name="grains">The control plane.</param>
    /// <param name="findings">The vulnerabilities.</param>
    /// <param name="part">The clusters and machines that have them.</param>
    /// <param name="now">The server's clock.</param>
    public static async Task<HeldFixes> HoldsOf(
        this IGrainFactory grains, IEnumerable<Finding> findings, IReadOnlyList<ClusterId> part, DateTimeOffset now)
    {
        var fixable = findings.Where(finding => finding.State is FindingState.Fixable)
            .DistinctBy(finding => string.Join(' ', finding.Packages)).ToArray();
        if (fixable is [])
        {
            return HeldFixes.None;
        }

        var own = await grains.GetGrain<IPackageExceptionsGrain>(0).All();
        var groups = await grains.ReadGroups();
        var holding = groups.All.Where(group => fixable.Any(finding => HeldFixes.Covers(group.HeldPackages, finding))).ToArray();
        var members = await grains.MembersOf([.. holding.Select(group => group.Members)], part);
        var ofGroups =
            from pair in holding.Zip(members)
            from member in pair.Second
            from name in pair.First.HeldPackages
            select (Member: member, Name: name);
        return new(own, ofGroups.ToLookup(held => held.Member, held => held.Name), now);
    }

    // The agent inside a VM is a member also when only its VM is, and that VM may be in a cluster that the caller does not see.
    private static async Task<string[][]> MembersOf(this IGrainFactory grains, string[] filters, IReadOnlyList<ClusterId> part)
    {
        if (filters is [])
        {
            return [];
        }

        var inside = new Dictionary<string, string>();
        if (part.Any(id => id.IsMachine))
        {
            part = await grains.SeenClusters(ClusterScope.All);
            var vms = await grains.List(new AgentQuery("vm_agent!=null", Sort: null, Take: null, Deleted: false), part);
            inside = vms.Rows.OfType<GuestRow>().ToDictionary(vm => vm.Id, vm => vm.VmAgent!);
        }

        var pages = await Task.WhenAll(filters.Select(filter =>
            grains.List(new AgentQuery(filter, Sort: null, Take: 0, Deleted: false) { WithIds = true }, part)));
        return [.. pages.Select(page => page.Ids.Select(id => inside.GetValueOrDefault(id, id)).Distinct().ToArray())];
    }
}
