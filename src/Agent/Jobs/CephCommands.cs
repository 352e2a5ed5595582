using System.Text.Json;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>Sets <c>noout</c> of some OSDs, or takes it off. The cluster's own flag stays as it is.</summary>
internal sealed class OsdFlagCommand(Host host, SetCephFlag job) : IHostCommand
{
    /// <inheritdoc/>
    public string Name => $"ceph osd {Verb}";

    /// <inheritdoc/>
    public ExitCodeMeaning Meaning => ExitCodeMeaning.Done;

    /// <summary>A ceph that waits for its monitors would change the flag whenever they come back.</summary>
    public bool IsEndedWhenLate => true;

    private string Verb => job.On ? "set-group" : "unset-group";

    /// <inheritdoc/>
    public async Task<CommandLook> Look(CancellationToken cancellationToken)
    {
        var map = await new CephClient(new(host)).OsdMap(cancellationToken);

        // An OSD may have been destroyed meanwhile.
        string[] other = [.. job.Osds!.Where(name => map.Osds.TryGetValue(name, out var osd) && osd.HasNoOut != job.On)];
        return other is [] ? CommandLook.Done : CommandLook.Run(["ceph", "osd", Verb, job.Flag, .. other]);
    }
}

/// <summary>Has Proxmox VE restart a daemon of Ceph that runs old code, if Ceph can do without it.</summary>
internal sealed class CephRestartCommand(Host host, NodeName node, RestartCeph job) : IHostCommand
{
    private const string Bulk = "restart-bulk";
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly CephClient ceph = new(new(host));

    /// <inheritdoc/>
    public string Name => $"the restart of {job.Daemon}";

    /// <inheritdoc/>
    public ExitCodeMeaning Meaning => ExitCodeMeaning.Ended;

    /// <inheritdoc/>
    public bool IsEndedWhenLate => false;

    /// <inheritdoc/>
    public async Task<CommandLook> Look(CancellationToken cancellationToken)
    {
        var pass = new ProcessPass(host.At("/proc"), "/proc", []);
        await new BoundedReads(Limit, "a process hangs").Read("/proc", () => pass.Run([], []), cancellationToken);
        if (!pass.Host.Services.Select(RebootReasons.CephDaemonOf).Contains(job.Daemon))
        {
            return pass.RebootProblem is { } problem ? CommandLook.Unknown(problem) : CommandLook.Done;
        }

        var command = await Command(cancellationToken);
        if (await ceph.RefusalToStop(job.Daemon.Split('.')[0], [job.Daemon], cancellationToken) is { } refusal)
        {
            return CommandLook.Refused(Cause.NotReady($"Ceph cannot do without {job.Daemon} now: {CephClient.Words(refusal)}"));
        }

        return CommandLook.Run(command);
    }

    private async Task<string[]> Command(CancellationToken cancellationToken)
    {
        if (!CephDaemon.IsOsd(job.Daemon) || !await HasBulkRestart(cancellationToken) || !await IsBulkSafe(cancellationToken))
        {
            return ["pvesh", "create", $"/nodes/{node}/ceph/restart", "--service", job.Daemon];
        }

        // Its own noout would come off when an OSD stays away, and take the owner's along. Without force it refuses ours, and
        // DAEMON_OLD_VERSION. It still asks ok-to-stop for each OSD, and ends at HEALTH_ERR.
        return ["pvesh", "create", $"/nodes/{node}/ceph/{Bulk}", "--service-type", "osd", "--set-noout", "0", "--force", "1"];
    }

    // Since pve-manager 9.2.5. It restarts the host's OSDs one by one.
    private async Task<bool> HasBulkRestart(CancellationToken cancellationToken)
    {
        string[] arguments = ["get", $"/nodes/{node}/ceph", "--output-format", "json"];
        var end = await new Programs(host).Run("pvesh", arguments, Limit, 64 * 1024, cancellationToken);
        try
        {
            return end.Problem is { } problem
                ? throw new UnreadableException(problem)
                : LenientJson.ReadList(end.Output, "the index of Ceph's API", ListsBulkRestart);
        }
        catch (JsonException e)
        {
            throw new UnreadableException(e.Message);
        }
    }

    private static bool ListsBulkRestart(JsonElement index) => LenientJson.Items(index).Any(row => LenientJson.Text(row, "name") is Bulk);

    // It would also start an OSD that the owner has stopped. A run that was cut off may be the owner's, and goes on with its own noout.
    private async Task<bool> IsBulkSafe(CancellationToken cancellationToken)
    {
        if (await ceph.HasKey($"pve/ceph-bulk-restart/node/{node}", cancellationToken))
        {
            return false;
        }

        var own = (await ceph.Daemons(cancellationToken))[node.Value].Where(CephDaemon.IsOsd);
        var map = await ceph.OsdMap(cancellationToken);
        return own.All(name => map.Osds.GetValueOrDefault(name) is { IsUp: true });
    }
}
