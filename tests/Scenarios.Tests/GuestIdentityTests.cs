using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>A container with a hold, commands and no snapshots gives up its VMID. Each test ends with the next night.</summary>
public sealed class GuestIdentityTests : IAsyncLifetime
{
    private readonly GuestSeen test = WithMac(Guest("test"), 1) with { StartedAt = InProcessFleet.Noon };
    private InProcessFleet fleet = null!;
    private ClusterId cluster;
    private string id = null!;
    private GuestTask[]? tasks;

    private IGroupsGrain Groups => fleet.Grains.GetGrain<IGroupsGrain>(0);

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        cluster = await fleet.AddCluster(1, test);
        id = (await fleet.Machine("test")).Id;
        fleet.Agents[0].Host.Says = report => report with
        {
            Cluster = report.Cluster! with { GuestsByNode = new Dictionary<NodeName, IReadOnlyList<Vmid>>() },
            Host = report.Host! with { GuestTasks = tasks },
        };
        await fleet.Hold("test", "openssl");
        await Groups.Protect("default", new() { Method = ProtectionMethod.Snapshot });
        await Groups.Protect(id, new() { Method = ProtectionMethod.None, KeepDays = 9 });
        await Groups.SetGuestSettings(id, new() { AllowCommands = true });
        await fleet.Add(new Group("by-id") { Filter = $"id=='{id}'" });
        fleet.Publish("openssl");
        fleet.Publish("curl");
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_different_guest_starts_with_the_defaults_and_stays_in_a_selection_by_id(bool isSeenDeleted)
    {
        await SetPolicy(UpdatePolicy.ReportOnly);
        if (isSeenDeleted)
        {
            await Report();
        }

        await Create(WithMac(test, 2) with { Name = "wiki" });

        Assert.Equal("curl openssl, Snapshot", await RunNight());
        Assert.Null((await Groups.All()).GuestSettings);
        Assert.Contains("by-id", await fleet.Grains.GroupsOf(await fleet.Grains.ReadGroups(), await fleet.Machine("wiki")));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(90)]
    public async Task A_restored_guest_keeps_its_settings(int daysLater)
    {
        await SetPolicy(UpdatePolicy.ReportOnly);
        await Report();
        await fleet.Restart(offUntil: fleet.Now.AddDays(daysLater));

        await Report(test with { Name = $"CT{test.Vmid}", Lock = "create", Networks = [], Status = GuestStatus.Stopped });
        await Report(test with { StartedAt = fleet.Now });

        Assert.Null(await RunNight());
        await SetPolicy(UpdatePolicy.Automatic);
        await AssertHasAllSettings();
    }

    [Fact]
    public async Task A_guest_that_is_renamed_and_given_another_network_card_keeps_its_settings()
    {
        await Report(test with { Name = "renamed", StartedAt = null, Status = GuestStatus.Stopped });
        await Report(test);
        await Report(WithMac(test, 2));

        await AssertHasAllSettings();
    }

    [Fact]
    public async Task A_backup_from_before_a_new_name_and_network_card_keeps_the_restrictions()
    {
        await Report(WithMac(test, 2) with { Name = "docs" });
        await Report();
        await Report(test with { StartedAt = fleet.Now });

        Assert.Equal("curl, Snapshot", await RunNight());
    }

    [Theory]
    [InlineData(true, "curl, None")]
    [InlineData(false, "curl, Snapshot")]
    public async Task A_guest_that_is_restored_under_another_VMID_gets_its_settings(bool isOriginalDeleted, string night)
    {
        await fleet.Grains.GetGrain<IClusterGrain>(cluster.Value).AnnotateGuest(test.Vmid, new(null, null, new("mine"), null));
        var copy = test with { Vmid = Guest("copy").Vmid };

        await Report(isOriginalDeleted ? [copy] : [test with { Status = GuestStatus.Stopped }, copy]);

        Assert.Equal(night, await RunNight());
        Assert.Equal("mine", (await fleet.Machine($"lxc-{copy.Vmid}")).Guest!.Notes);
    }

    [Fact]
    public async Task A_guest_that_returns_to_its_first_VMID_keeps_the_restrictions_of_its_second()
    {
        var renumbered = test with { Vmid = Guest("copy").Vmid };
        await Report(renumbered);
        await fleet.Hold("test", "curl");
        fleet.Publish("zlib");
        await Report();

        await Restore(test);

        Assert.Equal("zlib, Snapshot", await RunNight());
    }

    [Theory]
    [InlineData("scratch")]
    [InlineData("test")]
    public async Task A_guest_that_returns_after_another_one_had_its_VMID_is_not_updated_and_says_why(string otherName)
    {
        await Create(WithMac(test, 2) with { Name = otherName });
        await Restore(test);

        await AssertIsDisplaced(id);
    }

