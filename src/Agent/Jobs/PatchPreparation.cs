using Microsoft.Extensions.Logging;
using NannyOrleans.Agent.Connection;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>
/// All that comes before a patch begins: its script is here and trusted, and its target is there, runs and is not locked.
/// </summary>
internal sealed partial class PatchPreparation(
    Host host, NodeName? node, BoundedReads reads, ScriptCache scripts, StoppedContainers stopped, TimeProvider clock, ILogger logger)
{
    /// <summary>Whether the agent's configuration says <c>update_commands: true</c>.</summary>
    public bool RunsUpdateCommands { get; init; }

    // No script and no refusal: it was cancelled meanwhile.
    public async Task<(Cause? Refusal, string? Script)> Run(
        PatchJob job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
    {
        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(stopping, progress.Cancelled);
        try
        {
            return await Prepare(job, entry, progress, wanted.Token);
        }
        catch (OperationCanceledException) when (progress.Cancelled.IsCancellationRequested && !stopping.IsCancellationRequested)
        {
            return (null, null);
        }
    }

    private async Task<(Cause? Refusal, string? Script)> Prepare(
        PatchJob job, JournalEntry entry, JobProgress progress, CancellationToken wanted)
    {
        if (PatchChecks.Refusal(job) is { } wrong)
        {
            return (wrong, null);
        }

        if (PatchChecks.Unsupported(job, isHost: node is not null, RunsUpdateCommands) is { } unsupported)
        {
            return (unsupported, null);
        }

        if (job.Target is not null && node is null)
        {
            var what = job is PatchVm ? "VM" : "container";
            return (new(JobCode.UnsupportedJob,
                $"this machine is no Proxmox VE host and has no {what} {job.Target}; only the host that runs it can update it"), null);
        }

        // A command waits for no lock: the one after an update must run also while a backup does.
        if (entry.OwnScript is { } own)
        {
            wanted.ThrowIfCancellationRequested();
            return (null, own);
        }

        // From the first attempt: a job may have waited for hours behind another on its container.
        var began = clock.GetTimestamp();
        var said = string.Empty;
        StaleLock? staleLock = null;
        for (var failures = 1; ; failures++)
        {
            wanted.ThrowIfCancellationRequested();
            entry.ThrowIfTooLate();
            try
            {
                var script = await scripts.Get(job.Script, wanted);
                if (job.Target is not { } vmid)
                {
                    return (null, script);
                }

                // Last, so that as little time as possible lies between the look and the start.
                var file = await reads.Read(host.At("/etc/pve"), () => GuestConfFile.Read(host, node!.Value, vmid), wanted);
                var container = file is { Type: GuestType.Lxc } ? file.Text : null;
                var (refusal, locked) = job is PatchVm ? PatchChecks.OfVm(vmid, file) : (null, PatchChecks.LockOf(container));
                var ha = await reads.Read(host.At("/etc/pve"), () => HaFiles.ReadGuests(host), wanted);
                var busy = locked is not null
                    ? new(JobCode.Locked, locked)
                    : file is null ? null : PatchChecks.HaMoves(file.Type, vmid, ha);
                if (busy is null)
                {
                    if (job is PatchGuest guest)
                    {
                        refusal = PatchChecks.Refusal(vmid, container)
                            ?? (guest.StartStopped ? await stopped.Start(guest, container!, ha, entry, wanted) : null);
                    }

                    if (refusal is null && job is PatchVm inVm)
                    {
                        refusal = await VmShell.WhyUnworkable(host, inVm, entry, progress, clock, wanted);
                    }

                    return refusal is null ? (null, script) : (refusal, null);
                }

                staleLock ??= new(host, vmid, clock);
                var limit = TimeSpan.FromSeconds(job is PatchVm vm ? vm.WaitSeconds : ((PatchGuest)job).WaitSeconds);
                if (clock.GetElapsedTime(began) >= limit || staleLock.IsCertain(file))
                {
                    return (staleLock.Explain(busy, file?.Type), null);
                }

                if (busy.Text != said)
                {
                    progress.WaitsFor($"waiting: {said = busy.Text}");
                }

                await Task.Delay(LockPoll, clock, wanted);
            }
            catch (ScriptException e)
            {
                return (new(e.Code, e.Message), null);
            }
            catch (UnreadableException e)
            {
                return (Cause.Unknown(e.Message), null);
            }
            catch (Exception e) when (e is HttpRequestException or RegistrationEndedException or TaskCanceledException
                && !wanted.IsCancellationRequested)
            {
                if (clock.GetElapsedTime(began) > FetchLimit)
                {
                    return (new(
                        JobCode.ScriptUnavailable, $"could not fetch the script {job.Script.Name}: {PlainText.Of(e.Message)}"), null);
                }

                Log.CannotFetch(logger, job.Script.Name, e.Message);
                await Task.Delay(Backoff.After(failures, Random.Shared.NextDouble()), clock, wanted);
            }
        }
    }

    private static readonly TimeSpan FetchLimit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan LockPoll = TimeSpan.FromSeconds(2);

    private static partial class Log
    {
        [LoggerMessage(
            2002, LogLevel.Warning, "Script {Script} could not be fetched, trying again: {Reason}", EventName = "ScriptNotFetched")]
        public static partial void CannotFetch(ILogger logger, string script, string reason);
    }
}
