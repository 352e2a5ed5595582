using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Operations;

/// <summary>Starts the work on a machine whose update is not known to be good yet.</summary>
public static class FollowUpStart
{
    /// <summary>Queues its probes; without a person, as an automatic look.</summary>
    public static async Task<Outcome<OperationRecord>> LookAgain(
        this IGrainFactory grains, Target target, string? person, DateTimeOffset now)
    {
        if (FollowUpProbes.WatchOf(target) is not { } watch || (person is not null && !watch.IsUnhealthy))
        {
            return FollowUpProbes.NotUnhealthy;
        }

        if (FollowUpProbes.ShowsNothing(target, watch))
        {
            return new Refusal(JobCode.ContainerNotRunning, $"{target.Guest!.Name} is not running, so it can't be checked.");
        }

        if (FollowUpProbes.NotAllowed(target) is { } notAllowed)
        {
            return notAllowed;
        }

        var update = await grains.GetGrain<IOperationGrain>(watch.Update.Value).Get();
        if (update is not null && (target.Guest?.Id ?? target.Machine?.Vm?.Guest) is { } guest)
        {
            var all = await grains.GetGrain<IGroupsGrain>(0).All();
            var today = ProtectionScopes.Of(all.Protections, guest, await grains.GroupsOf(all.Rules, target));
            update = update with { Protection = FollowUpProbes.WithProbesOfToday(update.Protection, today) };
        }

        var look = FollowUpProbes.Look(JobId.Parse(Ulid.NewUlid(now).ToString()), target, watch, update, person, now);
        if (look.IsRefused)
        {
            return look.Refusal;
        }

        return await grains.Queue(look.Value);
    }

    /// <summary>Asks a guest's host, once an hour, to keep a snapshot that it has not kept yet.</summary>
    public static async Task KeepSnapshot(this IGrainFactory grains, Target target, DateTimeOffset now)
    {
        if (FollowUpProbes.WatchOf(target) is not { IsUnhealthy: true } watch)
        {
            return;
        }

        var guest = target;
        if (target.Machine?.Vm is { } vm && await grains.Find(vm.Guest, ClusterScope.All) is [var around])
        {
            guest = around;
        }

        var id = watch.Update.Derive($"keep {now.ToUnixTimeSeconds() / 3600}");
        if (FollowUpProbes.LacksKeptSnapshot(guest, watch) && await grains.GetGrain<IOperationGrain>(id.Value).Get() is null
            && FollowUpProbes.Settle(id, guest, watch.Update, acceptedBy: null, now).Value is { } keep)
        {
            await grains.Queue(keep);
        }
    }
}
