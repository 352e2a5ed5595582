using System.Text.Json;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Schedules;

/// <summary>A schedule's options become the order that its runs give.</summary>
public sealed class ScheduledCallTests
{
    [Theory]
    [InlineData(ScheduleAction.Check, PatchMode.DryRun)]
    [InlineData(ScheduleAction.PatchGuests, PatchMode.Apply)]
    [InlineData(ScheduleAction.PatchMachines, PatchMode.Apply)]
    public void Only_a_check_installs_nothing(ScheduleAction action, PatchMode mode)
    {
        var order = Read(action, """{"exclusions":["mc"]}""").Patch;
        Assert.Equal((mode, "mc"), (order.Mode, Assert.Single(order.Exclusions)));
    }

    [Fact]
    public void A_campaign_installs_with_its_options()
    {
        var schedule = Read(ScheduleAction.Campaign, """{"guests":"all","reboot":"never","limits":{"settle_seconds":0}}""");
        Assert.True(schedule.Campaign is { Mode: PatchMode.Apply, Guests: GuestsFirst.All, Reboot: RebootPolicy.Never });
        Assert.Equal((0, PatchMode.Apply), (schedule.Campaign.Limits.SettleSeconds, schedule.Patch.Mode));
    }

    [Fact]
    public void A_restart_names_its_schedule_and_has_the_time_of_a_restart()
    {
        var schedule = Read(ScheduleAction.Reboot, "{}");
        Assert.Equal(("Schedule s", OperationTarget.UsualRebootSeconds), (schedule.RestartReason, schedule.Patch.TimeoutSeconds));
    }

    [Theory]
    [InlineData("""{"sources":["Docker","packages"]}""", """{"sources":["packages","compose"]}""")]
    [InlineData("""{"sources":["compose, podman"]}""", """{"sources":["compose","podman"]}""")]
    [InlineData("""{"source":"applications"}""", """{"sources":["compose","podman","application"]}""")]
    [InlineData("""{"sources":["all"]}""", """{"sources":["packages","compose","podman","application"]}""")]
    [InlineData("""{"source":"compose"}""", """{"source":"compose"}""")]
    [InlineData("{}", "{}")]
    public void A_schedule_keeps_the_sources_that_its_words_mean_today(string typed, string kept)
    {
        var schedule = Read(ScheduleAction.PatchGuests, typed);
        Assert.Equal(kept, schedule.Options);
        Assert.Equal(JsonSerializer.Serialize(schedule.Patch), JsonSerializer.Serialize(Read(ScheduleAction.PatchGuests, kept).Patch));
        Assert.Empty(schedule.Patch.Exclusions);
    }

    [Theory]
    [InlineData(ScheduleAction.PatchGuests, """{"sources":[]}""", "sources", "at least one")]
    [InlineData(ScheduleAction.PatchGuests, """{"sources":["snap"]}""", "sources", "This server has: packages, compose")]
    [InlineData(ScheduleAction.PatchGuests, """{"source":"packages","sources":["all"]}""", "sources", "only one of")]
    [InlineData(ScheduleAction.PatchGuests, """{"source":"docker","security_only":true}""", "security_only", "Only packages")]
    [InlineData(ScheduleAction.PatchGuests, """{"exclusions":["compose:shop/web"]}""", "exclusions[0]", "Add its source")]
    [InlineData(ScheduleAction.Campaign, """{"sources":["all"]}""", "sources", "packages alone")]
    [InlineData(ScheduleAction.Campaign, """{"source":"release"}""", "source", "packages alone")]
    [InlineData(ScheduleAction.PatchGuests, """{"sources":["all","release"]}""", "sources", "never combined")]
    [InlineData(ScheduleAction.PatchGuests, """{"source":"release","packages":["release:debian"]}""", "packages", "of all packages")]
    [InlineData(ScheduleAction.PatchGuests, """{"rehearse":true}""", "rehearse", "Use mode dry-run")]
    [InlineData(ScheduleAction.Check, """{"rehearse":true,"source":"compose"}""", "rehearse", "packages or release")]
    [InlineData(ScheduleAction.Check, """{"rehearse":true,"start_stopped":true}""", "rehearse", "running containers")]
    [InlineData(ScheduleAction.Check, """{"pause_ha":true}""", "pause_ha", "Add rehearse")]
    public void Sources_that_can_not_be_are_refused_with_words(ScheduleAction action, string options, string field, string words)
    {
        Dictionary<string, string[]> errors = [];
        Read(action, options, errors);
        Assert.Contains(words, Assert.Single(errors[$"options.{field}"]));
    }

