using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Tests.Vulnerabilities;

public sealed class MatchingTests
{
    private const string One = "CVE-2099-0001";
    private const string Two = "CVE-2099-0002";

    private static readonly DateTimeOffset Noon = new(2026, 11, 23, 12, 0, 0, TimeSpan.Zero);
    private static readonly PackageSystem Debian = new(PlatformFamily.Debian, "debian", "12", "bookworm", false);
    private static readonly PackageSystem Alpine = new(PlatformFamily.Alpine, "alpine", "3.22.1", null, false);
    private static readonly PackageSystem Alma = new(PlatformFamily.Rhel, "almalinux", "9.6", null, true);
    private static readonly MachineName Name = new("web", "web", ClusterId.Parse("c0123456789abcdef"), IsHost: false);

    private readonly List<AdvisoryEntry> entries = [];
    private readonly List<CveText> exploited = [];
    private readonly List<PackageList> lists = [];
    private RunningSoftware machine = new("web", null, null);
    private AdvisoryData data = new([]);
    private AdvisoryBook book = new()
    {
        Feeds =
        [
            new(FeedName.Debian, "1", Noon, ["debian/bookworm", "debian/trixie"], 1), new(FeedName.Exploited, "2", Noon, [], 1),
            new(FeedName.Alpine("3.22", "main"), "3", Noon, ["alpine/3.22"], 1),
            new(FeedName.Alpine("3.22", "community"), "4", Noon, ["alpine/3.22"], 1),
        ],
    };

    [Theory]
    [InlineData("3.0.9-1", "3.0.11-1~deb12u2", FindingState.Fixable, FacetState.NeedsWork)]
    [InlineData("3.0.11-1~deb12u1", "3.0.11-1~deb12u2", FindingState.Fixable, FacetState.NeedsWork)]
    [InlineData("3.0.11-1~deb12u2", "3.0.11-1~deb12u2", FindingState.NotAffected, FacetState.Fine)]
    [InlineData("1:1.0-1", "3.0.11-1", FindingState.NotAffected, FacetState.Fine)]
    [InlineData("3.0.11-1", null, FindingState.NoFix, FacetState.Fine)]
    public void The_source_version_decides(string installed, string? fix, FindingState state, FacetState facet)
    {
        Advise("openssl", One, fix);
        Install(Debian, new InstalledPackage("libssl3", "9:99+b1", "openssl", installed, PackageOrigin.Distribution));
        Assert.Equal((state, facet), (Search(One), Judged().State));
    }

    [Fact]
    public void Another_release_and_another_origin_get_none_of_its_advisories()
    {
        Advise("qemu", One, "9", "debian/trixie");
        Advise("zfs-linux", Two, "9");
        Install(Debian, Package("qemu"), Package("zfs-linux") with { Origin = PackageOrigin.Proxmox });
        Assert.Equal((FindingState.NotAffected, FindingState.NotCovered), (Search(One), Search(Two)));
        Assert.Equal("no known fix is missing, 1 package not covered", Judged().Summary);
    }

    [Theory]
    [InlineData("qemu", "pve-qemu-kvm", FindingState.NotCovered)]
    [InlineData("docker.io", "docker-ce", FindingState.NotCovered)]
    [InlineData("runc", "containerd.io", FindingState.NotCovered)]
    [InlineData("openssl", "pve-qemu-kvm", FindingState.NotAffected)]
    public void A_build_of_others_under_another_name_is_never_clean(string source, string installed, FindingState state)
    {
        Advise(source, One, "9");
        Install(Debian, Package("bash"), Package(installed) with { Origin = PackageOrigin.Other });
        Assert.Equal(state, Search(One));
    }

    [Fact]
    public void An_exploited_hole_is_urgent_with_a_fix_until_it_is_accepted_and_again_when_that_ends()
    {
        Advise("sudo", One, "2");
        exploited.Add(new(One, null, []) { ExploitedSince = new(2026, 11, 1) });
        Install(Debian, Package("sudo") with { IsHeld = true });
        Assert.Equal((FacetState.Urgent, FindingState.Held), (Judged().State, Search(One)));
        Assert.Equal($"Known to be exploited: {One} in sudo. Install the fix. The data is from 2026-11-23.", Judged().Reason);

        book = book with { Accepted = [new("a", One, "other", "no users", Noon.AddDays(1), "admin", Noon)] };
        Assert.Equal(FacetState.Urgent, Judged().State);
        book = book with { Accepted = [book.Accepted[0] with { AgentId = "web" }] };
        var matcher = Matcher();
        var accepted = matcher.Of(machine, Noon);
        Assert.Equal((FacetState.Fine, 1), (VulnerabilityVerdict.Of(accepted).State, accepted.Counts.Accepted));
        Assert.Equal(FindingState.Held, Search(One));
        var later = matcher.Of(machine, Noon.AddDays(1));
        Assert.Equal(FacetState.Urgent, VulnerabilityVerdict.Of(later).State);
        Assert.NotEqual(accepted.Counts.Mark, later.Counts.Mark);
    }

