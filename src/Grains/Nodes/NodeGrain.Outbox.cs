using NannyOrleans.Domain;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Telemetry;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

// Jobs, from the order to the end.
internal sealed partial class NodeGrain
{
    private IGrainTimer? soon;

    public async Task<Outcome<OperationRecord>> Enqueue(OutboxEntry entry)
    {
        if (JobNeeds.Unmet(entry.Job, Key.Node, Latest.Report) is { } tooOld)
        {
            return tooOld;
        }

        entry = RememberedRollbacks.WithUndone(entry) with { Trace = Traces.Here };
        var cleared = Online is null || !NamesPresentScript(entry) ? null : await ClearedAtOnce(entry);
        entry = cleared ?? entry;
        var outcome = NodeMachine.Enqueue(stored.State, entry);
        if (outcome.IsRefused)
        {
            return outcome.Refusal;
        }

        // In one write where it can go at once: whoever asked waits for it. Sent while its operation is opened: should that fail, whoever
        // asked is told that it is not known, and it is opened with the first word of its agent or with the next renewal.
        var queued = await WithProbesOfGuests(outcome.Value, entry);
        await stored.Replace(cleared is null ? queued : AssignAtOnce(queued, entry), this);
        var opening = Operation(entry.Job.Id).Open(entry.Operation);
        await SendDue(opened: entry.Job.Id, justCleared: cleared?.Job);
        await opening;
        if (NodeMachine.ToCancel(stored.State).Any(cancelled => cancelled.Operation.Work is WorkKind.Download))
        {
            await TellCancelled(); // the downloads that give way to it
        }

        return entry.Operation;
    }

    public async Task<Outcome<OperationRecord>> Cancel(JobId id)
    {
        await stored.Replace(NodeMachine.Cancel(stored.State, id), this);
        if (NodeMachine.Find(stored.State, id) is { } entry)
        {
            await Operation(id).Open(entry.Operation);
            if (await Operation(id).Cancel() is { } operation && !operation.Status.IsFinal())
            {
                await SendDue(); // which ends those that were not sent, and lets the next ones in
                await TellCancelled();
                return await Operation(id).Get() ?? operation;
            }
        }

        return await Operation(id).Get() is { } ended
            ? new Refusal("already-ended", $"The task has ended already; it is {ended.Status.ToString().ToLowerInvariant()}.")
            : new Refusal("not-found", "There is no such task on this host.");
    }

    public async Task<Outcome<TakenReport>> TakeReport(AgentId agent, JobReport report)
    {
        if (report.Outcome.IsFinal() && NodeMachine.Find(stored.State, report.Id) is null)
        {
            // Closed before, as a rule. Or another activation queued it, and this one's silo was cut off or frozen: an agent that were
            // answered now would never say it again, so the store is asked.
            await stored.ReadStateAsync();
        }

        var outcome = NodeMachine.Report(stored.State, agent, report, clock.GetUtcNow());
        if (outcome.IsRefused)
        {
            return outcome.Refusal;
        }

        var before = stored.State;
        await stored.Replace(outcome.Value, this);
        if (NodeMachine.Find(stored.State, report.Id) is not { } entry)
        {
            return new TakenReport(null); // closed before: no news
        }

        await stored.Replace(Following.Leave(stored.State, Key.Node, report), this);
        if (NodeMachine.Find(stored.State, report.Id) is { MovedTo: not null })
        {
            await SendDue();
            return new TakenReport(null);
        }

        if (ReportedList.Of(entry.Job, report) is { } list)
        {
            report = report with { StandardOutput = await Keep(list, report.Id) };
        }

        var taken = entry.Vm switch
        {
            _ when !NodeMachine.IsNews(before, report) => new TakenReport(null),
            { } vm => await TakeFromVm(entry, vm, report, agent),
            _ => await Take(entry, report, agent),
        };
        if (NodeMachine.LetsOthersIn(before, stored.State, report.Id))
        {
            await SendDue();
        }

        return taken;
    }

    public async Task EndOverdue()
    {
        if (Online is null)
        {
            await stored.Replace(HeldRestarts.ExpireBehindProbes(stored.State, clock.GetUtcNow()), this);
        }

        await EndCancelled(); // also those that came too late while nobody was there to be sent anything
        foreach (var (entry, waited) in NodeMachine.Overdue(stored.State, Online is not null, clock.GetUtcNow()).ToArray())
        {
            if (await Operation(entry.Job.Id).GiveUp(waited))
            {
                Log.GivenUp(logger, this.GetPrimaryKeyString(), entry.Job.Id, waited);
            }
        }
    }

