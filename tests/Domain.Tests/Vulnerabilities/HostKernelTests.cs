using System.Globalization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Tests.Vulnerabilities;

/// <summary>The kernel of a host, and Proxmox's other packages. Versions, days and numbers are those of real releases.</summary>
public sealed class HostKernelTests
{
    private const string CopyFail = "CVE-2026-31431";
    private const string Webcam = "CVE-2024-53104";
    private const string Netfilter = "CVE-2024-1086";
    private const string Pedit = "CVE-2026-46331";
    private const string DirtyPipe = "CVE-2022-0847";
    private const string OnlyDebians = "CVE-2099-0001";
    private const string OfQemu = "CVE-2099-0002";
    private const string Trixie = "debian/trixie";

    private static readonly DateTimeOffset Noon = new(2026, 8, 24, 12, 0, 0, TimeSpan.Zero);
    private static readonly PackageSystem Debian = new(PlatformFamily.Debian, "debian", "13", "trixie", false);
    private static readonly MachineName Host = new("pve1", "pve1", ClusterId.Parse("c0123456789abcdef"), IsHost: true);
    private static readonly InstalledPackage Bash = new("bash", "1", "bash", "1", PackageOrigin.Distribution);

    private static readonly ChangelogEntry[] Changelogs =
    [
        Entry("6.8", "6.8.1-1", "2024-04-02", "6.8.0-20.20"),
        Entry("6.8", "6.8.12-7", "2025-01-17", "6.8.0-53.54"),
        Entry("6.8", "6.8.12-9", "2025-03-16", "6.8.0-58.60"),
        Entry("6.8", "6.8.12-12", "2025-07-14", "6.8.0-70.70"),
        Entry("6.8", "6.8.12-22", "2026-04-30", null, CopyFail),
        Entry("6.11", "6.11.11-2", "2025-03-16", "6.11.0-24.24"),
        Entry("6.14", "6.14.11-5", "2025-12-15", "6.14.0-37.37"),
        Entry("6.14", "6.14.11-9", "2026-05-15", null),
        Entry("6.17", "6.17.4-1", "2025-12-03", "6.17.0-9.9"),
        Entry("6.17", "6.17.13-5", "2026-04-30", null, CopyFail),
        Entry("6.17", "6.17.13-8", "2026-05-15", "6.17.0-30.30"),
        Entry("6.17", "6.17.13-21", "2026-07-28", null),
        Entry("7.0", "5.15.19-3", "2022-03-07", null, DirtyPipe),
        Entry("7.0", "7.0.6-2", "2026-05-29", "7.0.0-26.26"),
        Entry("7.0", "7.0.14-9", "2026-08-05", "7.0.0-31.31"),
        Entry("7.0", "7.0.14-14", "2026-08-22", null),
    ];

    // Ubuntu's records leave out the kernels that are not affected, and name a superseded one without a fix.
    private readonly List<AdvisoryEntry> entries =
    [
        new("ubuntu/22.04", "linux", new(Netfilter, "5.15.0-101.111", null)),
        new("ubuntu/24.04", "linux", new(Webcam, "6.8.0-55.57", null)),
        new("ubuntu/24.04", "linux", new(CopyFail, "6.8.0-117.117", null)),
        new("ubuntu/24.04", "linux-hwe-6.11", new(CopyFail, null, null)),
        new("ubuntu/24.04", "linux-hwe-6.17", new(CopyFail, "6.17.0-29.29~24.04.1", null)),
        new("ubuntu/24.04", "linux-hwe-6.17", new("CVE-2099-0003", "6.17.0-30.30~24.04.1", null)),
        new("ubuntu/26.04", "linux", new("CVE-2099-0004", "7.0.0-15.15", null)),
        new("ubuntu/26.04", "linux", new(Pedit, "7.0.0-29.29", null)),
        new(Trixie, "linux", new(Webcam, "6.11.9-1", null)),
        new(Trixie, "linux", new(CopyFail, "6.12.85-1", null)),
        new(Trixie, "linux", new(DirtyPipe, "5.16.11-1", null)),
        new(Trixie, "linux", new(OnlyDebians, null, null)),
        new(Trixie, "qemu", new(OfQemu, "1:10.0.3", null)),
    ];

    private readonly List<PackageList> lists = [];
    private RunningSoftware machine = new(Host.AgentId, null, null) { HasKernel = true };
    private AcceptedRisk[] accepted = [];

