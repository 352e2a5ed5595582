using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Patches;
using NannyOrleans.Api.Settings;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Silo.FeatureLevels;

namespace NannyOrleans.Api.Schedules;

/// <summary>Makes a schedule from its request, and judges the change.</summary>
internal static class ScheduleReading
{
    /// <summary>The schedule that this is, owned by the caller. It is of no use if there are errors.</summary>
    public static async Task<Schedule> Read(
        this ScheduleSpec spec, Dictionary<string, string[]> errors, Schedule? before, ScheduleBook book, GroupRules rules, Requester who,
        IGrainFactory grains, UpdateSources sources, TimeProvider clock)
    {
        var now = clock.GetUtcNow();
        var zone = errors.ReadZone(spec.TimeZone, clock, before?.TimeZone);
        var clusters = await errors.ReadClusters(spec.Clusters, before?.Clusters, who.ClusterScope, grains);
        if (clusters is [] && who.Reach.Clusters is { } reach)
        {
            clusters = [.. reach];
        }

        var chosen = errors.ReadChoice(spec.Tags, spec.Pools, spec.Names);
        var withoutOptions = new Schedule
        {
            Id = before?.Id ?? PatchStart.NewId(now),
            Name = errors.ReadName(spec.Name, before?.Name),
            Action = CampaignRequest.Choice<ScheduleAction>(errors, "action", spec.Action, null),
            Patch = new(PatchMode.DryRun, [], who.Name),
            Filter = MachineChoice.Join(chosen, MachineChoice.And, errors.ReadFilter(spec.Filter)),
            Chosen = chosen,
            Groups = errors.ReadKnown("groups", spec.Groups, name => rules.Find(name) is not null),
            Clusters = clusters,
            When = spec.When?.Trim() ?? string.Empty,
            TimeZone = zone.Id,
            Length = TimeSpan.FromMinutes(errors.ReadNumber("window_minutes", spec.WindowMinutes, 1, 10080) ?? 240),
            CancelsAtEnd = spec.AtEnd is "cancel",
            ApprovalLead = spec.ReadApprovalLead(errors),
            DownloadHours = spec.ReadDownloadHours(errors),
            Follows = spec.Follows,
            Enabled = spec.Enabled ?? true,
            OwnerId = who.Id,
            ChangedAt = now,
        };
        var schedule = ScheduledCall.Read(errors, spec.Options ?? [], sources, withoutOptions);
        errors.ReadNumber("follows.days", spec.Follows?.Days, 0, 90);
        errors.ReadNumber("follows.max_failures", spec.Follows?.MaxFailures, 0, BatchState.MaxTargets);
        if (chosen is not null && schedule.Filter!.Length > AgentFilter.MaxLength)
        {
            errors["tags"] = ["These are too many tags, pools and names. Give the machines one tag, and choose that."];
        }

        var canFollow = spec.Follows is null || who.Sees(book.Find(spec.Follows.Schedule));
        if (OneTime.Parse(schedule.When) is { } only)
        {
            var isSwitchedOff = !schedule.Enabled && schedule.When == before?.When;
            errors.Check("when", only > now || isSwitchedOff, "This time has passed. Choose a later one.");
        }
        else
        {
            var isZoneGiven = !string.IsNullOrWhiteSpace(spec.TimeZone);
            schedule = schedule with { TimeZone = errors.ReadRecurrence("when", schedule.When, before?.When, zone, isZoneGiven, now).Id };
        }

        errors.Check("at_end", spec.AtEnd is null or "finish" or "cancel", "It must be finish or cancel.");
        errors.Check("follows.schedule", canFollow, "It must be the name of another schedule.");
        errors.Check(
            "follows", spec.Follows is null || schedule.Action is not (ScheduleAction.Check or ScheduleAction.Reboot),
            "Only a schedule that installs updates can follow another.");
        errors.Check(
            "options.guests", schedule is not { NeedsPlan: true, Campaign.Guests: not GuestsFirst.None },
            "The plan of a rolling update covers its hosts alone. Give the guests a schedule of their own.");

        // One that was saved before can always be switched off.
        if (errors.Count is 0 && (before is null || schedule.Enabled))
        {
            foreach (var (field, cure) in ScheduleChecks.Faults(schedule, book, await grains.NodesOf(schedule)))
            {
                errors[field] = [cure];
            }
        }

        return schedule;
    }

    /// <summary>Judges a new or changed schedule whose fields are right.</summary>
    public static async Task<Judged<ScheduleBook>> Judge(
        this Schedule schedule, Schedule? before, ScheduleBook book, Requester who, IGrainFactory grains)
    {
        if ((who.Refused((before ?? schedule).Clusters) ?? who.Refused(schedule.Clusters)) is { } forbidden)
        {
            return forbidden;
        }

        var tooNew = await grains.RefusedByOlderRelease(schedule.Patch.Protection) ?? await grains.RefusedByOlderRelease(schedule.Campaign);
        if (tooNew.ToResult() is { } tooEarly)
        {
            return tooEarly;
        }

        // A silo of the release before would restart without the check.
        if (schedule.RebootsOldCode && (await grains.RefusedByOlderRelease("The option old_code")).ToResult() is { } unknownOption)
        {
            return unknownOption;
        }

        if (schedule.IsNightly && (await grains.RefusedByOlderRelease("The option nightly")).ToResult() is { } unknownNightly)
        {
            return unknownNightly;
        }

        Judged<ScheduleBook> judged = book.With(schedule);
        return judged with { Warnings = [.. ScheduleChecks.Doubts(schedule, await grains.NodesOf(schedule))] };
    }

    private static TimeSpan? ReadApprovalLead(this ScheduleSpec spec, Dictionary<string, string[]> errors)
    {
        if (errors.ReadNumber("approval_hours", spec.ApprovalHours, 1, 336) is not { } hours)
        {
            return null;
        }

        return TimeSpan.FromHours(hours);
    }

    // The usual time is stored as none, so that a file which names it is no change.
    private static int? ReadDownloadHours(this ScheduleSpec spec, Dictionary<string, string[]> errors)
    {
        var hours = errors.ReadNumber("download_hours", spec.DownloadHours, 0, ScheduleDownloads.MostHours);
        return hours is BatchDownloads.UsualHours ? null : hours;
    }
}
