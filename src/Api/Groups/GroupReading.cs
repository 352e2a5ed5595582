using System.ComponentModel;
using System.Text.Json.Serialization;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Patches;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Contracts.Groups;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Groups;

/// <summary>Makes a group from its request.</summary>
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
}
