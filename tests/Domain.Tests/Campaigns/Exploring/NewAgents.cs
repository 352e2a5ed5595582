using NannyOrleans.Domain.Campaigns;

namespace NannyOrleans.Domain.Tests.Campaigns.Exploring;

/// <summary>What an agent that runs its own reboot does. None of it needs the server.</summary>
internal static class NewAgents
{
    public static bool IsAt(World world, int node) => (world.Model.NewAgents & (1 << node)) is not 0;

    /// <summary>Begins a reboot with the shutdown of the guest, or refuses it.</summary>
    public static World Begin(World world, WorldJob job)
    {
        if (!MayGoDown(world, job))
        {
            return world.With(job with { Started = true, End = new(false, "It was not rebooted.") { NeverRan = true } });
        }

        var stops = job.Plan!.Guests.Count > 0 && world.GuestAt == NodeOf(job) && world.GuestRuns && !world.IsHas;
        world = stops ? world with { GuestRuns = false, IsGuestInJournal = true, Answered = false } : world;
        return world.With(job with { Started = true, Boot = world.Nodes[NodeOf(job)].Boot });
    }

    public static IEnumerable<(string Name, bool IsFault, Func<World> Next)> ListSteps(World world)
    {
        var running = world.Jobs.Values.Where(job => job is { Plan: not null, Started: true, End: null }).ToArray();
        foreach (var job in running.Where(job => world.Nodes[NodeOf(job)].Up))
        {
            var node = NodeOf(job);
            if (world.Nodes[node].Boot == job.Boot)
            {
                var calledOff = new WorkEnd(false, "It was called off.") { StayedUp = true };
                yield return ($"n{node} checks again", false, () => MayGoDown(world, job) ? world.Reboot(job) : End(world, job, calledOff));
                if (world.Faults > 0)
                {
                    yield return ("a guest does not shut down", true, () => End(world, job, calledOff) with { Faults = world.Faults - 1 });
                }
            }
            else if (world.IsQuorate)
            {
                var end = BadKernels.EndReboot(world.Nodes[node]);
                yield return ($"the agent of n{node} starts its guests", false, () => End(world, job, end));
                if (world.Faults > 0 && end.Succeeded)
                {
                    var harm = new WorkEnd(true, "Its checks have failed.") { HasFailedChecks = true };
                    var harmed = world with { Faults = world.Faults - 1, Harmed = node };
                    yield return ($"n{node} fails its checks", true, () => End(harmed, job, harm));
                }
            }
        }

        if (running is [] && world.Faults > 0 && FindDrained(world) is { } drained)
        {
            yield return ($"the server is away until n{drained} undoes its drain", true, () => Undo(world, drained));
        }
    }

    private static int NodeOf(WorldJob job) => World.Index(job.Work.Via);

    private static bool MayGoDown(World world, WorldJob job)
    {
        var (node, plan) = (NodeOf(job), job.Plan!);
        var hasVotes = world.Nodes.Length is 1 || world.OnlineVotes - world.Model.Votes[node] >= plan.VotesNeeded;
        if (hasVotes && world.Nodes.Length > 1 && world.OnlineVotes - world.Model.Votes[node] < world.Model.Needed)
        {
            throw new BrokenLaw("The plan lets a node reboot although the others have no quorum.");
        }

        var isDrained = (!plan.NeedsMaintenance || (world.Maintenance & (1 << node)) is not 0)
            && (!plan.NeedsNoOut || world.CephFlag || world.OsdFlags is not 0);
        return hasVotes && isDrained && world.Nodes.All(other => other.Up);
    }

    private static World End(World world, WorldJob job, WorkEnd end)
    {
        world = world.With(job with { End = end });
        return world.IsGuestInJournal ? world with { GuestRuns = true, IsGuestInJournal = false, Answered = false } : world;
    }

    private static int? FindDrained(World world)
    {
        if (world.Campaign.Current is not { } current || world.Model.Order.ByHand)
        {
            return null;
        }

        var node = World.Index(current.Node);
        var isDrained = world.Maintenance is not 0 || world.CephFlag || world.OsdFlags is not 0 || world.HaIsToStop;
        return isDrained && IsAt(world, node) && world.Nodes[node].Up && world.IsQuorate && world.Harmed != node ? node : null;
    }

    private static World Undo(World world, int node)
    {
        world = (world.Maintenance is 0 ? world : world.AfterMaintenance(node)) with
        {
            Now = world.Now.AddHours(2),
            Faults = world.Faults - 1,
        };
        world = world.HaIsToStop ? world with { HaIsToStop = false, GuestRuns = true, Answered = false } : world;
        return world.OsdsDown is 0 ? world with { CephFlag = false, OsdFlags = 0 } : world;
    }
}
