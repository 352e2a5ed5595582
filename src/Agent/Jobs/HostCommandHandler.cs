using System.Globalization;
using Microsoft.Extensions.Logging;
using NannyOrleans.Agent.Configuration;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>
/// Carries out what is one command, at most once in a job's life: the world is asked first, the start is journalled, the command runs detached,
/// and the world says how it went. What was begun is not cancelled. Without a <paramref name="node"/> only upgrades run.
/// </summary>
internal sealed partial class HostCommandHandler(Host host, NodeName? node, BoundedReads reads, TimeProvider clock, ILogger logger) : IJobHandler<Job>
{
    /// <summary>How containers are looked into.</summary>
    public ContainerProbe Probe { get; init; }

    /// <summary>Records what a job is about to change with a command, so that it can be undone.</summary>
    public Func<Job, IReadOnlyList<string>, Task> RecordChange { get; init; } = (_, _) => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task Run(Job job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
    {
        if (Refusal(job) is { } wrong)
        {
            entry.Fail(wrong);
            return;
        }

        var command = Of(job);
        var (started, resumed) = (entry.Started, true);
        if (started is null)
        {
            entry.ThrowIfTooLate();
            var look = await LookUnlessCancelled(job, command, progress, stopping);
            stopping.ThrowIfCancellationRequested();
            if (look is null || progress.Cancelled.IsCancellationRequested)
            {
                entry.Finish(JobOutcome.Cancelled, "cancelled before it was begun");
                return;
            }

            if (look.AsAsked is true)
            {
                entry.Finish(JobOutcome.Succeeded, "it was in that state already");
                return;
            }

            if (look.Command is null)
            {
                entry.Fail(look.Problem!);
                return;
            }

            await RecordChange(job, look.Command);

            // Durable before anything happens: after this line no second command is ever begun.
            started = entry.Start(host.BootId());
            resumed = false;
            Log.Starting(logger, entry.Id, command.Name);
            if (await entry.Run.Start(host, "/dev/null", look.Command) is { } problem)
            {
                entry.Fail(new(JobCode.NotStarted, $"could not be started: {problem}"));
                return;
            }
        }

        progress.Running();
        await Watch(command, entry, new(host, entry.Run, started, resumed, job.TimeoutSeconds, clock), stopping);
    }

    private async Task<CommandLook?> LookUnlessCancelled(Job job, IHostCommand command, JobProgress progress, CancellationToken stopping)
    {
        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(stopping, progress.Cancelled);
        try
        {
            var look = await Look(command, wanted.Token);
            return look.Command is not null && await BackupServerObstacle(job, wanted.Token) is { } obstacle
                ? CommandLook.Refused(Cause.NotReady(obstacle))
                : look;
        }
        catch (OperationCanceledException) when (progress.Cancelled.IsCancellationRequested && !stopping.IsCancellationRequested)
        {
            return null;
        }
    }

    // A container is stopped to be moved, also by HA when its node goes into maintenance mode.
    private async Task<string?> BackupServerObstacle(Job job, CancellationToken cancellationToken)
    {
        var backupServers = new ContainerBackupServers(host, Probe, clock);
        if (job is SetMaintenance { On: true } maintenance && maintenance.Node == node)
        {
            return await backupServers.HostObstacle(cancellationToken);
        }

        if (job is MigrateGuest or PowerGuest { On: false } && job.Target is { } vmid
            && new RunningGuests(host).Containers().Found?.Contains(vmid) is true)
        {
            return await backupServers.Obstacle(vmid, cancellationToken);
        }

        return null;
    }

    private async Task Watch(IHostCommand command, JournalEntry entry, CommandWatch watch, CancellationToken stopping)
    {
        long? ending = null;
        while (true)
        {
            var seen = watch.Look();
            if (seen.NeverRan)
            {
                entry.Fail(Cause.NeverRan);
                return;
            }

            if (command.IsEndedWhenLate && seen is { IsLate: true, Runs: true, Runner: { } runner } && (ending is not { } since || clock.GetElapsedTime(since) < GivenUp))
            {
                ending ??= clock.GetTimestamp();
                DetachedRun.End(runner, force: clock.GetElapsedTime(ending.Value) > Grace);
            }
            else if (HostCommandVerdict.Of(command, seen, seen.Runs ? null : await Look(command, stopping)) is { } verdict)
            {
                entry.Finish(verdict.Outcome, verdict.Detail, seen.ExitCode, code: verdict.Code);
                return;
            }

            await watch.Wait(stopping);
        }
    }

    private static async Task<CommandLook> Look(IHostCommand command, CancellationToken cancellationToken)
    {
        try
        {
            return await command.Look(cancellationToken);
        }
        catch (UnreadableException e)
        {
            return CommandLook.Unknown(PlainText.Of(e.Message));
        }
    }

    private Cause? Refusal(Job job) => job switch
    {
        not UpgradeAgent when node is null => new(JobCode.UnsupportedJob, "this machine is no Proxmox VE host"),
        { TimeoutSeconds: < 1 or > 86400 } => Cause.Invalid($"a timeout of {job.TimeoutSeconds.ToString(CultureInfo.InvariantCulture)} s is not from 1 to 86400"),
        { Target: { Value: < Vmid.Smallest or > Vmid.Largest } vmid } => Cause.Invalid($"{vmid} is not a vmid"),
        SetCephFlag { Flag: not SetCephFlag.Allowed } ceph =>
            Cause.Invalid($"'{PlainText.Of(ceph.Flag ?? string.Empty, 40)}' is no flag that may be changed: only {SetCephFlag.Allowed} is"),
        SetCephFlag { Osds: { } osds } when !osds.All(name => CephDaemon.IsName(name) && CephDaemon.IsOsd(name)) =>
            Cause.Invalid("a name of an OSD is none"),
        RestartCeph restart when !CephDaemon.IsName(restart.Daemon) => Cause.Invalid("the name of the daemon is none"),
        MigrateGuest move when move.To == node => Cause.Invalid($"{move.To} is this host itself"),
        _ => null,
    };

    private IHostCommand Of(Job job) => job switch
    {
        SetMaintenance maintenance => new MaintenanceCommand(host, reads, clock, maintenance),
        SetCephFlag { Osds: null } flag => new CephFlagCommand(host, flag),
        SetCephFlag flag => new OsdFlagCommand(host, flag),
        RestartCeph restart => new CephRestartCommand(host, node!.Value, restart),
        MigrateGuest move => new MigrateCommand(host, node!.Value, reads, move),
        MailRoot mail => new MailCommand(mail),
        UpgradeAgent upgrade => new UpgradeCommand(upgrade),
        PowerGuest power => new PowerCommand(host, node!.Value, reads, power),
        _ => throw new InvalidOperationException($"{job.GetType().Name} is no job of this handler"),
    };

    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan GivenUp = TimeSpan.FromSeconds(30);

    private static partial class Log
    {
        [LoggerMessage(2031, LogLevel.Information, "Job {Job}: {Command}", EventName = "HostCommandStarting")]
        public static partial void Starting(ILogger logger, JobId job, string command);
    }
}
