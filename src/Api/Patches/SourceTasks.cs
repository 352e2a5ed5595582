using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Patches;

/// <summary>Gives each machine of a batch a target for each of its sources.</summary>
internal sealed class SourceTasks(IGrainFactory grains, UpdateSources sources, DateTimeOffset now)
{
    private const int Few = 10;

    /// <summary>A task for each chosen source that a machine has. One that has none is left out, unless no machine has any.</summary>
    public async Task<List<BatchTarget>> OfSources(IReadOnlyList<BatchTarget> targets, PatchOrder order)
    {
        var chosen = sources.Of(order).Value!;
        var machines = await Machines(targets);
        var tasks = new List<BatchTarget>();
        foreach (var target in targets)
        {
            if (target.Step is BatchStep.Refused)
            {
                tasks.Add(target);
                continue;
            }

            // A template, for example, is no member of the fleet. The task for its packages says why it is not updated.
            var machine = machines.GetValueOrDefault(target.AgentId);
            var present = chosen.Where(source => machine is null ? source.Name is SourceName.Packages : source.IsOn(machine));
            tasks.AddRange(present.Select(source => TaskOf(target, source.Name)));
        }

        if (tasks.Exists(task => task.Step is not BatchStep.Refused))
        {
            return tasks;
        }

        var names = string.Join(" or ", chosen.Select(source => source.Name));
        var none = new Refusal(
            BatchSources.NotThere,
            $"The last check of this machine's packages has not found the source {names}. A host never has it. "
            + "If it is new on a guest, check that guest for updates first.");
        return [.. targets.Select(target => target with { Step = BatchStep.Refused, Refusal = target.Refusal ?? none })];
    }

    /// <summary>
    /// Refuses the machines that get no release upgrade, and pins the upgrade of each other one. The batch may start weeks later, and
    /// must then do nothing that was not meant today.
    /// </summary>
    public async Task<List<BatchTarget>> OfRelease(IReadOnlyList<BatchTarget> targets, PatchOrder order)
    {
        var machines = await Machines(targets);
        return [.. targets.Select(target => target.Step is BatchStep.Refused ? target : Judged(target))];

        BatchTarget Judged(BatchTarget target)
        {
            if (machines.GetValueOrDefault(target.AgentId) is not { } machine)
            {
                var unused = new Refusal(ReleaseSource.NoUpgrade, "It is a template or not in use, so it is not upgraded.");
                return target with { Step = BatchStep.Refused, Refusal = unused };
            }

            if (ReleaseSource.StepOf(machine) is not { } step)
            {
                return target with { Step = BatchStep.Refused, Refusal = ReleaseSource.Refused(machine, now) };
            }

            return order.Mode is PatchMode.Apply ? target with { Pins = new([step.Pin], target.Pins?.Excluded ?? []) } : target;
        }
    }

    /// <summary>A task for each plan of a machine, in the order of their sources.</summary>
    /// <param name="target">The machine.</param>
    /// <param name="plans">Its checks.</param>
    /// <param name="chosen">The sources that may be installed; null for any.</param>
    public async Task<IEnumerable<BatchTarget>> OfPlans(BatchTarget target, IReadOnlyList<JobId> plans, IReadOnlyList<string?>? chosen)
    {
        if (target.Step is BatchStep.Refused || (plans.Count is 1 && chosen is null))
        {
            return [target with { Plan = plans[0] }];
        }

        var tasks = new List<BatchTarget>();
        foreach (var plan in plans)
        {
            var check = await grains.GetGrain<IOperationGrain>(plan.Value).Get();
            var task = TaskOf(target, check?.Source ?? SourceName.Packages) with { Plan = plan };
            if (check is not null && chosen?.Contains(check.Source) is false)
            {
                var other = new Refusal("plan-of-another-source", $"Check {plan} is of a source that is not in sources. Add that source.");
                task = task with { Step = BatchStep.Refused, Refusal = other };
            }

            if (check?.Work.IsOfRelease() is true && plans.Count > 1)
            {
                var combined = new Refusal("plan-of-another-source", $"Check {plan} is of a release upgrade, which needs its own request.");
                task = task with { Step = BatchStep.Refused, Refusal = combined };
            }

            tasks.Add(task);
        }

        var order = sources.All.Select(source => source.Name).ToList();
        return tasks.OrderBy(task => order.IndexOf(task.Source!));
    }

    private BatchTarget TaskOf(BatchTarget machine, string source) => machine with { Source = source, Operation = PatchStart.NewId(now) };

    // By each id that a target can have: a VM stands for the agent inside it.
    private async Task<Dictionary<string, Target>> Machines(IReadOnlyList<BatchTarget> targets)
    {
        var machines = new Dictionary<string, Target>();
        if (targets.Count > Few)
        {
            foreach (var member in FleetMember.Of(await grains.ReadTopology(ClusterScope.All), new([])))
            {
                machines[member.Target.Id] = member.Target;
                machines[member.Around?.Id ?? member.Target.Id] = member.Target;
            }

            return machines;
        }

        foreach (var target in targets.Where(target => target.Step is BatchStep.Waiting))
        {
            if (await grains.Find(target.AgentId, ClusterScope.All) is [var found])
            {
                machines[target.AgentId] = await grains.Inside(found);
            }
        }

        return machines;
    }
}