    [Fact]
    public async Task A_guest_that_is_renumbered_while_another_one_takes_its_VMID_is_not_updated_and_says_why()
    {
        var renumbered = test with { Vmid = Guest("copy").Vmid };

        await Create(WithMac(test, 2) with { Name = "scratch", Status = GuestStatus.Stopped }, renumbered);

        await AssertIsDisplaced($"lxc-{renumbered.Vmid}");
    }

    [Fact]
    public async Task A_reset_that_is_interrupted_still_records_that_the_guest_had_settings()
    {
        var holds = fleet.Grains.GetGrain<IPackageExceptionsGrain>(0);
        await holds.Remove(Assert.Single(await holds.All()).Id);
        fleet.Failing.Method = nameof(holds.DropSettings);
        await Assert.ThrowsAsync<TimeoutException>(() => Create(WithMac(test, 2) with { Name = "scratch" }));
        fleet.Failing.Method = null;
        await Report(fleet.Agents[0].Host.Guests);

        await Restore(test);

        await AssertIsDisplaced(id);
    }

    [Fact]
    public async Task A_guest_that_is_created_with_the_old_MAC_address_only_keeps_the_restrictions()
    {
        await Create(test);

        Assert.Equal("curl, Snapshot", await RunNight());
    }

    [Fact]
    public async Task A_creation_that_is_only_reported_late_changes_nothing()
    {
        var stopped = test with { StartedAt = null, Status = GuestStatus.Stopped };
        await Report(stopped);
        tasks = [new(test.Vmid, "vzcreate", "root@pam", fleet.Now.AddHours(-1))];
        await Report(stopped);
        await Report(test);

        await AssertHasAllSettings();
    }

    [Theory]
    [InlineData(true, "curl, Snapshot")]
    [InlineData(false, "curl, None")]
    public async Task Settings_that_an_earlier_release_has_left_behind_only_restrict_a_new_guest(bool isCreated, string night)
    {
        var guest = WithMac(Guest("later"), 2);
        await Groups.Protect(GuestIds.Of(cluster, guest.Type, guest.Vmid), new() { Method = ProtectionMethod.None });
        var holds = fleet.Grains.GetGrain<IPackageExceptionsGrain>(0);
        var holdId = ExceptionId.Parse(Ulid.NewUlid().ToString());
        await holds.Add((await holds.All())[0] with { Id = holdId, Target = new(cluster, guest.Vmid, null) });
        await Report();

        await (isCreated ? Create(guest) : Restore(guest));

        Assert.Equal(night, await RunNight());
    }

    [Fact]
    public async Task In_doubt_the_restrictions_stay_and_the_guest_says_so()
    {
        await Report();
        await Report(WithMac(test, 2) with { StartedAt = fleet.Now.AddMinutes(1) });

        Assert.Equal("curl, Snapshot", await RunNight());
        var guest = (await fleet.Machine("test")).Guest!;
        Assert.Equal((GuestReplacement.Doubt, false), (guest.Notes, guest.Access?.AllowsCommands is true));
        Assert.Equal(new() { KeepDays = 9 }, (await Groups.All()).Protections[id]);
    }

    private static GuestSeen WithMac(GuestSeen guest, int number) =>
        guest with { Networks = [new("net0", $"bc:24:11:00:00:0{number}", "vmbr0", null)] };

    private Task<Domain.Refusal?> SetPolicy(UpdatePolicy policy) =>
        fleet.Grains.GetGrain<IClusterGrain>(cluster.Value).AnnotateGuest(test.Vmid, new(null, null, null, null) { Policy = policy });

    private Task Report(params GuestSeen[] guests)
    {
        fleet.Agents[0].Host.Guests = guests;
        return fleet.SetClockTo(fleet.Now.AddMinutes(1));
    }

    private Task Create(GuestSeen guest, params GuestSeen[] others) => ReportAfterTask("vzcreate", guest, others);

    private Task Restore(GuestSeen guest) => ReportAfterTask("vzrestore", guest, []);

    private Task ReportAfterTask(string type, GuestSeen guest, GuestSeen[] others)
    {
        tasks = [new(guest.Vmid, type, "root@pam", fleet.Now)];
        return Report([guest with { StartedAt = fleet.Now.AddMinutes(1) }, .. others]);
    }

    private async Task AssertIsDisplaced(string guest)
    {
        Assert.Null(await RunNight());
        Assert.Equal(DisplacedGuest.Note, (await fleet.Machine(guest)).Guest!.Notes);
    }

    private async Task AssertHasAllSettings()
    {
        Assert.Equal("curl, None", await RunNight());
        Assert.True((await fleet.Machine("test")).Guest is { Access.AllowsCommands: true, Notes: null });
    }

    private async Task<string?> RunNight()
    {
        await fleet.RunNow(await fleet.Add(fleet.Nightly($"night-{fleet.Now.Ticks}") with { When = "0 0 1 1 *" }));
        return fleet.Done.LastOrDefault() is { } work
            ? $"{string.Join(' ', work.Installed.Keys.Order())}, {work.Job.Protection?.Policy.Method ?? ProtectionMethod.None}"
            : null;
    }
}
