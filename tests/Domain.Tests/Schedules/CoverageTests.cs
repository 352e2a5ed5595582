using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Schedules;

/// <summary>The offers, and what schedules say of their guests.</summary>
public sealed class CoverageTests
{
    private static readonly OsRelease Debian = new("debian", [], "13", "Debian GNU/Linux 13 (trixie)");
    private static readonly GuestDisk Root = new("rootfs", "local-zfs:subvol-100-disk-0", null, "/");
    private static readonly FleetMember Db = Member(Vm(200, "db"));
    private static readonly FleetMember Shop = Member(Container(101, "shop"), "compose", "compose:a/web", "compose:a/db", "compose:b/web");
    private static readonly FleetMember Kuma = Member(Container(102, "kuma"), "application");
    private static readonly FleetMember[] Fleet = [Db, Shop, Kuma, Member(Container(103, "plain"))];
    private static readonly string[] All = [.. OfferNames.All];
    private static readonly ScheduleBook Sundays = new() { Schedules = [Scheduled.Daily] };

    [Fact]
    public void A_yes_sets_all_switches_for_what_was_found()
    {
        var coverage = new Coverage(Fleet, null, Sundays);

        Assert.Equal(("1 VM, 2 Compose projects, 1 helper script", true), (coverage.Found, coverage.IsOpen));
        Assert.Equal(
            new Dictionary<string, GuestSettings>
            {
                ["default"] = new() { GuestAgent = GuestAgentUse.Updates },
                [Kuma.Target.Id] = new() { AllowCommands = true, AskForges = true },
            },
            coverage.SettingsOfYes(All));
        Assert.Equal(["packages", "compose", "application"], Assert.Single(coverage.SchedulesOfYes(All)).Sources);
        Assert.Matches("as root in Linux VMs.*db.*Docker Hub.*shop.*as root in kuma.*GitHub", string.Join(' ', Allows(coverage)));
        Assert.Equal(["pve1"], coverage.AgentsWithoutCommands());
    }

    [Theory]
    [InlineData("{}", null, true)]
    [InlineData("{}", false, false)]
    [InlineData("""{"remove_old_kernels":false}""", null, false)]
    public void The_removal_of_old_kernels_is_offered_until_somebody_decides(string options, bool? answer, bool isOpen)
    {
        var hosts = Scheduled.Daily with { Action = ScheduleAction.Campaign, Campaign = new(PatchMode.Apply, "admin"), Options = options };
        var answers = answer is { } given ? new Dictionary<string, bool> { [OfferNames.OldKernels] = given } : null;

        Assert.Equal(isOpen, new Coverage([], null, new() { Schedules = [hosts], Answers = answers }).IsOpen);
    }

    [Theory]
    [InlineData("{}", null, null, true)]
    [InlineData("{}", null, false, false)]
    [InlineData("{}", null, true, false)]
    [InlineData("{}", "name=='web'", null, false)]
    [InlineData("""{"reboot_server":false}""", null, null, false)]
    [InlineData("""{"reboot_server":true}""", null, null, false)]
    public void The_reboot_of_the_servers_guest_is_offered_until_somebody_decides(string options, string? filter, bool? answer, bool isOpen)
    {
        var server = Member(Container(104, "nanny"));
        var patch = Scheduled.Daily.Patch with { ChecksRestart = true };
        var reboots = Scheduled.Daily with { Action = ScheduleAction.Reboot, Patch = patch, Options = options, Filter = filter };
        var book = new ScheduleBook { Schedules = [reboots] };
        if (answer is { } isYes)
        {
            book = book.WithAnswer([OldCodeReboots.ServerOption], isYes);
        }

        var coverage = new Coverage([server, Member(Container(105, "web"))], null, book, target => target.Id == server.Target.Id);

        Assert.Equal(isOpen, coverage.IsOpen);
    }

    [Fact]
    public void After_a_yes_nothing_is_left_to_ask_and_a_later_schedule_gets_the_sources()
    {
        var first = new Coverage(Fleet, null, new());
        var book = new ScheduleBook().WithAnswer(Names(first), isYes: true);
        var second = new Coverage(Fleet, first.SettingsOfYes(All), book);

        Assert.Equal((null, false), (second.Found, second.IsOpen));
        Assert.Empty(second.SettingsOfYes(All));
        Assert.Equal(["packages", "compose", "application"], Coverage.AgreedSources(book));

        // A person has taken the sources out again.
        Assert.Empty(new Coverage(Fleet, first.SettingsOfYes(All), book with { Schedules = Sundays.Schedules }).SchedulesOfYes(All));

        var later = new Coverage([.. Fleet, Member(Container(104, "new"), "application")], first.SettingsOfYes(All), book);
        Assert.Equal(("1 helper script", true), (later.Found, later.IsOpen));
    }