    private async Task SendDue(JobId? opened = null, Job? justCleared = null)
    {
        if (NodeMachine.HasUnsent(stored.State))
        {
            await EndCancelled();
        }

        SendAfterGuests();
        await ReadRulesAtTheirTurn();
        await ProtectVm();
        if (Online is not { } open)
        {
            return;
        }

        await stored.Replace(NodeMachine.Assign(stored.State, options.Value.GuestJobsAtOnce), this);
        foreach (var entry in NodeMachine.Due(stored.State, options.Value.GuestJobsAtOnce))
        {
            if (entry.Agent is null || open.Sent.Contains(entry.Job.Id) || WaitsForNewerApi(entry.Job))
            {
                continue;
            }

            using var scope = OperationScope.Begin(logger, entry.Operation);
            using var sending = Traces.Sending(entry);
            Job job;
            try
            {
                var cleared = ReferenceEquals(entry.Job, justCleared) ? entry : await Cleared(entry);
                if (cleared is null)
                {
                    continue;
                }

                if (await WithManifests(await WithWatch(cleared), cleared) is not { } ready)
                {
                    continue;
                }

                job = ready;

                // Opened here, too: a crash between storing the job and opening its operation is mended before anything runs.
                if (entry.Job.Id != opened)
                {
                    await Operation(entry.Job.Id).Open(entry.LastOutcome is null ? cleared.Operation : entry.Operation);
                }
            }
            catch (Exception failure)
            {
                // One operation that can't be opened must not keep the others from running; it is tried again.
                Log.NotSent(logger, this.GetPrimaryKeyString(), entry.Job.Id, failure);
                SendSoon();
                continue;
            }

            open.Sent.Add(entry.Job.Id);
            Log.Sending(logger, this.GetPrimaryKeyString(), entry.Job.Id);
            await open.Observer.Run(job with { Campaign = entry.Operation.Campaign });
            instruments.Sent(entry.Operation);
        }

        // Whoever decides about a held restart finds it by its operation, and all other jobs wait behind it.
        if (HeldRestarts.AtItsTurn(stored.State) is { } held && held.Job.Id != opened)
        {
            await Operation(held.Job.Id).Open(held.Operation);
        }
    }

    // A database that was away for a moment is no reason to wait for the agent's next word.
    private void SendSoon() => soon ??= this.RegisterGrainTimer(
        () =>
        {
            soon?.Dispose();
            soon = null;
            return SendDue();
        },
        RetryAfter,
        Timeout.InfiniteTimeSpan);

    private async Task EndCancelled()
    {
        await stored.Replace(NodeMachine.Expire(stored.State, clock.GetUtcNow()), this);
        foreach (var entry in NodeMachine.CancelledUnsent(stored.State).ToArray())
        {
            try
            {
                await Take(entry, NodeMachine.EndOfUnsent(entry, clock.GetUtcNow()), reporter: null);
            }
            catch (Exception failure)
            {
                // It is never sent, so it can wait for the next turn; the others can't.
                Log.NotEnded(logger, this.GetPrimaryKeyString(), entry.Job.Id, failure);
                SendSoon();
            }
        }
    }

    private async Task TellCancelled()
    {
        if (Online is not { } open)
        {
            return;
        }

        foreach (var entry in NodeMachine.ToCancel(stored.State).ToArray())
        {
            Log.Cancelling(logger, this.GetPrimaryKeyString(), entry.Job.Id);
            await open.Observer.Cancel(new(entry.Job.Id));
        }
    }

    private async Task CloseOrphans()
    {
        foreach (var orphan in NodeMachine.Orphans(stored.State).ToArray())
        {
            // No agent will say this end again, so the hub does not tell the cluster either. It is told, and not waited for.
            Cluster.RecordUpdates(await Take(orphan, NodeMachine.EndOf(orphan), reporter: null)).Ignore();
        }
    }

    // The operation and the guest store the end before the outbox forgets the job: after a crash in between, the agent, which has had no
    // answer, says it again.
    private async Task<TakenReport> Take(OutboxEntry entry, JobReport report, AgentId? reporter)
    {
        if (await WaitsForCommand(entry, report))
        {
            return new(null);
        }

        Reporter.Is(report.Outcome.IsFinal() ? reporter : null); // only an end is audited, and each call copies this
        using var scope = OperationScope.Begin(logger, entry.Operation);
        using var reported = Traces.Reported(entry, report);
        await HoldRolledBack(entry, report);
        report = WithStoppedGuests(entry, report);
        var operation = await Operation(report.Id).Report(report);
        if (operation is null)
        {
            // A crash came between storing the job and opening its operation.
            await Operation(report.Id).Open(entry.Operation);
            operation = await Operation(report.Id).Report(report)
                ?? throw new InvalidOperationException($"Operation {report.Id} was opened and is not there.");
        }

        if (!report.Outcome.IsFinal())
        {
            return new(null);
        }

        var taken = new TakenReport(operation);
        Log.Ended(logger, this.GetPrimaryKeyString(), report.Id, operation.Status);
        await ShareManifests(operation, report);
        await AfterFollowUpProbe(entry, operation);
        if (operation.Vmid is { } vmid)
        {
            taken = await RecordPatch(vmid, operation);
        }
        else
        {
            await RecordPatch(operation);
        }

        await AfterProtection(entry, operation);
        await DropProbesOfUnbegun(entry, report);
        if (OperationTarget.ChecksAfter(operation, clock.GetUtcNow()) is { } checks)
        {
            await Enqueue(checks); // first: once this one is closed, its end is no news any more
        }

        await stored.Replace(NodeMachine.Close(stored.State, report.Id), this);
        if (operation.Campaign is not null)
        {
            await GrainFactory.GetGrain<IClusterPatchOrchestrator>(Key.Cluster.Value).Look();
        }

        return taken;
    }

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(3);
}
