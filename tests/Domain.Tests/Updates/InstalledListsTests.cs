using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Updates;

/// <summary>Which lists of installed packages a ledger names. Each operation ends at the minute of its number.</summary>
public sealed class InstalledListsTests
{
    private static readonly MachineUpdates Nothing = new GuestState().Updates;

    private static readonly Dictionary<string, OperationRecord> Harmless = new()
    {
        ["a check that fails"] = Failed(Run(2, null)),
        ["a check by a custom script"] = Run(2, null),
        ["an installation that never began"] = Failed(Install(2, null)) with { StartedAt = null },
        ["a restart of services"] = Run(2, "other") with { Mode = null, ServicesOnly = true },
        ["a reboot"] = Other(2, OperationKind.Reboot),
        ["a rollback that never began"] = Failed(Other(2, OperationKind.Rollback)) with { StartedAt = null },
        ["an update of another source"] = Install(2, "other") with { Source = "compose" },
    };

    private static readonly Dictionary<string, OperationRecord> Changing = new()
    {
        ["an installation that fails"] = Failed(Install(2, null)),
        ["an installation by a custom script"] = Install(2, null),
        ["an interrupted installation"] = Install(2, "b") with { Status = OperationStatus.Interrupted },
        ["an installation whose end is lost"] = Install(2, null) with { Status = OperationStatus.Interrupted, StartedAt = null },
        ["an update that was rolled back"] = Install(2, "b") with { Evidence = new() { RolledBack = true } },
        ["a rollback"] = Other(2, OperationKind.Rollback),
        ["a rollback that fails"] = Failed(Other(2, OperationKind.Rollback)),
        ["a check whose list is lost"] = Run(2, null) with { Findings = Run(2, null).Findings! with { IsListLost = true } },
    };

    public static TheoryData<string> HarmlessEnds => [.. Harmless.Keys];

    public static TheoryData<string> ChangingEnds => [.. Changing.Keys];

    [Fact]
    public void The_same_list_is_confirmed_and_keeps_its_beginning()
    {
        var lists = After(Run(1, "a"), Run(5, "a"));

        Assert.Equal([new("a", Minute(1)) { HadOldCode = true }], lists.Seen);
        Assert.Equal((Minute(5), "a"), (lists.ConfirmedAt, lists.KnownId()));
    }

    [Theory]
    [MemberData(nameof(HarmlessEnds))]
    public void The_list_stays_confirmed_after(string end)
    {
        var lists = After(Run(1, "a"), Harmless[end]);

        Assert.Equal(("a", Minute(1)), (Ids(lists), lists.ConfirmedAt));
    }

    [Theory]
    [MemberData(nameof(ChangingEnds))]
    public void The_list_is_kept_and_asked_for_again_after(string end)
    {
        var lists = After(Run(1, "a"), Changing[end]);

        Assert.Equal(("a", null, null), (Ids(lists), lists.ConfirmedAt, lists.KnownId()));
        Assert.Equal(Minute(3), After(Run(1, "a"), Changing[end], Run(3, "a")).ConfirmedAt);
    }

    [Fact]
    public void An_installation_that_fails_at_its_end_has_listed_what_it_left() =>
        Assert.Equal("b", After(Run(1, "a"), Install(2, "b") with { Status = OperationStatus.Failed }).KnownId());

    [Fact]
    public void A_repeated_or_late_report_changes_no_list()
    {
        var known = Ledger(Run(1, "a"), Run(5, "b"));

        Assert.Same(known, UpdateLedger.Take(known, Run(5, "b")));
        Assert.Same(known, UpdateLedger.Take(known, Run(3, "c")));
    }

    [Fact]
    public void A_check_of_security_updates_brings_its_list_to_the_copy_and_changes_no_figure()
    {
        var known = Ledger(Run(1, "a"));

        var next = UpdateLedger.Take(known, Run(2, "b") with { SecurityOnly = true }).Patches!;

        Assert.Equal("b", UpdateLedger.Copy(known, next).Patches!.Installed!.KnownId());
        Assert.Equal((Id(1), Minute(1), 0), (next.Operation, next.At, next.Pending));
    }