    [Theory]
    [InlineData("6.17.13-21", CopyFail, "Proxmox has fixed it in the kernel 6.17.13-5, and 6.17.13-21-pve runs.")]
    [InlineData("6.8.12-22", CopyFail, "Proxmox has fixed it in the kernel 6.8.12-22")] // before Ubuntu
    [InlineData("7.0.14-14", DirtyPipe, "Proxmox has fixed it in the kernel 5.15.19-3")]
    [InlineData("6.8.12-9", Webcam, "built on Ubuntu's 6.8.0-58.60. Ubuntu has fixed it in 6.8.0-55.57.")]
    [InlineData("6.8.12-13", Webcam, "built on Ubuntu's 6.8.0-70.70.")]
    [InlineData("6.17.13-8", "CVE-2099-0003", "Ubuntu has fixed it in 6.17.0-30.30~24.04.1.")]
    [InlineData("7.0.14-14", Pedit, "Ubuntu has fixed it in 7.0.0-29.29.")]
    [InlineData("7.0.14-14", CopyFail, "Ubuntu's kernel 7.0 does not have it.")]
    [InlineData("6.17.13-21", Webcam, "Ubuntu's kernel 6.17 does not have it.")]
    [InlineData("6.8.12-13", Netfilter, "Ubuntu's kernel 6.8 does not have it.")]
    public void A_host_is_not_affected_where_its_changelog_or_Ubuntu_shows_that(string version, string cve, string why)
    {
        Run(version);

        var report = Search(cve);

        Assert.Equal((CveVerdict.NotAffected, 1), (report.Verdict, report.NotAffected));
        Assert.Contains(why, Assert.Single(report.Explained).Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("6.8.12-8", Webcam, "built on Ubuntu's 6.8.0-53.54. Ubuntu's kernel 6.8 has the fix from 6.8.0-55.57 on.")]
    [InlineData("7.0.14-1", Pedit, "from 7.0.0-29.29 on")] // it has the fix of Linux 7.0.13, and nothing says so
    [InlineData("7.0.14-1", CopyFail, "That is Linux 7.0.14, built on Ubuntu's 7.0.0-26.26.")] // newer code than Ubuntu's
    [InlineData("6.11.11-2", CopyFail, "Ubuntu's kernel 6.11 has no fix.")]
    [InlineData("6.14.11-9", CopyFail, "That is Linux 6.14.11")] // nothing of this series is in the feed
    [InlineData("6.8.1-1", Netfilter, "built on Ubuntu's 6.8.0-20.20")] // before Ubuntu's release
    [InlineData("6.8.12-13", OnlyDebians, "The kernel of Debian 13 has no fix.")]
    [InlineData("6.5.13-6", Webcam, "The changelog of this kernel was not read.")]
    public void Else_it_is_neither_affected_nor_not_affected(string version, string cve, string fact)
    {
        Run(version);

        var report = Search(cve);

        Assert.Equal((CveVerdict.Unknown, 0), (report.Verdict, report.NotAffected));
        Assert.Equal(FindingState.NotCovered, Assert.Single(report.Answers).State);
        Assert.Contains(fact, report.Answers[0].Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void The_answer_for_a_pinned_kernel_has_all_that_a_person_needs_to_judge()
    {
        Run("6.8.12-13", "6.17.13-21", "7.0.14-14");

        Assert.Equal(
            "It may be in the kernel 6.8.12-13-pve. That is Linux 6.8.12, built on Ubuntu's 6.8.0-70.70. "
            + "Ubuntu's kernel 6.8 has the fix from 6.8.0-117.117 on. The kernel of Debian 13 has the fix from 6.12.85-1 on. "
            + "Proxmox names a fix in 6.17.13-5. Proxmox does not name all its fixes.",
            Assert.Single(Search(CopyFail).Answers).Reason);
    }

    [Fact]
    public void A_newer_kernel_with_Ubuntus_fix_is_named_and_counts_once_it_runs()
    {
        Run("6.8.12-8", "6.8.12-12");
        Assert.Contains("The kernel 6.8.12-9 has Ubuntu's fix.", Assert.Single(Search(Webcam).Answers).Reason, StringComparison.Ordinal);

        machine = machine with { Kernel = "6.8.12-12-pve" };
        Assert.Equal(CveVerdict.NotAffected, Search(Webcam).Verdict);
    }

    [Fact]
    public void A_later_fix_of_Proxmox_outweighs_an_earlier_one_and_Ubuntus()
    {
        Run("6.8.12-9");
        ChangelogEntry[] twice =
            [Entry("6.8", "6.8.12-8", "2025-01-24", null, Webcam), Entry("6.8", "6.8.12-10", "2025-04-18", null, Webcam)];
        Change(list => list with { Changelogs = [.. list.Changelogs, .. twice] });

        Assert.Equal(CveVerdict.Unknown, Search(Webcam).Verdict);
    }

    [Fact]
    public void Without_Ubuntus_advisories_the_changelog_answers_or_the_answer_says_how_to_get_them()
    {
        entries.RemoveAll(entry => entry.Release is not Trixie);
        Run("6.17.13-21");

        Assert.Equal((CveVerdict.NotAffected, FacetState.Fine), (Search(CopyFail).Verdict, Judged().State));
        Assert.EndsWith("nannyctl advisories download ubuntu", Assert.Single(Search(Webcam).Answers).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Another_package_of_Proxmox_is_not_affected_once_the_version_that_names_the_number_runs()
    {
        var qemu = new InstalledPackage("pve-qemu-kvm", "10.0.2-3", "pve-qemu-kvm", "10.0.2-3", PackageOrigin.Proxmox);
        var server = new InstalledPackage("qemu-server", "9.0.1", "qemu-server", "9.0.1", PackageOrigin.Proxmox);
        Run("7.0.14-14");
        var plain = lists[0];
        Change(list => list with { Packages = [.. plain.Packages, qemu, server] });
        Assert.Equal(CveVerdict.Unknown, Search(OfQemu).Verdict);

        Add(plain with
        {
            Packages = [.. plain.Packages, qemu with { Version = "10.0.2-5", SourceVersion = "10.0.2-5" }, server],
            Changelogs = [new(qemu.Source, "10.0.2-4", null, null, [OfQemu, CopyFail])],
        });
        Assert.Equal("Proxmox has fixed it in pve-qemu-kvm 10.0.2-4.", Assert.Single(Search(OfQemu).Explained).Reason);
        Assert.Equal(CveVerdict.Unknown, Search(CopyFail).Verdict);

        machine = machine with { RunsUnlistedCode = true };
        Assert.Equal(CveVerdict.Unknown, Search(OfQemu).Verdict);
        machine = machine with { RunsUnlistedCode = false, OldSince = machine.Lists!.Seen[0].Since };
        Assert.Equal(CveVerdict.Unknown, Search(OfQemu).Verdict);
    }

    [Theory]
    [InlineData("6.8.12-8", Webcam, 0, 2)]
    [InlineData("6.8.12-9", Webcam, 3, 0)]
    [InlineData("6.8.12-8", OfQemu, 3, 0)]
    public void Containers_share_the_answer_about_their_hosts_kernel(string version, string cve, int notAffected, int beside)
    {
        Run(version);

        var report = Search(cve, containers: 2);

        Assert.Equal((notAffected, beside), (report.NotAffected, report.Answers.Sum(answer => answer.Machines[0].Containers)));
    }

    [Fact]
    public void A_kernel_that_no_repository_offers_needs_work_unless_a_person_accepts_that()
    {
        Run("6.8.12-13", "6.17.13-21", "7.0.14-14");
        Change(list => list with { KernelOffers = [new("6.8", null), new("6.17", "6.17.13-21"), new("7.0", "7.0.14-14")] });

        Assert.Equal((FacetState.NeedsWork, FacetCode.NoUpdates), (Judged().State, Judged().Code));
        Assert.StartsWith("It runs the kernel 6.8.12-13-pve, which gets no more updates.", Judged().Reason, StringComparison.Ordinal);
        var id = Assert.Single(FindingSums.Of([(Host, Findings(Noon))]).Unmaintained).Software.Id;
        Assert.Equal("NO-UPDATES-KERNEL-6.8", id);

        accepted = [new("a", "NO-UPDATES-KERNEL-6.5", null, "GPU", Noon.AddDays(1), "admin", Noon)];
        Assert.Equal(FacetState.NeedsWork, Judged().State);
        accepted = [accepted[0] with { Cve = id, AgentId = Host.AgentId }];
        Assert.Equal((FacetState.Fine, "no known fix is missing, 1 accepted, 1 package not covered"), (Judged().State, Judged().Summary));
        Assert.Empty(FindingSums.Of([(Host, Findings(Noon))]).Unmaintained);
        Assert.Equal(FacetState.NeedsWork, VulnerabilityVerdict.Of(Findings(Noon.AddDays(1))).State);

        accepted = [];
        machine = machine with { Kernel = "7.0.14-14-pve" };
        Assert.Equal(FacetState.Fine, Judged().State);
    }

    [Fact]
    public void That_needs_no_advisories_and_all_else_stays_off_without_them()
    {
        Run("6.8.12-13");
        Change(list => list with { KernelOffers = [new("6.8", null)] });
        Facet Off(params AcceptedRisk[] risks)
        {
            var kept = lists.Select(UnmaintainedSoftware.PartOf).ToDictionary(list => list.Id);
            return VulnerabilityVerdict.Of(new FindingMatcher(new() { Accepted = risks }, new([])) { Lists = kept }.Of(machine, Noon));
        }

        Assert.Equal((FacetState.NeedsWork, FacetCode.NoUpdates), (Off().State, Off().Code));
        Assert.Matches("^It runs the kernel 6.8.12-13-pve.*NO-UPDATES-KERNEL-6.8.*Advisories are off", Off().Reason);
        var risk = new AcceptedRisk("a", "NO-UPDATES-KERNEL-6.8", null, "GPU", Noon.AddDays(1), "admin", Noon);
        Assert.Equal(VulnerabilityVerdict.Off, Off(risk));
        Change(list => list with { KernelOffers = [new("6.8", "6.8.12-13")] });
        Assert.Equal(VulnerabilityVerdict.Off, Off());
    }

    [Theory]
    [InlineData("6.11.11-2", "6.11.11-2", FacetState.NeedsWork)] // still offered, and 17 months behind
    [InlineData("6.11.11-2", "6.11.11-3", FacetState.Fine)] // an update whose changelog was not fetched
    [InlineData("6.14.11-9", "6.14.11-9", FacetState.Fine)] // 99 days behind
    [InlineData("6.17.4-2", "6.17.13-21", FacetState.Fine)]
    [InlineData("6.17.13-21", "6.17.4-2", FacetState.NeedsWork)] // only older ones are offered
    public void A_series_that_is_offered_gets_updates_until_it_is_half_a_year_behind(string version, string offered, FacetState state)
    {
        Run(version, "7.0.14-14");
        Change(list => list with { KernelOffers = [new(SeriesOf(version), offered)] });

        Assert.Equal(state, Judged().State);
    }

    [Fact]
    public void A_held_series_stops_being_green_although_no_newer_one_is_installed()
    {
        Run("6.14.11-9");
        Change(list => list with { KernelOffers = [new("6.14", "6.14.11-9")] });
        var matcher = Matcher();
        var lastFix = new DateTimeOffset(lists[^1].Changelogs.Max(entry => entry.Day)!.Value, default, TimeSpan.Zero);

        Assert.Null(matcher.Of(machine, lastFix.AddDays(180)).Counts.Unmaintained);
        Assert.NotNull(matcher.Of(machine, lastFix.AddDays(181)).Counts.Unmaintained);
    }

    [Theory]
    [InlineData(true, "6.9.0-060900-generic", FacetState.NeedsWork)]
    [InlineData(true, "6.10.3-own", FacetState.NeedsWork)] // in no package
    [InlineData(false, "6.9.0-060900-generic", FacetState.Fine)]
    public void That_holds_for_each_machine_with_a_kernel(bool hasKernel, string running, FacetState state)
    {
        var image = new InstalledPackage("linux-image-mainline", "6.9.0-060900", "linux", "6.9.0-060900", PackageOrigin.Other);
        Add(new(string.Empty, Debian, [Bash, image with { Kernel = "6.9.0-060900-generic" }], []) { KernelOffers = [new("6.9", null)] });
        machine = machine with { HasKernel = hasKernel, Kernel = running };

        Assert.Equal(state, Judged().State);
    }

    [Theory]
    [InlineData("kernel-6.8", "NO-UPDATES-KERNEL-6.8")]
    [InlineData("nginx", "NO-UPDATES-NGINX")]
    [InlineData("libstdc++6:i386", "NO-UPDATES-LIBSTDC-6-I386")]
    public void The_id_of_software_without_updates_can_be_typed_as_a_number(string name, string id)
    {
        Assert.Equal(id, UnmaintainedSoftware.IdOf(name));
        Assert.Equal(id, CveNumbers.Read(id.ToLowerInvariant()).Value);
    }

    private static ChangelogEntry Entry(string series, string version, string day, string? ubuntuBase, params string[] cves) =>
        new($"proxmox-kernel-{series}", version, DateOnly.Parse(day, CultureInfo.InvariantCulture), ubuntuBase, cves);

    private static string SeriesOf(string version) => string.Join('.', version.Split('.')[..2]);

    // The first of these kernels runs. Each brings its changelog up to its own version.
    private void Run(params string[] versions)
    {
        var order = VersionOrder.Of(PlatformFamily.Debian);
        var images = Array.ConvertAll(versions, version => new InstalledPackage(
            $"proxmox-kernel-{version}-pve-signed", version, $"proxmox-kernel-{SeriesOf(version)}", version, PackageOrigin.Proxmox)
        {
            Kernel = $"{version}-pve",
        });
        var installed = Changelogs.Where(
            entry => images.Any(image => image.Source == entry.Source && order.Compare(entry.Version, image.Version) <= 0));
        Add(new(string.Empty, Debian, [Bash, .. images], []) { Changelogs = [.. installed] });
        machine = machine with { Kernel = images[0].Kernel };
    }

    private void Add(PackageList list)
    {
        lists.Add(list with { Id = $"{lists.Count}" });
        machine = machine with { Lists = new([.. lists.Select((seen, number) => new ListSeen(seen.Id, Noon.AddHours(number - 9)))], Noon) };
    }

    private void Change(Func<PackageList, PackageList> change) => lists[^1] = change(lists[^1]);

    private FindingMatcher Matcher()
    {
        Feed[] feeds = [new(FeedName.Debian, "1", Noon, [Trixie], 1), new(FeedName.Exploited, "2", Noon, [], 1)];
        var data = new AdvisoryData([]);
        data.Add(Trixie, Bash.Source, []);
        var container = new PackageList("container", Debian, [Bash], []);
        return new(new() { Feeds = feeds, Accepted = accepted }, data) { Lists = lists.Append(container).ToDictionary(list => list.Id) };
    }

    private MachineFindings Findings(DateTimeOffset hour) => Matcher().Of(machine, hour);

    private Facet Judged() => VulnerabilityVerdict.Of(Findings(Noon));

    private CveReport Search(string cve, int containers = 0)
    {
        var matcher = Matcher();
        var guests = Enumerable.Range(100, containers).Select(vmid => Host with { AgentId = $"{vmid}", IsHost = false }).ToArray();
        var guest = new RunningSoftware("guest", new([new("container", Noon)], Noon), null);
        (MachineName Name, MachineFindings Holes)[] machines =
            [(Host, matcher.Of(machine, Noon)), .. guests.Select(name => (name, matcher.Of(guest, Noon)))];

        var feeds = entries.GroupBy(entry => entry.Release is Trixie).Where(feed => feed.Any(entry => entry.Advisory.Cve == cve));
        CveText[] texts = [.. feeds.Select(TextOf)];
        var search = new CveSearch(CveMerging.Query(cve, texts), matcher.Data)
        {
            Hosts = guests.ToDictionary(name => name.AgentId, _ => Host.AgentId),
        };
        foreach (var (release, source) in search.Needs(machines.Select(one => one.Holes)))
        {
            var ofRelease = entries.FindAll(entry => entry.Release == release);
            if (ofRelease.Count > 0)
            {
                matcher.Data.Add(release, source, [.. ofRelease.Where(entry => entry.Source == source).Select(entry => entry.Advisory)]);
            }
        }

        return CveMerging.Of(cve, matcher.Book!, texts, [search.Of(machines)], HeldFixes.None, Noon);

        CveText TextOf(IEnumerable<AdvisoryEntry> feed) =>
            new(cve, null, [.. feed.Where(entry => entry.Advisory.Cve == cve).Select(entry => entry.Source)])
            {
                Releases = [.. feed.Select(entry => entry.Release).Distinct()],
            };
    }
}