    [Theory]
    [InlineData(ScheduleAction.PatchGuests, """{"exploited_only":true,"exclusions":["mc"]}""", true)]
    [InlineData(ScheduleAction.Campaign, """{"Exploited_Only":true}""", true)]
    [InlineData(ScheduleAction.PatchMachines, """{"exploited_only":false}""", false)]
    public void A_schedule_of_exploited_fixes_installs_nothing_on_an_older_silo(ScheduleAction action, string options, bool isOn)
    {
        var schedule = Read(action, Read(action, options).Options);
        Assert.Equal((isOn, isOn), (schedule.IsExploitedOnly, schedule.Patch.ExploitedOnly));
        Assert.Equal(schedule.Patch.Exclusions, schedule.Campaign?.Exclusions ?? schedule.Patch.Exclusions);
        Assert.Empty(ScheduleChecks.Faults(schedule, new(), []));
    }

    [Theory]
    [InlineData(ScheduleAction.Check, "true", "installs updates")]
    [InlineData(ScheduleAction.Reboot, "true", "installs updates")]
    [InlineData(ScheduleAction.PatchGuests, "\"yes\"", "true or false")]
    [InlineData(ScheduleAction.PatchGuests, "true,\"security_only\":true", "Remove one")]
    [InlineData(ScheduleAction.PatchGuests, "true,\"packages\":[\"mc\"]", "option packages")]
    [InlineData(ScheduleAction.PatchGuests, "true,\"sources\":[\"all\"]", "only for packages")]
    [InlineData(ScheduleAction.Campaign, "true,\"guests\":\"all\"", "nodes alone")]
    public void What_does_not_go_with_exploited_only_is_refused_with_its_cure(ScheduleAction action, string rest, string words)
    {
        Dictionary<string, string[]> errors = [];
        var schedule = Read(action, $$"""{"exploited_only":{{rest}}}""", errors);
        var faults = ScheduleChecks.Faults(schedule, new(), []).Concat(errors.Select(error => (Field: error.Key, Cure: error.Value[0])));
        var (field, cure) = Assert.Single(faults);
        Assert.Equal("options.exploited_only", field);
        Assert.Contains(words, cure);
    }

    [Theory]
    [InlineData(true, false, "approval_hours")] // a container that was upgraded meanwhile would get the release after that
    [InlineData(true, true, null)]
    [InlineData(false, true, null)]
    [InlineData(false, false, "approval_hours")] // it would go on from 11 to 12 to 13
    public void A_schedule_of_release_upgrades_needs_approval(bool isOnce, bool isApproved, string? wrong)
    {
        var schedule = Read(ScheduleAction.PatchGuests, """{"sources":["Release"]}""") with
        {
            When = isOnce ? "once on 2027-01-31 at 03:00 UTC" : "Sunday 03:00",
            ApprovalLead = isApproved ? TimeSpan.FromDays(1) : null,
        };
        Assert.Equal(wrong, ScheduleChecks.Faults(schedule, new(), []).Select(fault => fault.Field).SingleOrDefault());

        // An export has the options, and release 990dc8d must install no package for it.
        Assert.Equal("""{"sources":["release"]}""", schedule.Options);
        var applied = Read(ScheduleAction.PatchGuests, schedule.Options).Patch;
        Assert.Equal((WorkKind.ReleaseUpgrade, 4 * 3600, 0), (applied.Work, applied.TimeoutSeconds, applied.Exclusions.Count));
    }

    [Fact]
    public void A_schedule_never_checks_releases_rehearses_or_cuts_an_upgrade_short()
    {
        var upgrade = Read(ScheduleAction.PatchGuests, """{"source":"release"}""") with { ApprovalLead = TimeSpan.FromDays(1) };
        Assert.Equal(["at_end"], Wrong(upgrade with { CancelsAtEnd = true }));
        Assert.Equal(["follows"], Wrong(upgrade with { Follows = new("test", Days: 1) }));
        Assert.Equal(["options.source"], Wrong(Read(ScheduleAction.Check, """{"source":"release"}""")));
        Assert.Equal(["options.source"], Wrong(Read(ScheduleAction.PatchMachines, """{"source":"release"}""")));
        Assert.Equal(["options.rehearse"], Wrong(Read(ScheduleAction.Check, """{"rehearse":true}""")));

        static string[] Wrong(Schedule schedule) => [.. ScheduleChecks.Faults(schedule, new(), []).Select(fault => fault.Field)];
    }

    private static Schedule Read(ScheduleAction action, string options)
    {
        Dictionary<string, string[]> errors = [];
        var schedule = Read(action, options, errors);
        Assert.Empty(errors);
        return schedule;
    }

    private static Schedule Read(ScheduleAction action, string options, Dictionary<string, string[]> errors)
    {
        var fields = JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(options)!;
        var empty = new Schedule { Name = "s", Action = action, Patch = new(PatchMode.DryRun, [], "admin") };
        return ScheduledCall.Read(errors, fields, new UpdateSources(), empty);
    }
}