    [Fact]
    public void An_exploited_hole_without_a_fix_needs_a_person()
    {
        Advise("sudo", One, null);
        exploited.Add(new(One, null, []) { ExploitedSince = new(2026, 11, 1) });
        Install(Debian, Package("sudo"));
        Assert.Equal((FacetState.NeedsWork, FacetCode.Exploited), (Judged().State, Judged().Code));
    }

    [Fact]
    public void Data_that_turns_old_makes_a_kept_answer_unknown()
    {
        Advise("sudo", One, "1");
        Install(Debian, Package("sudo"));
        var matcher = Matcher();
        Assert.Equal(FacetState.Fine, VulnerabilityVerdict.Of(matcher.Of(machine, Noon.AddDays(7))).State);
        var old = VulnerabilityVerdict.Of(matcher.Of(machine, Noon.AddDays(7).AddHours(1)));
        Assert.Equal((FacetState.Unknown, "advisories are too old"), (old.State, old.Summary));
    }

    [Theory]
    [InlineData("debian", "10", "buster", null, "do not cover Debian 10")]
    [InlineData("debian", null, "trixie", null, "no advisories for Debian trixie")]
    [InlineData("ubuntu", "24.04", "noble", null, "missing: Ubuntu's advisories")]
    [InlineData("devuan", "5", "daedalus", null, "no advisories for Devuan 5")]
    [InlineData("alpine", "3.22.0_alpha1", null, null, "no advisories for Alpine")]
    [InlineData("alpine", "3.22.1", null, "alpine-3.22-community", "missing: the advisories alpine-3.22-community")]
    public void A_system_without_all_its_data_is_unknown(string id, string? version, string? codename, string? without, string reason)
    {
        Advise("sudo", One, "1");
        book = book with { Feeds = [.. book.Feeds.Where(feed => feed.Name != without)] };
        Install(Debian with { Id = id, VersionId = version, Codename = codename }, Package("sudo"));
        Assert.Equal(FacetState.Unknown, Judged().State);
        Assert.Contains(reason, Judged().Reason, StringComparison.Ordinal);
        Assert.NotEqual(FindingState.NotAffected, Search(One));
    }

    [Theory]
    [InlineData(true, "missing: CISA's list")]
    [InlineData(false, "older than a week: CISA's list")]
    public void Without_CISAs_list_a_machine_is_not_fine_and_a_search_still_answers(bool isMissing, string reason)
    {
        Advise("sudo", One, "1");
        Feed[] old = isMissing ? [] : [new(FeedName.Exploited, "2", Noon.AddDays(-8), [], 1)];
        book = book with { Feeds = [book.Feeds[0], .. old] };
        Install(Debian, Package("sudo"));
        Assert.Equal((FacetState.Unknown, FindingState.NotAffected), (Judged().State, Search(One)));
        Assert.Contains(reason, Judged().Reason, StringComparison.Ordinal);
        var report = CveMerging.Of(One, book, [new(One, null, ["sudo"])], [new([], NotAffected: 1)], HeldFixes.None, Noon);
        Assert.Equal((CveVerdict.NotAffected, true), (report.Verdict, report.IsExploitedUnknown));

        machine = machine with { HasKernel = true };
        Assert.Equal(FindingState.Unknown, Search(One));
    }

    [Fact]
    public void A_list_or_advisories_that_were_not_read_are_never_clean()
    {
        Install(Debian, Package("sudo"));
        Assert.Equal(FacetState.Unknown, VulnerabilityVerdict.Of(FindingMatcher.Unread().Of(machine, Noon)).State);
        Assert.NotNull(new FindingMatcher(book, new([])).Of(machine, Noon).Doubt);
        Assert.NotNull(new FindingMatcher(book, new([])) { Lists = lists.ToDictionary(list => list.Id) }.Of(machine, Noon).Doubt);
        Assert.Equal(FindingState.Unknown, Search("CVE-2099-9999"));
    }

