using NannyOrleans.Domain;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Validates an agent's job report against the outbox, and passes on what is new in it.</summary>
internal sealed class JobReportHandler(
    NodeStore store,
    PackageListExtractor packageLists,
    VmUpdateCoordinator vmUpdates,
    JobResultRecorder results,
    JobDispatcher dispatcher,
    NodeOptions options,
    TimeProvider clock)
{
    /// <inheritdoc cref="INodeGrain.TakeReport"/>
    public async Task<Outcome<TakenReport>> Handle(AgentId agent, JobReport report)
    {
        if (report.Outcome.IsFinal() && store.FindJob(report.Id) is null)
        {
            // Usually the job was closed earlier, but another activation may have queued it. An agent never repeats a result that was
            // acknowledged, so the stored state has to confirm that the job is gone.
            await store.Reload();
        }

        report = report with { IsSettling = report.IsSettling && !options.IsLimitStrict };
        var outcome = NodeMachine.Report(store.State, agent, report, clock.GetUtcNow());
        if (outcome.IsRefused)
        {
            return outcome.Refusal;
        }

        var before = store.State;
        await store.Save(outcome.Value);
        if (store.FindJob(report.Id) is not { } entry)
        {
            return new TakenReport(null);
        }

        await store.Save(Following.Leave(store.State, store.Key.Node, report));
        if (store.FindJob(report.Id) is { MovedTo: not null })
        {
            await dispatcher.SendDue();
            return new TakenReport(null);
        }

        report = await packageLists.Extract(entry.Job, report);
        var taken = new TakenReport(null);
        if (NodeMachine.IsNews(before, report))
        {
            taken = entry.Vm is { } vm
                ? await vmUpdates.RecordReport(entry, vm, report, agent)
                : await results.Record(entry, report, agent);
        }

        if (NodeMachine.LetsOthersIn(before, store.State, report.Id))
        {
            await dispatcher.SendDue();
        }

        return taken;
    }
}
