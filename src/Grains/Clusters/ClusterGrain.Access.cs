using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

// Keeps a copy of the guest settings for the views. The groups' grain says when it has become old.
// All that is called from here interleaves, and none of it waits for the settings: so no circle of waiting calls can close.
internal sealed partial class ClusterGrain
{
    // For a change that was stored and never told, because its silo was killed in between.
    private static readonly TimeSpan SettingsStandFor = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan ReadSettingsAgainAfter = TimeSpan.FromSeconds(10);

    private GuestRules? guestRules;
    private Task readingSettings = Task.CompletedTask;
    private long settingsChanges = 1;
    private long settingsRead;
    private long settingsReadAt;
    private TimeSpan settingsLife;
    private string? linksRevision;

    private bool AreSettingsOld => settingsRead != settingsChanges || clock.GetElapsedTime(settingsReadAt) > settingsLife;

    public Task GuestSettingsChanged()
    {
        settingsChanges++;
        shown.Access = null; // a check that begins before they are read again must not have what was taken back
        SayChanged();
        return Task.CompletedTask;
    }

    public async Task<IReadOnlyList<Target>> VmsAround(AgentId agent, IReadOnlyList<MachineLink> machines)
    {
        await Gather();
        this.machines = machines;
        return
        [
            .. from node in Shown().Views
               from guest in node.Guests ?? []
               where guest.Agent == agent && guest.DeletedAt is null
               select new Target(Id, index.Stored.Name ?? Id.Value, node with { Guests = null }, guest),
        ];
    }

    private async Task GatherWithAccess()
    {
        await Gather();
        await KnowHoles();
        await KnowAccess();
    }

    /// <summary>Makes the views' access that of now. Where it can't be read they have none. It never throws.</summary>
    private async Task KnowAccess()
    {
        if (Id.IsMachine && guestRules is not null && !AreSettingsOld && await HaveLinksChanged())
        {
            settingsChanges++;
        }

        // A read that is under way may have begun before the change.
        for (var reads = 0; reads < 3 && AreSettingsOld; reads++)
        {
            if (readingSettings.IsCompleted)
            {
                readingSettings = ReadSettings();
            }

            await readingSettings;
        }
    }

    // The next guest of that number must not get its permission and its commands. After a failure the next report tries again.
    private async Task DropSettingsOfDeleted()
    {
        foreach (var scope in guestRules?.OfDeleted(Id, index).ToArray() ?? [])
        {
            try
            {
                await GrainFactory.GetGrain<IGroupsGrain>(0).SetGuestSettings(scope, null).WaitAsync(FirstReadLimit, clock);
                LogSettingsDropped(logger, scope);
            }
            catch (Exception failure)
            {
                LogSettingsNotDropped(logger, scope, failure.Message);
                return;
            }
        }

        if (AreSettingsOld)
        {
            await KnowAccess();
        }
    }

    // A machine has the scope and the groups of the VM around it, and nobody tells it when that gets another tag.
    private async Task<bool> HaveLinksChanged()
    {
        try
        {
            return await GrainFactory.Links().Revision().WaitAsync(ReadLimit, clock) != linksRevision;
        }
        catch (Exception failure)
        {
            LogSettingsNotRead(logger, Id, failure.Message);
            return true;
        }
    }

    private async Task ReadSettings()
    {
        var number = settingsChanges;
        var hadFailed = settingsLife == ReadSettingsAgainAfter;
        var limit = hadFailed ? ReadLimit : FirstReadLimit;
        IViewAccess? access = null;
        try
        {
            guestRules = (await GrainFactory.GetGrain<IGroupsGrain>(0).All().WaitAsync(limit, clock)).GuestRules;
            access = guestRules;
            if (Id.IsMachine && guestRules is { } rules)
            {
                linksRevision = await GrainFactory.Links().Revision().WaitAsync(limit, clock);
                access = rules.Around(await ReadVmsAround().WaitAsync(limit, clock));
            }

            settingsLife = SettingsStandFor;
        }
        catch (Exception failure)
        {
            LogSettingsNotRead(logger, Id, failure.Message);
            (guestRules, access, settingsLife) = (null, null, ReadSettingsAgainAfter);
        }

        (settingsRead, settingsReadAt) = (number, clock.GetTimestamp());
        if (shown.Access is not null || access is not null)
        {
            Outdate();
        }

        shown.Access = number == settingsChanges ? access : null;
        if (hadFailed && access is not null)
        {
            SayChanged();
        }
    }

    private async Task<IReadOnlyList<Target>> ReadVmsAround()
    {
        if (index.Stored.Nodes is not [{ Agent: { } agent }, ..])
        {
            return [];
        }

        ClusterId[] clusters = [.. (await GrainFactory.Links().WithRelated([Id])).Where(cluster => !cluster.IsMachine)];
        var inside = clusters is [] ? [] : await GrainFactory.Links().Inside(clusters);
        var found = await Task.WhenAll(
            clusters.Zip(inside, (cluster, linked) => GrainFactory.GetGrain<IClusterGrain>(cluster.Value).VmsAround(agent, linked.Links)));
        return [.. found.SelectMany(vms => vms)];
    }

    [LoggerMessage(1205, LogLevel.Warning, "Cluster {Cluster}: the guest settings can't be read, so they allow nothing now: {Reason}")]
    private static partial void LogSettingsNotRead(ILogger logger, ClusterId cluster, string reason);

    [LoggerMessage(1207, LogLevel.Information, "Guest {Guest} was deleted, so its guest settings are removed")]
    private static partial void LogSettingsDropped(ILogger logger, string guest);

    [LoggerMessage(1208, LogLevel.Warning, "Guest {Guest} was deleted, but its guest settings could not be removed: {Reason}")]
    private static partial void LogSettingsNotDropped(ILogger logger, string guest, string reason);
}
