using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Updates;

public sealed class MinimumAgeTests
{
    private const int Days = 3;

    private static readonly DateTimeOffset Start = new(2027, 2, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly PatchOrder Order = new(PatchMode.Apply, [], "admin") { Origin = OperationOrigin.Schedule, Source = "application" };

    [Theory]
    [InlineData(new[] { "2", "2", "2" }, 3)]
    [InlineData(new[] { "2", "2", "3" }, 5)]
    [InlineData(new[] { "2", "3", "4", "5", "6", "7", "8", "9", "10" }, 9)]
    public void The_wait_begins_anew_with_each_version_until_the_deadline(string[] newestByDay, int dueDay)
    {
        ApplicationSeen? item = null;
        foreach (var (day, newest) in newestByDay.Index())
        {
            item = MinimumAge.AddDates(CreateNewer("app", newest), item, Start.AddDays(day));
        }

        Assert.Equal(Start.AddDays(dueDay), MinimumAge.FindDue(item!, Days));
    }

    [Fact]
    public void A_schedule_installs_only_what_is_old_enough_and_a_user_installs_anything()
    {
        var known = Know(MinimumAge.AddDates(CreateNewer("old", "2"), null, Start), MinimumAge.AddDates(CreateNewer("new", "2"), null, Start.AddDays(2)));

        Assert.Equal(MinimumAge.RefusalCode, MinimumAge.Limit(Order, known, Days, Start.AddDays(2)).Refusal?.Code);
        Assert.Equal(["old"], MinimumAge.Limit(Order, known, Days, Start.AddDays(3)).Value!.Only!);
        Assert.True(MinimumAge.AppliesTo(Order));
        Assert.False(MinimumAge.AppliesTo(Order with { Origin = default }));
    }

    [Fact]
    public void An_approved_plan_is_refused_if_its_check_has_found_a_newer_version()
    {
        var approved = Order with { Only = ["app"], Plan = new(JobId.Parse("01JDMT2Q4N0000000000000001"), "fingerprint") };
        var known = Know(MinimumAge.AddDates(CreateNewer("app", "3"), null, Start));

        Assert.Equal(MinimumAge.RefusalCode, MinimumAge.Limit(approved, known, Days, Start.AddDays(1)).Refusal?.Code);
        Assert.Same(approved, MinimumAge.Limit(approved, known, Days, Start.AddDays(3)).Value);
    }

    [Fact]
    public void An_unknown_version_waits_for_the_deadline_and_starts_its_own_wait_once_it_is_known()
    {
        var unknown = new ApplicationSeen("app", ApplicationState.Unknown) { Installed = "1" };
        var item = MinimumAge.AddDates(unknown, MinimumAge.AddDates(unknown, null, Start), Start.AddDays(5));

        Assert.Equal(MinimumAge.RefusalCode, MinimumAge.Limit(Order, Know(item), Days, Start.AddDays(8)).Refusal?.Code);
        Assert.Equal(["app"], MinimumAge.Limit(Order, Know(item), Days, Start.AddDays(9)).Value!.Only!);
        Assert.Equal(Start.AddDays(11), MinimumAge.FindDue(MinimumAge.AddDates(CreateNewer("app", "2"), item, Start.AddDays(8)), Days));
    }

    [Theory]
    [InlineData("2", 3, null)]
    [InlineData("3", 3, MinimumAge.RefusalCode)]
    [InlineData("3", 9, null)] // the deadline
    public void A_version_that_appeared_after_the_last_check_has_to_wait(string atForge, int day, string? code)
    {
        var known = Know(MinimumAge.AddDates(CreateNewer("application:app", "2"), null, Start));
        var entry = Order.At(Some.Id(1), Some.Cluster, new(Some.Pve1, new(100), "web", default), Some.Script, Start.AddDays(day));

        Assert.Equal(code, MinimumAge.RefuseUnseenVersion(entry.Operation, [new("app") { Newest = [new(atForge)] }], known, Days)?.Code);
    }

    [Theory]
    [InlineData("https://github.com/pi-hole/pi-hole", null, "https://github.com/pi-hole/pi-hole/releases")]
    [InlineData(null, "postgres:17", "https://hub.docker.com/_/postgres")]
    [InlineData(null, "lscr.io/linuxserver/sonarr:latest", "https://github.com/linuxserver/docker-sonarr/releases")]
    [InlineData(null, "registry.example.org/shop:1", null)]
    [InlineData(null, "shop\"><b>", null)]
    public void Release_notes_are_linked_only_at_known_places(string? repository, string? image, string? address) =>
        Assert.Equal(address, ReleaseNotes.FindAddress(repository, image));

    private static ApplicationSeen CreateNewer(string name, string newest) =>
        new(name, ApplicationState.Newer) { Installed = "1", Newest = newest };

    private static PatchState Know(params ApplicationSeen[] items) =>
        new(default, default, items.Length, false, null) { Source = Order.Source, Applications = items };
}
