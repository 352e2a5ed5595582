using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

// An update may wait for its host for days. Holds and protection are read when its turn comes.
internal sealed partial class NodeGrain
{
    // What can go at once was prepared a moment ago, and has got the holds of the rollbacks since then.
    private NodeState AssignAtOnce(NodeState node, OutboxEntry added)
    {
        if (NodeMachine.AtTheirTurn(node, options.Value.GuestJobsAtOnce).Any(entry => ReferenceEquals(entry, added)))
        {
            node = NodeMachine.Replace(node, added with { Asked = null });
        }

        return NodeMachine.Assign(node, options.Value.GuestJobsAtOnce);
    }

    private async Task ReadRulesAtTheirTurn()
    {
        if (Online is null)
        {
            return;
        }

        foreach (var waited in NodeMachine.AtTheirTurn(stored.State, options.Value.GuestJobsAtOnce))
        {
            try
            {
                if (!WaitsForNewerApi(waited.Job) && !await WaitsForRollbacks(waited))
                {
                    await ReadRules(waited);
                }
            }
            catch (Exception failure)
            {
                // It does not go without its rules, and must not keep the others from going.
                Log.NotSent(logger, this.GetPrimaryKeyString(), waited.Job.Id, failure);
                SendSoon();
            }
        }
    }

    private async Task ReadRules(OutboxEntry waited)
    {
        var prepared = await GrainFactory.ReadRulesAgain(settings, waited);
        if (prepared is null)
        {
            SendSoon();
            return;
        }

        var refusal = prepared.Refusal ?? JobNeeds.Unmet(prepared.Value!.Job, Key.Node, Latest.Report);
        if (refusal is null && waited.Job.Target is not null && await Cluster.Find(waited.Operation.Target, machines: null) is [var guest])
        {
            refusal = guest.Dispute;
        }

        if (refusal is not null)
        {
            await Take(waited, new(waited.Job.Id, JobOutcome.Failed, refusal.Message) { Code = refusal.Code }, reporter: null);
            SendSoon(); // for the next one
            return;
        }

        // The rules and the agent are stored in one write.
        var ready = WithPresentScript(prepared.Value!);
        var node = NodeMachine.Replace(stored.State, ready);
        await stored.Replace(NodeMachine.Assign(node, options.Value.GuestJobsAtOnce), this);
        if (ready.Vm is not null)
        {
            await Operation(waited.Job.Id).Open(ready.Operation); // it is not sent before its snapshot is made
        }
    }
}
