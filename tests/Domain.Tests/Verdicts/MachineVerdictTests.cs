using NannyOrleans.Domain.Releases;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Tests.Verdicts;

public sealed class MachineVerdictTests
{
    private static readonly DateOnly Today = new(2026, 11, 23);
    private static readonly RestartFacts Current = new(Runs: true, RebootRequired: false, new OldCode([], []));
    private static readonly MachineFacts Fine = new(new(Pending: 0), Current, new("Debian 13", ReleaseTerm.Dated, Today.AddYears(3)));

    [Theory]
    [InlineData(91, FacetState.Fine)]
    [InlineData(90, FacetState.NeedsWork)]
    [InlineData(0, FacetState.NeedsWork)]
    [InlineData(-1, FacetState.Urgent)]
    public void A_release_needs_work_for_its_last_90_days_and_is_urgent_after_them(int daysLeft, FacetState state)
    {
        var free = Fine with { Release = Fine.Release! with { LastDay = Today.AddDays(daysLeft) } };
        Assert.Equal(state, MachineVerdict.Of(free, Today).Verdict);

        var paid = Fine with { Release = Fine.Release with { LastDay = Today.AddYears(-1) }, PaidUntil = Today.AddDays(daysLeft) };
        Assert.Equal(state, MachineVerdict.Of(paid, Today).Verdict);
        Assert.Equal(FacetState.Fine, MachineVerdict.Of(Fine with { PaidUntil = Today.AddDays(daysLeft) }, Today).Verdict);
    }

    [Fact]
    public void What_does_not_apply_or_is_switched_off_does_not_colour_the_verdict()
    {
        var facets = MachineVerdict.Of(Fine with { Release = new("Arch Linux", ReleaseTerm.Rolling), Restart = new(false, true, null) }, Today);
        Assert.Equal(
            [FacetState.Fine, FacetState.Off, FacetState.Off, FacetState.NotApplicable, FacetState.NotApplicable],
            facets.All.Select(named => named.Facet.State));
        Assert.Equal(FacetState.Fine, facets.Verdict);

        var off = new Facet(FacetState.Off, "off", "off");
        Assert.Equal(FacetState.Fine, (facets with { Restart = off }).Verdict);
        Assert.Equal(FacetState.Unknown, (facets with { Packages = off }).Verdict);
    }

    [Fact]
    public void In_all_small_worlds_a_machine_is_fine_only_when_each_fact_is_known_and_good()
    {
        PackageFacts[] badPackages =
        [
            new(null, "it was never checked"), new(1), new(0) { Gaps = [new("no-security-archive", "Add it.")] },
            new(0) { Unhealthy = "unit web: failed" },
        ];
        RestartFacts[] badRestarts =
        [
            Current with { Runs = null }, Current with { RebootRequired = true }, Current with { RebootRequired = null },
            Current with { OldCode = null }, Current with { OldCode = new(["web"], []) }, Current with { OldCode = new([], ["tmux"]) },
            Current with { OldCode = new([], []) { Problem = "permission denied" } },
        ];
        ReleaseSupport?[] badReleases =
        [
            null, new("Odd 1", ReleaseTerm.Unknown), new("Ubuntu 20.04", ReleaseTerm.Dated, new(2025, 5, 31)),
            new("Proxmox VE 9", ReleaseTerm.NoDateYet) { TrustedUntil = Today.AddDays(-1) },
        ];
        var worlds = from packages in badPackages.Append(Fine.Packages)
                     from restart in badRestarts.Append(Fine.Restart)
                     from release in badReleases.Append(Fine.Release)
                     select new MachineFacts(packages, restart, release);
        foreach (var world in worlds)
        {
            var facets = MachineVerdict.Of(world, Today);
            Assert.Equal(world == Fine, facets.Verdict is FacetState.Fine);
            Assert.Equal(facets.All.Max(named => named.Facet.State), facets.Verdict);
            Assert.Equal(world.Release?.Name is "Ubuntu 20.04", facets.Verdict is FacetState.Urgent);
            Assert.All(facets.All.Where(named => named.Facet.State is FacetState.Unknown), named => Assert.NotNull(named.Facet.Reason));
        }
    }

    [Fact]
    public void Old_code_that_no_restart_of_services_ends_names_the_restart_of_the_machine()
    {
        var old = Current with { OldCode = new(["dbus", "getty@tty1", "nginx", "userdb"], []) };

        var reason = MachineVerdict.Of(Fine with { Restart = old }, Today).Restart.Reason;

        Assert.EndsWith("Reboot the machine, because it isn't safe to restart dbus, getty@tty1.", reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Updates_that_a_rollback_holds_are_shown_as_held_with_the_reason()
    {
        var facet = MachineVerdict.Of(Fine with { Packages = new(Pending: 3) { HeldAfterRollback = 2 } }, Today).Packages;

        Assert.Equal("3 updates, 2 held", facet.Summary);
        Assert.StartsWith("An update failed and was undone, so 2 of them are not installed again.", facet.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_release_that_is_newer_than_the_table_is_fine_and_keeps_its_paid_support()
    {
        var facts = Fine with { Release = ReleaseTable.Of(new("debian", [], "14", null), null, null) };

        var facet = MachineVerdict.Of(facts, Today).Release;
        var ofPaid = MachineVerdict.Of(facts with { PaidUntil = new(2040, 1, 1) }, Today).Release;

        Assert.Equal(FacetState.Fine, facet.State);
        Assert.StartsWith("Debian 14, updates at least until 20", facet.Summary, StringComparison.Ordinal);
        Assert.Equal("Debian 14, paid support until 2040-01-01", ofPaid.Summary);
    }

    [Fact]
    public void Old_services_are_named_and_a_host_is_never_told_to_have_them_restarted()
    {
        var old = Current with { OldCode = new([.. Enumerable.Range(1, 10).Select(number => $"s{number}")], []) };
        var ofGuest = MachineVerdict.Of(Fine with { Restart = old }, Today).Restart;
        Assert.Equal("outdated libraries in 10 services", ofGuest.Summary);
        Assert.EndsWith("s8 and 2 more. Restart them, or the whole machine.", ofGuest.Reason, StringComparison.Ordinal);

        var ofHost = MachineVerdict.Of(Fine with { Restart = old with { IsHost = true } }, Today).Restart;
        Assert.Contains("Reboot the node", ofHost.Reason, StringComparison.Ordinal);
    }
}
