using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.HostUpgrades;

/// <summary>Decides on the start of Proxmox's check for the upgrade from 8 to 9.</summary>
public static class UpgradeChecks
{
    /// <summary>How long it may run. It mounts each stopped container, one after the other.</summary>
    public const int TimeoutSeconds = 900;

    /// <summary>How long it may wait for other work of its host.</summary>
    public static readonly TimeSpan StartWithin = TimeSpan.FromHours(1);

    /// <summary>The operation and job for a host, ready to be queued.</summary>
    public static Outcome<OutboxEntry> Prepare(JobId id, Target host, string requestedBy, DateTimeOffset now)
    {
        if (!host.IsHost)
        {
            return new Refusal("not-a-host", "Only a Proxmox VE host has this check.");
        }

        var target = OperationTarget.Of(host);
        if (target.IsRefused)
        {
            return target.Refusal;
        }

        if (!host.Node.IsReporting)
        {
            return new Refusal("agent-offline", $"{host.Node.Name} does not report.");
        }

        var entry = target.Value.Diagnose(id, requestedBy, now);
        return entry with
        {
            Job = new Diagnose(id, TimeoutSeconds, Vmid: null) { UpgradeCheck = true, StartBy = now + StartWithin },
            Operation = entry.Operation with
            {
                Reason = "Upgrade check",
                UpgradeCheck = new(host.Node.PveVersion, host.Node.Host?.KernelRunning),
            },
        };
    }

    /// <summary>Refuses a check for which the steps of its cluster's campaign would have to wait; null when there are none.</summary>
    public static Refusal? Refused(CampaignState campaign)
    {
        var waitsForPerson = campaign
            is { Status: CampaignStatus.Halted }
            or { Status: not CampaignStatus.Aborting, Current: { Step: NodeStep.Approval, Approved: false } };
        var isPaused = campaign.Status is CampaignStatus.Paused && campaign.Current?.Step.IsGate() is true;
        if (campaign.IsOver || waitsForPerson || isPaused || HeldHost.Of(campaign) is { State: HeldHost.Ending })
        {
            return null;
        }

        return new("campaign-running", $"Rolling update {campaign.Id} is under way. Try again when it has ended or waits for you.");
    }

    /// <summary>True while a check can still come to its end. A second one would only wait behind it.</summary>
    public static bool IsUnderWay(OperationRecord check, DateTimeOffset now) =>
        !check.Status.IsFinal() && now - check.CreatedAt <= StartWithin + TimeSpan.FromSeconds(TimeoutSeconds);
}