    [Fact]
    public void A_fix_is_open_while_code_runs_that_started_before_it()
    {
        Advise("openssl", One, "2");
        Install(Debian, Package("openssl"));
        Install(Debian, Package("openssl", "2"));
        Assert.Equal(FindingState.NotAffected, Search(One));
        machine = machine with { OldSince = machine.Lists!.Seen[1].Since.AddMinutes(-1) };
        Assert.Equal((FindingState.OldCode, FacetCode.OldCode), (Search(One), Judged().Code));
        machine = machine with { IsOldCodeUnseen = true };
        Assert.Equal((FindingState.Unknown, FacetState.Unknown), (Search(One), Judged().State));
        machine = machine with { OldSince = machine.Lists!.Seen[1].Since.AddMinutes(1), IsOldCodeUnseen = false };
        Assert.Equal(FindingState.NotAffected, Search(One));
        machine = machine with { OldSince = null, RunsUnlistedCode = true };
        Advise("nginx", Two, "2");
        Assert.Equal((FindingState.Unknown, FindingState.NotAffected, FacetState.Unknown), (Search(One), Search(Two), Judged().State));
    }

    [Fact]
    public void Old_code_counts_also_when_the_update_has_renamed_its_package()
    {
        Advise("openssl", One, "2");
        Install(Debian, Package("libssl3") with { Source = "openssl" });
        Install(Debian, Package("libssl3t64", "2") with { Source = "openssl" });
        machine = machine with { OldSince = machine.Lists!.Seen[1].Since.AddMinutes(-1) };
        Assert.Equal(FindingState.OldCode, Search(One));
    }

    [Fact]
    public void A_kernel_that_is_not_known_is_not_called_unaffected()
    {
        Advise("linux", One, "2");
        Install(Debian, Package("tar"));
        machine = machine with { HasKernel = true };
        Assert.Equal(FindingState.Unknown, Search(One));
    }

    [Fact]
    public void A_number_of_the_kernel_and_of_another_package_finds_a_third_party_build_of_that()
    {
        Advise("linux", One, "2");
        Advise("qemu", One, "2");
        Install(Debian, Package("tar"), Package("pve-qemu-kvm") with { Origin = PackageOrigin.Proxmox });
        Assert.Equal(FindingState.NotCovered, Search(One));
    }

    [Fact]
    public void The_old_feed_of_a_release_that_has_ended_is_no_doubt_about_all_machines()
    {
        book = book with { Feeds = [.. book.Feeds, new(FeedName.Alpine("3.17", "main"), "5", Noon.AddYears(-1), ["alpine/3.17"], 1)] };
        Assert.Null(FeedFreshness.Of(book, Noon));
        Assert.NotNull(FeedFreshness.Of(book, Noon.AddDays(8)));
    }

    [Theory]
    [InlineData(false, null, FindingState.NotAffected, FindingState.NotAffected)]
    [InlineData(true, "6.1.0-1-amd64", FindingState.OldCode, FindingState.Fixable)]
    [InlineData(true, "6.1.0-2-amd64", FindingState.NotAffected, FindingState.Fixable)]
    [InlineData(true, "6.9.9-own", FindingState.Unknown, FindingState.Unknown)]
    [InlineData(true, null, FindingState.Unknown, FindingState.Unknown)]
    public void Only_the_kernel_that_runs_counts(bool hasKernel, string? running, FindingState first, FindingState second)
    {
        Advise("linux", One, "2");
        Advise("linux", Two, "3");
        Install(
            Debian,
            Package("linux-libc-dev", "0") with { Source = "linux" },
            Package("linux-image-amd64", "2") with { Source = "linux-signed-amd64" },
            Package("linux-image-6.1.0-1-amd64") with { Source = "linux", Kernel = "6.1.0-1-amd64" },
            Package("linux-image-6.1.0-2-amd64", "2") with { Source = "linux", Kernel = "6.1.0-2-amd64" });
        machine = machine with { HasKernel = hasKernel, Kernel = running };
        Assert.Equal((first, second), (Search(One), Search(Two)));
        string[] names = ["linux-image-6.1.0-2-amd64", "linux-image-amd64"];
        Assert.All(Matcher().Of(machine, Noon).List(withoutFix: true), hole => Assert.Equal(names, hole.Packages));
    }

