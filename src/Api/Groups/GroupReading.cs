using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.PackageHolds;
using NannyOrleans.Api.Protections;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Api.Settings;
using NannyOrleans.Contracts.Groups;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Groups;

/// <summary>Makes a group from its request, and judges the change.</summary>
internal static class GroupReading
{
    /// <summary>The group that this is. It is of no use if there are errors.</summary>
    public static Group Read(this GroupSpec spec, Dictionary<string, string[]> errors, string name)
    {
        var chosen = errors.ReadChoice(tags: null, pools: null, spec.Names);
        var group = new Group(errors.ReadName(spec.Name, name))
        {
            Filter = MachineChoice.Join(chosen, MachineChoice.Or, errors.ReadFilter(spec.Filter)),
            Chosen = chosen,
            Tags = errors.ReadTexts("tags", spec.Tags),
            Pools = errors.ReadTexts("pools", spec.Pools),
            HeldPackages = [.. errors.ReadTexts("held_packages", spec.HeldPackages).Select(SourcePatterns.Read).Distinct()],
            MaxUnavailable = errors.ReadNumber("max_unavailable", spec.MaxUnavailable, 1, BatchState.MaxTargets),
            After = errors.ReadTexts("after", spec.After),
            StopAfterFailures = errors.ReadNumber("stop_after_failures", spec.StopAfterFailures, 1, BatchState.MaxTargets),
            RestartServices = spec.RestartServices ?? false,
        };
        if (errors.Count is 0 && AgentFilter.Parse(group.Members).Test is null)
        {
            errors["tags"] = [$"Choose members by tag, pool, name or filter. Together these may have {AgentFilter.MaxLength} characters."];
        }

        if (!group.HeldPackages.All(PackagePattern.IsOfAnySource))
        {
            errors["held_packages"] = [PatchRequest.WrongPattern];
        }

        return group;
    }

    /// <summary>Judges a new or changed group whose fields are right.</summary>
    public static async Task<Judged<GroupsState>> Judge(
        this Group group, GroupsState stored, IReadOnlyList<ExceptionRecord> holds, Requester who, IGrainFactory grains, DateTimeOffset now)
    {
        var problem = who.Refused([]) ?? who.RefusedMembers(stored, group.Name, group)
            ?? (await grains.TooManyWith(group, stored.Rules, holds, now)).ToResult();
        if (problem is not null)
        {
            return problem;
        }

        return stored.With(group);
    }

    /// <summary>True when a group selects no machine that the person sees.</summary>
    public static async Task<bool> HasNoMember(this Group group, Requester who, IGrainFactory grains) =>
        await grains.List(new(group.Members, Sort: null, Take: 0, Deleted: false), who.ClusterScope) is { Total: 0 };

    /// <summary>Names the schedules, freezes and settings of alerts that keep a group from being deleted.</summary>
    public static IEnumerable<string> UsersOf(this ScheduleBook book, string group, AlertSettings alerts) =>
    [
        .. book.Schedules.Where(schedule => schedule.Groups.Contains(group)).Select(schedule => $"Schedule {schedule.Name}"),
        .. book.Freezes.Where(freeze => freeze.Groups.Contains(group)).Select(freeze => $"Freeze {freeze.Name}"),
        .. alerts.UsersOf(group),
    ];
}
