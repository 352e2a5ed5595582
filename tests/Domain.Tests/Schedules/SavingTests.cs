using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Tests.Agents;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Tests.Schedules;

/// <summary>What is said of settings when they are saved and shown.</summary>
public sealed class SavingTests
{
    [Theory]
    [InlineData("name=='web-01'||name=='secret'", "name=='web-01'||id==null")]
    [InlineData("(name ~ \"sec'ret\")&&template==true", "(id==null)&&template==true")]
    [InlineData("name!='secret'&&proxmox_vmid==100", "id!=null&&proxmox_vmid==100")]
    [InlineData("name=='a\\'||name==\\'secret'||proxmox_vmid==777", "id==null||id==null")]
    [InlineData("name!='web-01'", "name!='web-01'")]
    public void A_filter_is_shown_without_what_names_no_machine_in_sight(string filter, string shown)
    {
        AgentRow[] seen = [Rows.Host, Rows.Guest];
        var group = ScopedGroups.Of(new("g") { Filter = filter, Tags = ["secret"], Pools = ["secret"] }, seen);
        Assert.Equal(shown, group.Members);
        Assert.All(seen, row => Assert.Equal(row.Matches(filter), row.Matches(group.Members)));
    }

    [Fact]
    public void A_group_without_anything_in_sight_selects_nothing() =>
        Assert.Equal("id==null", ScopedGroups.Of(new("g") { Tags = ["secret"] }, [Rows.Guest]).Members);

    [Fact]
    public void A_hold_says_which_names_change_nothing()
    {
        Assert.Null(HoldChecks.Doubt("web", ["lab-*"], [], ["lab-web"]));
        Assert.Null(HoldChecks.Doubt("web", ["lab-wbe"], [], pending: null));
        Assert.StartsWith("No pending update of web matches lab-wbe.", HoldChecks.Doubt("web", ["lab-wbe", "lab-web"], [], ["lab-web"]));
        Assert.Equal("web holds mc already.", HoldChecks.Doubt("web", ["mc"], ["mc"], []));
    }

    [Theory]
    [InlineData(0, 256, false)]
    [InlineData(256, 257, true)]
    [InlineData(300, 299, false)] // stored before, and on its way down
    public void Holds_may_not_grow_beyond_what_an_update_takes(int before, int after, bool isRefused) =>
        Assert.Equal(isRefused, HoldChecks.TooMany("web", Names(0, before), Names(0, after)) is not null);

    [Theory]
    [InlineData("default", "group:db", 21, "ignore")]
    [InlineData("group:db", "default", 21, "ignore")]
    [InlineData("default", "group:db", 20, null)]
    [InlineData("default", "default", 50, null)]
    public void The_lists_of_a_scope_and_of_the_default_count_together(string stored, string saved, int count, string? field)
    {
        var scopes = new Dictionary<string, Protection> { [stored] = new() { Ignore = Names(100, 30) } };
        Assert.Equal(field, ProtectionSums.Problem(scopes, saved, new() { Ignore = Names(0, count) })?.Field);
    }

    [Fact]
    public void A_ring_cannot_follow_another_source()
    {
        var test = new Schedule { Name = "test", Action = ScheduleAction.PatchGuests, Patch = new(PatchMode.Apply, [], "admin") };
        var book = new ScheduleBook { Schedules = [test] };
        var production = test with { Name = "production", Follows = new("test") };
        Assert.Empty(ScheduleChecks.Faults(production, book, []));
        var apps = production with { Patch = production.Patch with { Source = "app" } };
        Assert.Equal("follows.schedule", Assert.Single(ScheduleChecks.Faults(apps, book, [])).Field);
    }

    [Fact]
    public void A_ring_of_all_updates_cannot_follow_one_of_exploited_fixes_whichever_is_saved_last()
    {
        var test = new Schedule { Name = "test", Action = ScheduleAction.PatchGuests, Patch = new(PatchMode.Apply, [], "admin") };
        var production = test with { Name = "production", Follows = new("test") };

        Assert.Equal(["follows.schedule"], Faults(production, test.WithExploitedOnly()));
        Assert.Equal(["options.exploited_only"], Faults(test.WithExploitedOnly(), test, production));
        Assert.Empty(Faults(test.WithExploitedOnly(), test, production.WithExploitedOnly()));

        static IEnumerable<string> Faults(Schedule saved, params Schedule[] stored) =>
            ScheduleChecks.Faults(saved, new() { Schedules = stored }, []).Select(fault => fault.Field);
    }

    [Fact]
    public void A_source_that_could_not_be_checked_is_unknown_with_its_reason()
    {
        var good = new PatchState(Some.Id(1), Some.Noon, 0, false, null) { Source = "image" };
        var failed = new PatchState(Some.Id(2), Some.Noon, null, null, new("timeout", "No answer.")) { Source = "app" };
        Assert.Null(new MachineUpdates(null, [good]).WhyOthersAreUnknown());
        Assert.Null(Rows.Guest.OtherUpdateStatus);

        var row = Rows.Guest with { OtherUpdateFailure = new MachineUpdates(null, [good, failed]).WhyOthersAreUnknown() };
        Assert.Equal(new("timeout", "app: No answer."), row.OtherUpdateFailure);
        Assert.True(row.Matches("other_update_status=='unknown'"));
    }

    private static string[] Names(int first, int count) => [.. Enumerable.Range(first, count).Select(number => $"p{number}")];
}