    [Fact]
    public void The_kernel_of_Proxmox_has_the_numbers_of_its_changelog_and_is_otherwise_not_covered()
    {
        Advise("linux", "CVE-2099-0003", "9");
        var meta = Package("proxmox-kernel-6.8", "6.8.12-2") with { Origin = PackageOrigin.Proxmox };
        InstalledPackage Image(string version) =>
            meta with { Name = $"proxmox-kernel-{version}-pve-signed", Version = version, Kernel = $"{version}-pve" };
        NamedFix[] fixes = [new(meta.Name, "6.8.12-2", One, null), new(meta.Name, "6.8.12-3", Two, null)];
        Install(Debian, fixes, meta, Image("6.8.12-1"), Image("6.8.12-2"));
        machine = machine with { HasKernel = true, Kernel = "6.8.12-1-pve" };
        Assert.Equal(
            (FindingState.OldCode, FindingState.Fixable, FindingState.NotCovered), (Search(One), Search(Two), Search("CVE-2099-0003")));
        Assert.Contains(meta.Name, Matcher().Of(machine, Noon).List(withoutFix: false)[0].Packages);
    }

    [Fact]
    public void A_fix_that_only_a_list_in_between_has_named_is_open_while_old_code_runs()
    {
        var qemu = Package("pve-qemu-kvm") with { Origin = PackageOrigin.Proxmox };
        Install(Debian, qemu);
        Install(Debian, [new(qemu.Name, "2", One, null)], qemu);
        Install(Debian, qemu);
        Assert.Equal(FindingState.Fixable, Search(One));
        Install(Debian, qemu with { Version = "2", SourceVersion = "2" });
        machine = machine with { OldSince = machine.Lists!.Seen[0].Since };
        Assert.Equal(FindingState.OldCode, Search(One));
    }

    [Fact]
    public void The_fix_of_a_command_or_of_a_subscription_counts_once_it_is_installed()
    {
        Advise("sudo", One, "2");
        entries.Add(new("debian/bookworm", "redis", new(Two, null, null) { PaidFix = "2" }));
        Install(Debian, Package("sudo"), Package("redis"));
        Assert.Equal((FindingState.Fixable, FindingState.NoFix), (Search(One), Search(Two)));
        Install(Debian, Package("sudo", "2"), Package("redis", "2"));
        Assert.Equal(FindingState.NotAffected, Search(Two));
        machine = machine with { OldSince = machine.Lists!.Seen[0].Since };
        Assert.Equal(FindingState.NotAffected, Search(One));
    }

    [Fact]
    public void Meta_packages_and_tools_of_a_kernel_do_not_lend_it_their_versions()
    {
        Advise("linux-kvm", One, "5.15.0-1060.65");
        var image = Package("linux-image-5.15.0-1060-kvm", "5.15.0-1060.65") with { Source = "linux-kvm", Kernel = "runs" };
        Install(Debian, image, Package("linux-kvm", "5.15.0-1060.56"));
        machine = machine with { HasKernel = true, Kernel = "runs" };
        Assert.Equal(FindingState.NotAffected, Search(One));

        var core = Package("kernel-core", "5.14.0-1") with { Source = "kernel", Kernel = "runs" };
        NamedFix[] fixes = [new("bpftool", "7.4.0-2", Two, null), new(core.Name, "5.14.0-2", Two, null)];
        Install(Alma, fixes, core, core with { Name = "bpftool", Version = "7.4.0-1", Kernel = null });
        Assert.Equal("5.14.0-2", Assert.Single(Matcher().Of(machine, Noon).List(withoutFix: true)).Fixed);
    }

    [Fact]
    public void A_number_that_only_another_distribution_knows_is_unknown_where_its_package_is_installed()
    {
        Install(Debian, Package("libssl3") with { Source = "openssl" });
        var holes = Matcher().Of(machine, Noon);
        CveAnswers Ask(string source) => new CveSearch(new(One, [source]) { Releases = ["ubuntu/24.04"] }, data).Of([(Name, holes)]);
        Assert.Equal((FindingState.Unknown, 1), (Assert.Single(Ask("openssl").Answers).State, Ask("nginx").NotAffected));
    }