    [Fact]
    public void While_old_code_runs_the_oldest_list_stays_with_those_before_installations_and_the_newest_ones()
    {
        var lists = After(Run(1, "a"), Run(2, "b"), Install(3, "c"), Run(4, "d"), Run(5, "e"), Run(6, "f"), Run(7, "g"), Run(8, "h"));

        Assert.Equal("a b e f g h", Ids(lists));
    }

    [Theory]
    [InlineData(GuestType.Lxc, null, "b")]
    [InlineData(GuestType.Lxc, true, "a b")]
    [InlineData(GuestType.Qemu, false, "b")]
    [InlineData(GuestType.Qemu, null, "a b")]
    [InlineData(null, false, "a b")] // a host
    public void Earlier_lists_go_when_a_run_finds_no_old_code(GuestType? type, bool? needsRestart, string kept)
    {
        var run = Run(2, "b") with { Type = type, Vmid = type is null ? null : new(100) };
        var clean = run with { Findings = run.Findings! with { ServicesToRestart = [], RebootRequired = needsRestart } };
        var cannotTell = clean with { Findings = clean.Findings! with { ServicesToRestart = null } };

        Assert.Equal(kept, Ids(After(Run(1, "a"), clean)));
        Assert.Equal("a b", Ids(After(Run(1, "a"), cannotTell)));
    }

    [Fact]
    public void Earlier_lists_go_with_a_restart_that_was_seen()
    {
        var restart = Other(3, OperationKind.Reboot);

        Assert.Equal("b", Ids(After(Run(1, "a"), Install(2, "b"), restart)));
        Assert.Equal("a b", Ids(After(Run(1, "a"), Install(2, "b"), Failed(restart))));
    }

    [Fact]
    public void The_list_that_a_machine_has_booted_with_stays_and_those_before_it_go()
    {
        var known = Ledger(Run(1, "a"), Run(2, "b"), Run(4, "c"));

        Assert.Equal("b c d", Ids(UpdateLedger.Take(known, Run(5, "d"), new HostSeen { BootedAt = Minute(3) }).Patches!.Installed!));
    }

    [Theory]
    [InlineData("none", 62, "b")]
    [InlineData("none", 61, "a b")] // its agent may not have looked since the installation
    [InlineData("a service", 62, "a b")]
    [InlineData("a kernel", 62, "a b")]
    [InlineData("not known", 62, "a b")]
    public void Earlier_lists_of_a_host_go_when_its_agent_sees_no_old_code(string oldCode, int minute, string lists)
    {
        var host = new HostSeen
        {
            BootedAt = Noon,
            RebootRequired = oldCode is "a kernel",
            OldCode = new(oldCode is "a service" ? ["pveproxy"] : [], []) { Problem = oldCode is "not known" ? "no time" : null },
        };

        var ledger = UpdateLedger.Take(Ledger(Run(1, "a"), Install(2, "b")), Run(minute, "b"), host);

        Assert.Equal(lists, Ids(ledger.Patches!.Installed!));
    }

    private static string Ids(InstalledLists lists) => string.Join(' ', lists.Seen.Select(list => list.Id));

    private static DateTimeOffset Minute(int number) => Noon.AddMinutes(number);

    private static MachineUpdates Ledger(params OperationRecord[] ended) => ended.Aggregate(Nothing, UpdateLedger.Take);

    private static InstalledLists After(params OperationRecord[] ended) => Ledger(ended).Patches!.Installed!;

    private static OperationRecord Install(int number, string? list) => Run(number, list, PatchMode.Apply);

    private static OperationRecord Other(int number, OperationKind kind) =>
        Run(number, null) with { Kind = kind, Mode = null, Findings = null };

    private static OperationRecord Failed(OperationRecord ended) =>
        ended with { Status = OperationStatus.Failed, Failure = new("script-failed", "Exit code 1."), Findings = null };

    // A service runs old code.
    private static OperationRecord Run(int number, string? list, PatchMode mode = PatchMode.DryRun) => Entry(number, mode).Operation with
    {
        Status = OperationStatus.Succeeded,
        StartedAt = Noon,
        CompletedAt = Minute(number),
        ReportedAt = Minute(number),
        Findings = new(mode, [], [], [], [], [], false, [], null) { InstalledList = list, ServicesToRestart = ["nginx"] },
    };
}
