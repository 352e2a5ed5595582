using System.Text.Json;
using Microsoft.Extensions.Logging;
using NannyOrleans.Agent.Configuration;
using NannyOrleans.Agent.Connection;
using NannyOrleans.Agent.Diagnoses;
using NannyOrleans.Agent.Drains;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Hosts;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Machines;
using NannyOrleans.Agent.Metrics;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Rehearsals;
using NannyOrleans.Agent.Session;
using NannyOrleans.Agent.Snapshots;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Commands;

/// <summary><c>nannyagent run</c>.</summary>
internal static partial class RunCommand
{
    /// <summary>Runs it to its exit code. Being told to end is a success; jobs that run go on.</summary>
    public static async Task<int> Run(Terminal terminal, string configPath, CancellationToken stopping)
    {
        var host = terminal.Host;
        AgentConfig config;
        Credentials? credentials;
        string? whyMachine;
        try
        {
            config = AgentConfig.Load(host.At(Path.GetFullPath(configPath)));
            whyMachine = await terminal.WhyMachine(config, stopping);
            credentials = Credentials.Load(host);
            if (await WrongRegistration(terminal, config, credentials, whyMachine, stopping) is { } problem)
            {
                return terminal.Fail(AgentCommands.Failed, problem);
            }
        }
        catch (ConfigException e)
        {
            return terminal.Fail(AgentCommands.WrongUse, e.Message);
        }
        catch (JsonException e)
        {
            return terminal.Fail(AgentCommands.Failed, $"{Credentials.PathOn(host)} is damaged ({e.Message}). Run: nannyagent register");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return terminal.Fail(AgentCommands.Failed, e.Message);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return AgentCommands.Done;
        }

        foreach (var warning in config.ApiUrls.Select(ServerUrl.Warning).OfType<string>())
        {
            terminal.Error.WriteLine(warning);
        }

        FileStream only;
        try
        {
            only = new FileStream(Path.Combine(host.State, "run.lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return terminal.Fail(AgentCommands.Failed, $"Another nannyagent already runs on {host.State}: {e.Message}");
        }

        await using (only)
        {
            await Serve(terminal, config, credentials!, whyMachine, stopping);
        }

        return AgentCommands.Done;
    }

    private static async Task<string?> WrongRegistration(
        Terminal terminal, AgentConfig config, Credentials? credentials, string? whyMachine, CancellationToken stopping)
    {
        if (credentials is null)
        {
            return $"This host is not registered. Run: nannyagent register --api-url {ServerUrl.Text(config.ApiUrls)}";
        }

        if (!credentials.AreFor(config.ApiUrls) && !ServerTrust.CanIdentify(terminal.Host, config.ApiUrls))
        {
            return $"This host is registered with {ServerUrl.Text(credentials.Known(), ", ")}, the configuration says {ServerUrl.Text(config.ApiUrls, ", ")}. Change one, or run: nannyagent register";
        }

        if (whyMachine is not null)
        {
            return WrongMachine(MachineIdentity.Read(terminal.Host), credentials, whyMachine);
        }

        HostIdentity identity;
        try
        {
            identity = await terminal.Identity(isMachine: false, stopping);
        }
        catch (IOException e)
        {
            // pmxcfs may be down, and then the server should hear exactly that: the inventory will say so. Who we are is in the credentials.
            terminal.Error.WriteLine(PlainText.Of($"nannyagent: cannot check which host this is: {e.Message}"));
            return null;
        }

        return identity.Node == credentials.Node && identity.Cluster == credentials.Cluster
            ? null
            : $"This is host {identity.Node} of cluster {identity.Cluster}, but it was registered as host {credentials.Node} of cluster {credentials.Cluster}. Run: nannyagent register";
    }

    // Without its machine-id a machine says nothing of who it is, and another one may have these credentials, too: that is an error of its own.
    // Its name is not compared: people rename machines, and what was registered stays what it was.
    private static string? WrongMachine(HostIdentity identity, Credentials credentials, string whyMachine) => credentials.Cluster switch
    {
        var registered when registered == identity.Cluster => null,
        { IsMachine: false } => $"This host was registered as host {credentials.Node} of cluster {credentials.Cluster}, but is no Proxmox VE host now: {whyMachine}. Fix that, or run: nannyagent register",
        _ => $"This is machine {identity.Cluster}, but machine {credentials.Cluster} ({credentials.Node}) was registered here. This machine is a clone of it, or its machine-id or hardware has changed. Run: nannyagent register",
    };

    private static async Task Serve(Terminal terminal, AgentConfig config, Credentials credentials, string? whyMachine, CancellationToken stopping)
    {
        var (host, clock) = (terminal.Host, TimeProvider.System);
        using var loggers = StandardErrorLog.Create(terminal.Error, clock);
        var trust = new ServerTrust(host) { IsPinnedOnly = !credentials.AreFor(config.ApiUrls) };
        using var http = ServerHttp.Create(trust);
        var servers = new Servers(ServerChoice.Order(credentials.AgentId.Value, config.ApiUrls), http, clock);
        credentials = trust.IsPinnedOnly ? credentials : Keep(credentials, config.ApiUrls, host, loggers.CreateLogger<HubSession>());
        using var tokens = new AgentTokens(new TokenEndpoint(servers), host, credentials, clock, loggers.CreateLogger<AgentTokens>());
        var journal = new JobJournal(host, clock);
        using var scripts = new ScriptCache(servers, tokens, host, new ScriptTrust(host, config.CustomScripts))
        {
            UsesBuiltIn = config.WatchOnly,
        };
        NodeName? node = whyMachine is null ? credentials.Node : null;
        var entry = ContainerEntry.Choose(host, config.ContainerProbe);
        var patches = new PatchHandler(host, node, terminal.Reads, scripts, clock, loggers.CreateLogger<PatchHandler>())
        {
            RunsUpdateCommands = config.UpdateCommands,
            HelperEntry = entry,
        };
        var vms = new PatchVmHandler(host, patches, clock, loggers.CreateLogger<PatchVmHandler>());
        var pve = node is { } name ? new PveNode(host, name, terminal.Reads, clock, stopping) { Entry = entry } : null;
        using var drains = pve is null || config.WatchOnly ? null : new DrainKeeper(pve, journal, loggers.CreateLogger<DrainKeeper>());
        var reboots = new RebootHostHandler(host, node is not null, clock, loggers.CreateLogger<RebootHostHandler>())
        {
            Probe = config.ContainerProbe,
            BootsOnce = config.BootOnce,
        };
        using var protections = new ProtectionHandler(host, pve, patches, vms, clock)
        {
            RunsCommands = config.CustomScripts,
            GuestReboots = new RebootGuestHandler(host, node, terminal.Reads, clock, loggers.CreateLogger<RebootGuestHandler>())
            {
                Probe = config.ContainerProbe,
            },
            HostReboots = drains is null ? reboots : new PlannedReboot(pve!, drains, reboots),
        };
        using var rehearsals = pve is null ? null : new RehearsalHandler(pve, patches, vms, protections.Room)
        {
            RunsCommands = config.CustomScripts,
        };

        // Whoever is asked by the server has a connection to it.
        var doctor = new Doctor(host, node, terminal.Reads, clock, _ => Task.FromResult<string?>(null)) { WatchesOnly = config.WatchOnly };
        var rebalancing = pve is null || config.WatchOnly ? null : new RebalancePauses(pve, loggers.CreateLogger<RebalancePauses>());
        var jobs = new JobRuntime(journal, patches, clock, loggers.CreateLogger<JobRuntime>())
        {
            AroundJob = (job, run) => rebalancing?.Around(job, () => drains!.Around(job, run)) ?? run(),
            WatchesOnly = config.WatchOnly,
            Memory = new RollbackMemory(host),
            Vms = vms,
            Downloads = new DownloadHandler(pve, patches, vms, protections.Room),
            ReleasePlans = pve is null ? null : new ReleasePlanHandler(pve, patches),
            Protections = protections,
            Rehearsals = rehearsals,
            GuestReboots = protections.GuestReboots,
            HostReboots = protections.HostReboots,
            KernelRemovals = pve is null ? null : new RemoveKernelHandler(host, clock),
            HostCommands = new HostCommandHandler(host, node, terminal.Reads, clock, loggers.CreateLogger<HostCommandHandler>())
            {
                Probe = config.ContainerProbe,
                RecordChange = (job, command) => drains?.Record(job, command) ?? Task.CompletedTask,
            },

            Places = (vmid, cancellationToken) => terminal.Reads.Read("/etc/pve/.vmlist", () => GuestPlacement.NodeOf(host, vmid), cancellationToken),

            Diagnoses = new DiagnoseHandler(host, doctor, clock),
        };
        var inventories = new InventoryReports(whyMachine is null
            ? new InventoryCollector(host, credentials.Node, terminal.Reads, config, ThisAgent.Version, clock)
            : new MachineInventory(host, credentials.Node, credentials.Cluster, ThisAgent.Version, config.GuestDiscoveryInterval, clock))
        {
            RunsCommands = config.CustomScripts,
            RunsUpdateCommands = config.UpdateCommands,
            WatchesOnly = config.WatchOnly,
        };
        var sampler = new MetricsSampler(host, node, config.MetricsInterval, clock);
        using var metrics = new MetricsReports(sampler.Sample, config.MetricsInterval, clock, loggers.CreateLogger<MetricsReports>());
        var watch = WatchOf(host, config, credentials.Node, isMachine: node is null, clock, loggers.CreateLogger<ServerWatch>());
        var session = new HubSession(servers, tokens, inventories, metrics, jobs, config.GuestDiscoveryInterval, clock, loggers)
        {
            Reported = () => UpgradeCommand.NoteReport(host),
            Watch = watch,
            Trust = trust,
            Marks = new(host, () => drains?.Abandon(), loggers.CreateLogger<HubSession>()),
        };

        var logger = loggers.CreateLogger<HubSession>();
        if (whyMachine is null)
        {
            Log.Started(logger, ThisAgent.Version, credentials.Node.Value, credentials.Cluster.Value);
        }
        else
        {
            Log.StartedOnMachine(logger, ThisAgent.Version, credentials.Node.Value, credentials.Cluster.Value, whyMachine);
        }

        // The sweeps remove snapshots and copies, and may start a guest.
        var swept = config.WatchOnly ? null : pve;
        jobs.Resume(stopping);
        await Task.WhenAll(
            swept is null ? Task.CompletedTask : new CopySweep(swept, journal, jobs, logger).Run(config.GuestDiscoveryInterval),
            watch.Run(stopping), session.Run(stopping), Prune(journal, clock, logger, stopping),
            new ClockWatch(clock, logger).Run(stopping),
            drains?.Run() ?? Task.CompletedTask,
            rebalancing?.Run(jobs, config.GuestDiscoveryInterval) ?? Task.CompletedTask,
            swept is null ? Task.CompletedTask : new SnapshotSweep(swept, jobs, logger).Run(config.GuestDiscoveryInterval));
        await jobs.Stopped();
        Log.Ended(logger);
    }

    // Machines outside Proxmox VE can't agree on one of them, so each would mail. They do so only when they are told to.
    private static ServerWatch WatchOf(Host host, AgentConfig config, NodeName name, bool isMachine, TimeProvider clock, ILogger logger)
    {
        var board = isMachine ? null : new MailBoard(host, name);
        var mayMail = config.MailWithoutServer ?? !isMachine;
        return new(host, board, mayMail ? new SilenceMails(host, name, config.ApiUrls) : null, clock, logger) { WatchesOnly = config.WatchOnly };
    }

    // So that the list may be changed again at the next start. Should the disk not take it, that start asks for one of the old list.
    private static Credentials Keep(Credentials credentials, IReadOnlyList<Uri> servers, Host host, ILogger logger)
    {
        var kept = credentials.With(servers);
        if (kept == credentials)
        {
            return credentials;
        }

        try
        {
            kept.Save(host);
            return kept;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Log.ServersNotKept(logger, Credentials.PathOn(host), e);
            return credentials;
        }
    }

    private static async Task Prune(JobJournal journal, TimeProvider clock, ILogger logger, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                journal.Prune();
                await Task.Delay(TimeSpan.FromHours(6), clock, stopping);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
            {
                Log.NotPruned(logger, e);
                await Task.Delay(TimeSpan.FromMinutes(10), clock, stopping).ContinueWith(static _ => { }, TaskScheduler.Default);
            }
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information, "nannyagent {Version}: node {Node} of cluster {Cluster}", EventName = "AgentStarted")]
        public static partial void Started(ILogger logger, string version, string node, string cluster);

        [LoggerMessage(4, LogLevel.Information, "nannyagent {Version}: machine {Node} ({Cluster}), no Proxmox VE host: {Why}", EventName = "AgentStartedOnMachine")]
        public static partial void StartedOnMachine(ILogger logger, string version, string node, string cluster, string why);

        [LoggerMessage(5, LogLevel.Warning, "The list of servers cannot be written to {Path}", EventName = "ServersNotKept")]
        public static partial void ServersNotKept(ILogger logger, string path, Exception exception);

        [LoggerMessage(2, LogLevel.Information, "Stopping; running jobs continue", EventName = "AgentEnded")]
        public static partial void Ended(ILogger logger);

        [LoggerMessage(3, LogLevel.Warning, "Old jobs could not be removed from the journal", EventName = "JournalNotPruned")]
        public static partial void NotPruned(ILogger logger, Exception exception);
    }
}