    [Fact]
    public void A_list_that_is_mostly_of_others_or_names_endless_fixes_is_unknown()
    {
        var many = Enumerable.Range(0, 1001).Select(number => Package($"p{number}") with { Source = "s", Origin = PackageOrigin.Other });
        Install(Debian, [.. many]);
        Assert.Equal((FacetState.Unknown, FacetCode.NotCovered), (Judged().State, Judged().Code));
        Install(Debian, [.. Enumerable.Range(1000, 1000).Select(number => new NamedFix("p0", "2", $"CVE-2099-{number}", null))], [.. many]);
        Assert.Empty(Matcher().Of(machine, Noon).List(withoutFix: true));
    }

    [Fact]
    public void Repositories_speak_only_of_pending_fixes()
    {
        Advise("openssl", Two, "2");
        var library = Package("openssl-libs", "1:3.2-1.el9") with { Source = "openssl" };
        Install(Alma, [new(library.Name, "1:3.2-2.el9", One, "important")], library);
        Assert.Equal((FindingState.Fixable, FindingState.NotCovered, "1 with a fix"), (Search(One), Search(Two), Judged().Summary));
        Install(Alma with { HasAdvisories = false }, Package("openssl-libs"));
        Assert.Equal((FacetState.Unknown, FacetCode.NotCovered), (Judged().State, Judged().Code));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)] // as earlier releases stored it
    public void Fedora_is_not_covered(bool hasAdvisories)
    {
        Install(new(PlatformFamily.Rhel, "fedora", "43", null, hasAdvisories), Package("openssl-libs"));

        Assert.Equal((FacetState.Unknown, FacetCode.NotCovered), (Judged().State, Judged().Code));
        Assert.Contains("do not list CVEs", Judged().Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Alpine_is_clean_only_of_what_it_has_fixed()
    {
        Advise("openssl", One, "3.5.1-r0", "alpine/3.22");
        Advise("openssl", Two, null);
        Install(Alpine, Package("libssl3", "3.5.1-r0") with { Source = "openssl" });
        Assert.Equal((FindingState.NotAffected, FindingState.NotCovered), (Search(One), Search(Two)));
    }

    [Fact]
    public void Machines_that_are_alike_are_one_group_and_holes_without_a_fix_are_counted()
    {
        Advise("curl", One, "2");
        Advise("curl", Two, null);
        Install(Debian, Package("curl"), Package("libcurl4") with { Source = "curl" });
        var matcher = Matcher();
        var sums = FindingSums.Of(
        [
            (Name, matcher.Of(machine, Noon)),
            (Name with { AgentId = "db" }, matcher.Of(machine with { Id = "db" }, Noon)),
            (Name with { AgentId = "new" }, matcher.Of(new("new", null, "Never checked."), Noon)),
        ]);
        var group = Assert.Single(sums.Groups);
        Assert.Equal(("Debian 12", 2, "curl libcurl4"), (group.Release, group.Machines.Count, string.Join(' ', group.Holes[0].Packages)));
        Assert.Equal((Two, 2), (Assert.Single(Assert.Single(sums.Unfixed).Cves), sums.Unfixed[0].Machines));
        Assert.Equal("Never checked.", Assert.Single(sums.Unknown).Reason);

        var joined = FindingSums.ForTotals([FindingSums.ForTotals([sums, sums]), sums]);
        Assert.Equal(FindingMerging.Totals([sums, sums, sums]), FindingMerging.Totals([joined]));
        Assert.Equal((1, 1, 3), (joined.Groups.Sum(kept => kept.Holes.Count), joined.Unfixed[0].Cves.Count, joined.Unknown.Count));
    }

    [Theory]
    [InlineData("OpenSSL", "3.5.4", "libssl3")]
    [InlineData("openssl", "3.5.1", "")]
    [InlineData("*ssh*", "9.3", "openssh-server")]
    [InlineData("openssh-server", "0:9.3", "")]
    public void Packages_are_found_by_name_or_source_and_below_a_version(string name, string below, string found)
    {
        Install(Debian, Package("libssl3", "3.5.1-1") with { Source = "openssl" }, Package("openssh-server", "1:9.2p1-2"));
        var answers = PackageSearch.Find(new(name) { Below = below }, [(Name, machine)], lists.ToDictionary(list => list.Id));
        Assert.Equal(found, string.Join(' ', answers.Found.Select(answer => answer.Package.Name)));
    }

    [Theory]
    [InlineData("chromium", "google-chrome-stable", FindingState.NotCovered)]
    [InlineData("nginx", "openresty", FindingState.NotCovered)]
    [InlineData("openjdk-17", "temurin-17-jdk", FindingState.NotCovered)]
    [InlineData("nginx", "google-chrome-stable", FindingState.NotAffected)]
    public void A_package_of_other_makers_is_known_by_its_usual_name(string source, string package, FindingState state)
    {
        Advise(source, One, "2");
        Install(Debian, Package("bash"), Package(package) with { Origin = PackageOrigin.Other });
        Assert.Equal(state, Search(One));
    }

    [Theory]
    [InlineData("nginx", "nginx:1.24.0", "the image nginx:1.24.0")]
    [InlineData("nginx", "registry.lan:5000/jc21/nginx-proxy-manager", "the image registry.lan:5000/jc21/nginx-proxy-manager")]
    [InlineData("postgresql-15", "ghcr.io/immich-app/postgres:14@sha256:0", "the image ghcr.io/immich-app/postgres:14@sha256:0")]
    [InlineData("apache2", "httpd:2.4", "the image httpd:2.4")]
    [InlineData("uptime-kuma", "shop:1", "the application uptimekuma")]
    public void An_image_or_application_with_a_similar_name_is_not_covered(string source, string image, string named)
    {
        Install(Debian, Package("bash"));

        var answer = Assert.Single(SearchBeside(source, new([image], ["uptimekuma"], MayHaveMore: false)).Answers);

        Assert.Equal(FindingState.NotCovered, answer.State);
        Assert.StartsWith($"It may be in {named}. ", answer.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Not_affected_says_what_was_not_compared()
    {
        Install(Debian, Package("bash"));
        Assert.Null(Said(OtherSoftware.None));
        Assert.Equal("Not compared: any unlisted images or applications on web.", Said(OtherSoftware.None with { MayHaveMore = true }));

        Install(Debian, Package("bash"), Package("tailscale") with { Origin = PackageOrigin.Other });
        Assert.Equal("Not compared: 2 images and 1 package on web.", Said(new(["docker.io/redis:7", "shop:docker"], [], false)));

        string? Said(OtherSoftware others)
        {
            CveText[] texts = [new(One, null, ["docker.io"])];
            var report = CveMerging.Of(One, book, texts, [SearchBeside("docker.io", others)], HeldFixes.None, Noon);
            Assert.Equal(1, report.NotAffected);
            return UncomparedSoftware.Sentence(report.NotCompared);
        }
    }

    private CveAnswers SearchBeside(string source, OtherSoftware others)
    {
        var holes = Matcher().Of(machine, Noon);
        var byId = new Dictionary<string, OtherSoftware> { [Name.AgentId] = others };
        return new CveSearch(new(One, [source]), data) { Others = byId }.Of([(Name, holes)]);
    }

    private static InstalledPackage Package(string name, string version = "1") =>
        new(name, version, name, version, PackageOrigin.Distribution);

    private void Advise(string source, string cve, string? fix, string release = "debian/bookworm") =>
        entries.Add(new(release, source, new(cve, fix, null)));

    private void Install(PackageSystem system, params InstalledPackage[] packages) => Install(system, [], packages);

    private void Install(PackageSystem system, NamedFix[] fixes, params InstalledPackage[] packages)
    {
        lists.Add(new($"{lists.Count}", system, packages, fixes));
        machine = machine with { Lists = new([.. lists.Select((list, number) => new ListSeen(list.Id, Noon.AddHours(number - 9)))], Noon) };
    }

    private FindingMatcher Matcher()
    {
        data = new(exploited);
        foreach (var list in lists.Where(list => FeedCoverage.KeyOf(list.System) is not null))
        {
            var release = FeedCoverage.KeyOf(list.System)!;
            foreach (var source in data.Lacks(release, list))
            {
                var own = entries.Where(entry => entry.Release == release && entry.Source == source);
                data.Add(release, source, [.. own.Select(entry => entry.Advisory)]);
            }
        }

        return new(book, data) { Lists = lists.ToDictionary(list => list.Id) };
    }

    private Facet Judged() => VulnerabilityVerdict.Of(Matcher().Of(machine, Noon));

    private FindingState Search(string cve)
    {
        var holes = Matcher().Of(machine, Noon);
        string[] sources = [.. entries.Where(entry => entry.Advisory.Cve == cve).Select(entry => entry.Source)];
        var answers = new CveSearch(new(cve, sources is [] ? null : sources), data).Of([(Name, holes)]);
        return answers.NotAffected is 1 ? FindingState.NotAffected : Assert.Single(answers.Answers).State;
    }
}
