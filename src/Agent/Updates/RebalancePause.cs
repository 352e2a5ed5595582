using System.Text;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Updates;

/// <summary>
/// Turns off <c>auto-rebalance</c> of one HA resource, and restores it. A note in the agent's directory has the owner's value, or nothing
/// for the default. The note is written first and removed last, and outlives the journal, so both methods may be repeated.
/// </summary>
internal sealed record RebalancePause(PveGuest Guest)
{
    private const string Prefix = "rebalance-paused-";
    private const string Setting = "auto-rebalance";

    private PveNode Node => Guest.Node;

    private string Note => Path.Combine(Node.Host.State, $"{Prefix}{Guest.Vmid}");

    /// <summary>Lists the pauses of this agent that have not ended.</summary>
    public static List<RebalancePause> ListAll(PveNode node)
    {
        var pauses = new List<RebalancePause>();
        if (!Directory.Exists(node.Host.State))
        {
            return pauses;
        }

        foreach (var note in Directory.EnumerateFiles(node.Host.State, $"{Prefix}*"))
        {
            if (Vmid.TryParse(Path.GetFileName(note)[Prefix.Length..], null, out var vmid))
            {
                pauses.Add(new(new PveGuest(node, vmid)));
            }
        }

        return pauses;
    }

    /// <summary>Turns the setting off, if the balancer could move the guest.</summary>
    public async Task Begin()
    {
        if (!await IsBalancerOn())
        {
            return;
        }

        var resource = await FindResource();
        if (resource is null || resource.IsOff(Setting))
        {
            return;
        }

        var ownersValue = resource.IsOn(Setting) ? "1" : string.Empty;
        DurableFile.Write(Note, Encoding.UTF8.GetBytes(ownersValue));
        await Node.Run("ha-manager", "set", SidOf(resource), $"--{Setting}", "0");
    }

    /// <summary>Restores the owner's value, on whichever node the guest is now. A value that a person has set meanwhile stays.</summary>
    public async Task End()
    {
        if (!File.Exists(Note))
        {
            return;
        }

        var resource = await FindResource();

        // This also throws while pmxcfs is stopped, when every resource seems to be gone.
        var placement = await Guest.Placement();
        if (!placement.Cluster.Quorate)
        {
            throw new StepException("this host has no quorum");
        }

        if (resource is not null && resource.IsOff(Setting))
        {
            var ownersValue = await File.ReadAllTextAsync(Note, Node.Stopping);
            string[] change = ownersValue is "" ? ["--delete", Setting] : [$"--{Setting}", "1"];
            await Node.Run("ha-manager", ["set", SidOf(resource), .. change]);
        }

        File.Delete(Note);
        DurableFile.SyncDirectory(Node.Host.State);
    }

    private static string SidOf(ConfigSection resource) => $"{resource.Type}:{resource.Id}";

    private async Task<bool> IsBalancerOn()
    {
        const string Key = "crs:";
        var lines = (await Node.Text("/etc/pve/datacenter.cfg")).Split('\n');
        var scheduler = Array.Find(lines, line => line.StartsWith(Key, StringComparison.Ordinal));
        if (scheduler is null)
        {
            return false;
        }

        var value = SubKeys.Get(scheduler.AsSpan(Key.Length), "ha-auto-rebalance").ToString();
        return value.ToLowerInvariant() is "1" or "on" or "yes" or "true";
    }

    private async Task<ConfigSection?> FindResource()
    {
        var resources = ConfigSection.Parse(await Node.Text("/etc/pve/ha/resources.cfg"));
        return resources.FirstOrDefault(resource => resource.Type is "ct" or "vm" && resource.Id == Guest.Vmid.ToString());
    }
}
