namespace NannyOrleans.Lab.RealCeph;

/// <summary>One daemon of a real Ceph.</summary>
/// <param name="Kind">One of <see cref="Kinds"/>.</param>
/// <param name="Id">An OSD's number, else the name of its host.</param>
/// <param name="Host">Where it runs.</param>
internal sealed record CephDaemon(string Kind, string Id, PlannedHost Host)
{
    /// <summary>The kinds there are, in the order in which they start.</summary>
    public static string[] Kinds { get; } = ["mon", "mgr", "osd", "mds"];

    /// <summary>As Ceph and Proxmox VE name it: <c>mon.pve1</c>, <c>osd.0</c>.</summary>
    public string Name => $"{Kind}.{Id}";

    /// <summary>As systemd names it, without <c>.service</c>.</summary>
    public string Unit => $"ceph-{Kind}@{Id}";

    /// <summary>Its data, on its host.</summary>
    public string Folder => $"/var/lib/ceph/{Kind}/ceph-{Id}";

    /// <summary>All that a plan asks for; none unless its Ceph is real. Of three hosts, the first has the OSDs 0, 3, 6.</summary>
    public static IReadOnlyList<CephDaemon> Of(LabPlan plan)
    {
        if (plan.Ceph is not { IsReal: true } ceph) { return []; }
        var hosts = plan.Hosts.Where(host => ceph.IsOn(host.Name)).ToList();
        if (hosts.Count is 0) { throw new LabFailure($"the line `ceph` names no host of this lab: {ceph.Hosts}"); }
        return
        [
            .. hosts.Select(host => new CephDaemon("mon", host.Name, host)),
            .. Named(ceph.Managers).Select(host => new CephDaemon("mgr", host.Name, host)),
            .. Enumerable.Range(0, hosts.Count * ceph.Osds).Select(id => new CephDaemon("osd", $"{id}", hosts[id % hosts.Count])),
            .. Named(ceph.MetadataServers).Select(host => new CephDaemon("mds", host.Name, host)),
        ];

        IEnumerable<PlannedHost> Named(string names) => names.Length is 0 ? hosts.Take(2) : names.Split(',').Distinct().Select(Host);

        PlannedHost Host(string name) =>
            hosts.Find(host => host.Name == name) ?? throw new LabFailure($"`{name}` in the line `ceph` is no host with Ceph");
    }
}