    [Fact]
    public void A_no_is_remembered_for_the_kinds_that_were_asked_about()
    {
        var book = Sundays.WithAnswer(Names(new Coverage([Shop, Kuma], null, Sundays)), isYes: false);

        Assert.False(new Coverage([Shop, Kuma], null, book).IsOpen);
        Assert.Empty(new Coverage([Shop, Kuma], null, book).AgentsWithoutCommands());
        Assert.Equal(["packages"], Coverage.AgreedSources(book));
        Assert.True(new Coverage(Fleet, null, book).IsOpen);
    }

    [Theory]
    [InlineData("revert", 0, "")]
    [InlineData("vm", 1, "")]
    [InlineData("compose", 0, "packages compose")]
    [InlineData("application", 1, "packages application")]
    public void Accepting_one_offer_sets_nothing_of_another(string name, int scopes, string sources)
    {
        var coverage = new Coverage(Fleet, null, Sundays);

        Assert.Equal(scopes, coverage.SettingsOfYes([name]).Count);
        Assert.Equal(sources, string.Join(' ', coverage.SchedulesOfYes([name]).SelectMany(change => change.Sources)));
    }

    [Fact]
    public void A_yes_without_names_never_gains_an_offer()
    {
        Offer[] offers = [.. All.Append("later").Select(name => new Offer(name, name, name, []))];

        Assert.Equal(
            ["application", "compose", "nightly", "podman", "reboot_server", "remove_old_kernels", "revert", "vm"],
            OfferNames.ReadUnnamedYes(offers, new()).Keys.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_yes_without_names_takes_back_a_no_only_while_nothing_else_was_asked()
    {
        var book = Sundays.WithAnswer(["application"], isYes: false);
        Assert.True(OfferNames.ReadUnnamedYes(new Coverage([Kuma], null, book).Offers, book)["application"]);

        var answers = OfferNames.ReadUnnamedYes(new Coverage([Db, Kuma], null, book).Offers, book);
        Assert.Equal(new() { ["vm"] = true, ["application"] = false }, answers);

        // The same request comes a second time.
        book = book.WithAnswer([OfferNames.AllAtOnce], isYes: false);
        Assert.False(OfferNames.ReadUnnamedYes(new Coverage([Kuma], null, book).Offers, book)["application"]);
    }

    [Fact]
    public void A_stored_choice_is_neither_asked_about_nor_changed()
    {
        var scopes = new Dictionary<string, GuestSettings>
        {
            ["default"] = new() { GuestAgent = GuestAgentUse.Checks, AskForges = false },
            ["group:dmz"] = new() { AllowCommands = false },
        };

        Assert.Null(new Coverage([Db, Kuma with { Groups = ["dmz"] }], scopes, Sundays).Found);
        var changed = new Coverage([Db, Kuma], scopes, Sundays).SettingsOfYes(All);
        Assert.Equal(new GuestSettings { AllowCommands = true }, Assert.Single(changed).Value);
    }

    [Fact]
    public void Only_schedules_of_all_updates_for_those_guests_get_the_sources()
    {
        var daily = Scheduled.Daily;
        Schedule[] careful =
        [
            daily with { Name = "security", Patch = daily.Patch with { SecurityOnly = true } },
            daily.WithExploitedOnly() with { Name = "exploited" },
            daily with { Name = "others", Filter = "name=='plain'" },
            daily with { Name = "check", Action = ScheduleAction.Check },
            daily with { Name = "once", When = OneTime.When(Noon.AddDays(1)) },
        ];

        var changed = new Coverage(Fleet, null, new() { Schedules = [.. careful, daily] }).SchedulesOfYes(All);

        Assert.Equal([daily.Name], changed.Select(change => change.Schedule.Name));
    }

    [Fact]
    public void What_cannot_be_updated_is_not_asked_about()
    {
        FleetMember[] fleet =
        [
            Member(Vm(201, "no-guest-agent") with { QemuAgent = false }),
            Member(Vm(202, "windows") with { OsType = "win11", Os = null }),
            Member(Container(105, "engine-alone"), "compose"),
        ];

        Assert.Null(new Coverage(fleet, null, Sundays).Found);
    }

    [Fact]
    public void A_privileged_container_is_named()
    {
        var coverage = new Coverage([Member(Container(102, "kuma") with { Unprivileged = false }, "application")], null, Sundays);

        Assert.Contains("In a privileged container, a script can take over the host: kuma.", Allows(coverage));
    }

    [Fact]
    public void A_schedule_names_the_sources_of_its_machines_that_it_leaves_out()
    {
        var daily = Scheduled.Daily;
        var withImages = daily with { Patch = daily.Patch with { Sources = ["packages", "compose"] } };

        Assert.Equal(["compose", "application"], FoundSources.LeftOutBy(daily, Fleet));
        Assert.Equal(["application"], FoundSources.LeftOutBy(withImages, Fleet));
        Assert.Empty(FoundSources.LeftOutBy(daily with { Filter = "name=='plain'" }, Fleet));
    }

    [Fact]
    public void Only_an_isolated_guest_with_a_snapshot_and_one_volume_is_promised_to_be_undone()
    {
        var chosen = Member(Container(104, "chosen"));
        FleetMember[] fleet =
        [
            Member(Container(100, "plain") with { Disks = [Root] }),
            Member(Container(101, "data") with { Disks = [Root, Root with { Key = "mp0" }] }),
            Member(Container(102, "disks-unknown")),
            Member(Container(103, "on-dir") with { NoSnapshot = "dir" }),
            Member(Container(105, "neither") with { NoSnapshot = "dir", NoBackup = "bind mount" }),
            chosen,
            Db,
        ];
        var scopes = new Dictionary<string, Protection> { [chosen.Target.Id] = new() { Method = ProtectionMethod.None } };

        Assert.Equal(new(0, 0, 0, 6, 0), WaysBack.Of(fleet, scopes, _ => null));
        Assert.Equal(new(0, 3, 1, 1, 1), WaysBack.Of(fleet, ProtectionScopes.TurnedOn(scopes), _ => null));
        Assert.Equal(new(1, 2, 1, 1, 1), WaysBack.Of(fleet, ProtectionScopes.TurnedOn(scopes), _ => new() { Isolate = true }));
    }

    [Theory]
    [InlineData(null, ProtectionMethod.SnapshotOrBackup)]
    [InlineData(ProtectionMethod.None, ProtectionMethod.None)]
    [InlineData(ProtectionMethod.Backup, ProtectionMethod.Backup)]
    public void Turning_protection_on_keeps_what_a_person_has_chosen(ProtectionMethod? stored, ProtectionMethod after)
    {
        var scopes = new Dictionary<string, Protection> { ["default"] = new() { Method = stored, KeepDays = 9 } };

        Assert.Equal(
            new() { Method = after, KeepDays = 9, Revert = stored is null ? true : null }, ProtectionScopes.TurnedOn(scopes)["default"]);
    }

    private static IEnumerable<string> Allows(Coverage coverage) => coverage.Offers.SelectMany(offer => offer.Allows);

    private static IEnumerable<string> Names(Coverage coverage) => coverage.Offers.Select(offer => offer.Name);

    private static GuestSeen Vm(int vmid, string name) =>
        Container(vmid, name, "l26") with { Type = GuestType.Qemu, QemuAgent = true, Os = Debian };

    private static FleetMember Member(GuestSeen seen, string? source = null, params string[] items)
    {
        var inventory = Inventory(seen) with { Protects = true, Capabilities = [Capability.Protection, Capability.Isolation] };
        var view = View(Lab((Pve1, Taken(Pve1, inventory))));
        var node = view.Nodes.First(known => known.Name == Pve1) with { Hostname = "pve1" };
        var check = new PatchState(Id(1), Noon, 0, false, null);
        var guest = node.Guests![0];
        if (source is not null)
        {
            guest = guest with
            {
                Patches = check with { SourcesSeen = [source] },
                OtherSources = [check with { Source = source, Applications = [.. items.Select(Current)] }],
            };
        }

        var target = new Target(Cluster, "lab", node, guest);
        return new(target, [AgentRow.Of(target)!], []);

        static ApplicationSeen Current(string name) => new(name, ApplicationState.Current);
    }
}
