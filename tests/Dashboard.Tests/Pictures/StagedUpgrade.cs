using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Dashboard.Tests.Pictures;

/// <summary>A cluster between Proxmox VE 8 and 9, whose hosts answer the upgrade check in four ways.</summary>
internal static class StagedUpgrade
{
    private const string Passes = "PASS: the cluster has quorum\nSKIP: no Ceph is installed\n";
    private const string Guests = "WARN: 4 guests run here. Move or stop them before the upgrade.\n";
    private const string Boot = "FAIL: The package systemd-boot is installed, and is not needed.\n\tRemove it: apt remove systemd-boot\n";

    private static readonly (string Name, string Version, string Output)[] Hosts =
    [
        ("pve1", "9.2.11", $"{Passes}= SUMMARY =\nWARNINGS: 0\nFAILURES: 0\n"),
        ("pve2", "8.4.14", $"{Passes}{Guests}= SUMMARY =\nWARNINGS: 1\nFAILURES: 0\n"),
        ("pve3", "8.4.14", $"{Passes}{Guests}{Boot}= SUMMARY =\nWARNINGS: 1\nFAILURES: 1\n"),
        ("pve4", "8.4.14", Passes),
    ];

    /// <summary>The cluster, with all its hosts checked.</summary>
    public static async Task Checked(StagedFleet fleet)
    {
        await AddCluster(fleet);
        await fleet.Send("POST", "/api/upgrade-checks", "{}");
        await AnswerChecks(fleet);
    }

    public static async Task AddCluster(StagedFleet fleet)
    {
        await fleet.AddCluster("home", [.. Hosts.Select(host => new StagedHost(host.Name, []))]);
        MemberSeen[] members = [.. Hosts.Select(host => new MemberSeen(NodeName.Parse(host.Name), true, 1))];
        foreach (var (name, version, _) in Hosts)
        {
            var healthy = Some.Healthy(fleet[name]);
            await fleet[name].ReportInventory(healthy with
            {
                PveVersion = $"pve-manager/{version}/0",
                Cluster = healthy.Cluster! with { Members = members, Clustered = true },
                Capabilities = Capability.All,
                IntervalSeconds = 600,
            });
        }
    }

    public static async Task AnswerChecks(StagedFleet fleet)
    {
        foreach (var (name, _, output) in Hosts)
        {
            var job = await fleet[name].TakeOwn<Diagnose>();
            await fleet[name].Report(new(job.Id, JobOutcome.Succeeded, null) { StandardOutput = output });
        }
    }
}
