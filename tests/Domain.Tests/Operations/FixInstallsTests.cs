using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Operations;

public sealed class FixInstallsTests
{
    private const string Cve = "CVE-2030-1000";

    private static readonly WantedFix Tls = new("tls", ["libtls", "tls-tools"], "3.0-10", [Cve]);
    private static readonly PatchFindings Nothing = new(PatchMode.Apply, [], [], [], [], [], false, [], null);

    [Fact]
    public void The_newest_fix_of_the_named_packages_is_wanted()
    {
        var hole = new Finding(Cve, "tls", ["libtls", "tls-tools"], "3.0-1", "3.0-9", FindingState.Fixable);
        Finding[] holes =
        [
            hole, hole with { Cve = "CVE-2030-2000", Fixed = "3.0-10" }, hole with { Fixed = null, State = FindingState.NoFix },
            hole with { Source = "db", Packages = ["db"] },
        ];

        var fix = Assert.Single(FixInstalls.OfNamed(holes, ["libtls"], PlatformFamily.Debian));

        Assert.Equal(("tls 3.0-10 (CVE-2030-2000, CVE-2030-1000)", "libtls"), ($"{fix}", Assert.Single(fix.Packages)));
    }

    [Fact]
    public void A_fix_that_the_last_check_does_not_list_is_left_to_our_script_and_never_to_a_custom_one()
    {
        var order = new PatchOrder(PatchMode.Apply, ["mc"], "admin") { ExploitedOnly = true }.LimitedTo([Tls]);
        Assert.Equal(["mc", "only::libtls", "only::tls-tools"], JobExclusions.Of(order.Narrow("web", [], Script).Value!));
        Assert.Equal("not-pending", order.Narrow("web", [], Script with { Signer = ScriptSigner.Custom }).Refusal?.Code);
        Assert.Equal("not-pending", (order with { Fixes = null }).Narrow("web", [], Script).Refusal?.Code);
    }

    [Theory]
    [InlineData("3.0-10", null)]
    [InlineData("3.0-11", null)]
    [InlineData("3.0-9", "security-left-open")]
    public void The_source_version_decides_whether_or_not_this_task_has_installed_it(string sourceVersion, string? failure)
    {
        var installed = List(Package("libtls", "3.0-10"), Package("tls-tools", "2:1.1-1") with { SourceVersion = sourceVersion });
        Assert.Equal(failure, FixInstalls.Judge(Done(Tls, Nothing), installed).Failure?.Code);
    }

    [Fact]
    public void A_missing_fix_is_named_with_its_cause()
    {
        var old = List(Package("libtls", "3.0-9"));
        Assert.Equal(
            "The machine's repositories do not offer the fix: tls 3.0-10 (CVE-2030-1000). "
            + "Its mirror may be behind. Try again later, or use another mirror.",
            Why(Nothing));
        Assert.EndsWith("Add the archive.", Why(Nothing with { Gaps = [new("no-security-archive", "Add the archive.")] }));
        Assert.StartsWith("The package manager keeps", Why(Nothing with { KeptBack = ["libtls"] }));
        Assert.StartsWith("The package manager keeps", Why(Nothing with { Held = [new("libtls", "preference")] }));
        Assert.True(FixInstalls.Judge(Done(Tls, Nothing), installed: null).HasOnlyLeftOpen);

        var held = FixInstalls.Judge(Done(Tls, Nothing with { Held = [new("libtls", "held-before")] }), old);
        Assert.Equal((OperationStatus.Succeeded, true), (held.Status, held.Fixes![0].WasHeld));
        Assert.Contains("stays open: tls 3.0-10", Assert.Single(held.Findings!.Warnings));

        string? Why(PatchFindings found) => FixInstalls.Judge(Done(Tls, found), old).Failure?.Message;
    }

    [Theory]
    [InlineData("3.0-10", false)]
    [InlineData("3.0-9", true)]
    public void A_check_says_whether_its_plan_reaches_the_fix(string offered, bool isLeftOpen)
    {
        var plan = Nothing with { Mode = PatchMode.DryRun, Packages = [new("libtls", "3.0-1", offered, true, null)] };
        var check = FixInstalls.Judge(Done(Tls, plan), List(Package("libtls", "3.0-1")));
        Assert.Equal((OperationStatus.Succeeded, isLeftOpen), (check.Status, check.Findings!.SecurityLeftOpen is not null));
    }

    [Fact]
    public void A_kernel_is_fixed_by_a_new_image_of_its_series_beside_the_old_one()
    {
        var fix = new WantedFix("linux", ["linux-image-6.1.0-1", "linux-image"], "6.1.9-1", [Cve]) { InKernel = true };
        var old = Package("linux-image-6.1.0-1", "6.1.1-1") with { Source = "linux", Kernel = "6.1.0-1" };
        var image = Package("linux-image-6.1.0-9", "6.1.9-1") with { Source = "linux", Kernel = "6.1.0-9" };
        Assert.Null(FixInstalls.Judge(Done(fix, Nothing), List(old, image)).Failure);
        Assert.True(FixInstalls.Judge(Done(fix, Nothing), List(old, image with { Source = "other-kernel" })).HasOnlyLeftOpen);
    }

    [Fact]
    public void A_repositorys_advisory_is_about_the_package_that_it_names()
    {
        var installed = List(Package("libtls", "3.0-10"), Package("tls-tools", "1.1-1"));
        installed = installed with { Fixes = [new("libtls", "3.0-10", Cve, null)] };
        var done = Done(Tls, Nothing) with { Family = PlatformFamily.Rhel };
        Assert.Null(FixInstalls.Judge(done, installed).Failure);
        Assert.True(FixInstalls.Judge(done, installed with { Packages = [Package("libtls", "3.0-9")] }).HasOnlyLeftOpen);
    }

    private static InstalledPackage Package(string name, string version) => new(name, version, "tls", version, PackageOrigin.Distribution);

    private static PackageList List(params InstalledPackage[] packages) =>
        new("id", new(PlatformFamily.Debian, "debian", "12", "bookworm", false), packages, []);

    private static OperationRecord Done(WantedFix fix, PatchFindings found) => new()
    {
        Id = Id(1),
        Cluster = Cluster,
        Name = "web",
        Node = Protocol.Ids.NodeName.Parse("pve1"),
        RequestedBy = "admin",
        CreatedAt = Noon,
        Family = PlatformFamily.Debian,
        Mode = found.Mode,
        Status = OperationStatus.Succeeded,
        Fixes = [fix],
        Findings = found,
    };
}
