using System.Text.Json.Nodes;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Compliance;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Tests.Simulation.PlayedFeeds;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>A host's kernel on its way from a check to a search and to the report.</summary>
public sealed class HostKernelTests
{
    private const string Cve = "CVE-2099-1000";
    private const string Source = "proxmox-kernel-6.17";

    private static readonly PackageSystem Debian = new(PlatformFamily.Debian, "debian", "12", "bookworm", false);
    private static readonly InstalledPackage Bash = new("bash", "1", "bash", "1", PackageOrigin.Distribution);

    [Fact]
    public async Task It_is_judged_by_Ubuntus_advisories_where_they_are_and_is_overdue_without_updates_until_that_is_accepted()
    {
        await using var fleet = await InProcessFleet.Start(string.Empty);
        var cluster = fleet.Grains.GetGrain<IClusterGrain>((await fleet.AddCluster(1, Guest("web"), Guest("db"))).Value);
        var advisories = fleet.Grains.GetGrain<IAdvisoriesGrain>(0);
        var image = new InstalledPackage("proxmox-kernel-6.17.4-1-pve", "6.17.4-1", Source, "6.17.4-1", PackageOrigin.Proxmox);
        var plain = new PackageList(string.Empty, Debian, [Bash], []);
        Finds("web", plain);
        Finds("db", plain);
        Finds("pve1", plain with
        {
            Packages = [Bash, image with { Kernel = "6.17.4-1-pve" }],
            Changelogs = [new(Source, "6.17.4-1", new(2025, 12, 3), "6.17.0-9.9", [])],
            KernelOffers = [new("6.17", null)],
        });
        await fleet.Batch(PatchMode.DryRun);
        await fleet.End(await fleet.Install("pve1"));
        await fleet.ConnectHosts();
        fleet.Watches = true;

        // That needs no advisories, and they are still off.
        var late = await Report();
        Assert.Equal(1, late.Totals.Overdue);
        Assert.Equal("It runs the kernel 6.17.4-1-pve, which gets no more updates.", late.Machines[0].Reason);
        Assert.Null(late.Vulnerabilities);
        Assert.Empty(await cluster.ListHoles(new(), []));
        Assert.Equal("pve1", Assert.Single((await cluster.SumHoles([])).Unmaintained).Machine.Name);

        await fleet.Grains.PutFeed(FeedName.Debian, fleet.Now, FeedEntry("linux", Cve, "6.1.150-1"));
        await fleet.Grains.PutExploited(fleet.Now, Cve);

        await fleet.Settle();
        var unknown = await Search();
        Assert.True(unknown.Answers is [{ State: FindingState.NotCovered }]);
        var answer = Assert.Single(unknown.Answers);
        Assert.Equal((0, 2), (unknown.NotAffected, Assert.Single(answer.Machines).Containers));
        Assert.Contains("The kernel of Debian 12 has the fix from 6.1.150-1 on.", answer.Reason);

        await fleet.Grains.PutFeed(FeedName.Ubuntu, fleet.Now, FeedEntry("linux-hwe-6.17", Cve, "6.17.0-8.8~24.04.1", "ubuntu/24.04"));
        var known = await Search();
        Assert.Equal(3, known.NotAffected);
        Assert.Contains("built on Ubuntu's 6.17.0-9.9", Assert.Single(known.Explained).Reason);

        Assert.Equal(1, (await Report()).Totals.Overdue);
        await advisories.Accept(new("1", "NO-UPDATES-KERNEL-6.17", null, "The GPU needs it", fleet.Now.AddDays(1), "anna", fleet.Now));
        await fleet.Settle();
        Assert.Equal(0, (await Report()).Totals.Overdue);

        void Finds(string name, PackageList list)
        {
            var text = PackageListText.Write(list);
            var installed = new JsonObject { ["id"] = PackageListText.IdOf(text), ["text"] = text };
            var findings = new JsonObject { ["installed"] = installed, ["services_to_restart"] = new JsonArray() };
            fleet.OldCode.Findings[name] = findings.ToJsonString();
        }

        async Task<CveAnswers> Search()
        {
            var query = CveMerging.Query(Cve, await advisories.Describe(Cve)) with { Revision = (await advisories.Book()).Revision };
            return await cluster.FindCve(query, []);
        }

        async Task<ComplianceReport> Report() =>
            (await fleet.Grains.GetGrain<IComplianceGrain>(0).Report(new(InProcessFleet.Noon, fleet.Now, null, null, 100))).Value!;
    }
}
