using Microsoft.Extensions.Logging;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.History;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Registers and revokes a node's agent, and accepts, renews and ends its sessions.</summary>
internal sealed class AgentLifecycle(
    NodeStore store,
    AgentConnection connection,
    RollbackGate rollbackGate,
    AbandonedJobs abandoned,
    JobDispatcher dispatcher,
    IAuditLog audit,
    TimeProvider clock,
    ILogger logger)
{
    public async Task Enrol(Enrolment enrolment)
    {
        var previous = store.State.Agent;
        var isNewAgent = previous != enrolment.Agent;
        if (isNewAgent)
        {
            // Audited first, so that a host's agent never changes without a record.
            await AuditEnrolment(enrolment, previous);
        }

        await store.Save(NodeMachine.Enrol(store.State, enrolment));
        if (isNewAgent)
        {
            NodeLog.Enrolled(logger, store.Key, enrolment.Agent);
            await connection.Close("Another agent was registered for this host.");
        }

        await abandoned.EndOrphans();
    }

    public async Task Revoke()
    {
        if (store.State.Agent is not null)
        {
            await store.Save(NodeMachine.Revoke(store.State) with { RevokedAt = clock.GetUtcNow() });
        }

        NodeLog.Revoked(logger, store.Key);
        await connection.Close("The agent was revoked.");
        await abandoned.EndOrphans();
    }

    public async Task<Outcome<SessionTicket>> Attach(AgentId agent, IAgentSession observer)
    {
        var outcome = NodeMachine.Attach(store.State, agent);
        if (outcome.IsRefused)
        {
            return outcome.Refusal;
        }

        // The older connection is closed only after the write, because the agent still needs it if the write fails.
        await store.Save(outcome.Value);
        await connection.Close("The agent has a newer connection.");
        connection.Open(observer);
        rollbackGate.ExpectReport();
        NodeLog.Attached(logger, store.Key, store.State.Epoch);
        await abandoned.EndOrphans();
        await dispatcher.SendDue();
        await connection.SendCancellations();
        return new SessionTicket(store.State.Epoch);
    }

    public async Task<bool> Renew(SessionTicket ticket, IAgentSession observer)
    {
        if (ticket.Epoch > store.State.Epoch)
        {
            // Another activation issued this ticket, so the state in memory here is outdated.
            connection.Drop();
            await store.Reload();
        }

        if (ticket.Epoch != store.State.Epoch)
        {
            return false;
        }

        connection.Renew(observer);
        await dispatcher.SendDue();
        await connection.SendCancellations();
        return true;
    }

    public void Detach(SessionTicket ticket)
    {
        if (ticket.Epoch == store.State.Epoch && connection.Current is not null)
        {
            connection.Drop();
            NodeLog.Detached(logger, store.Key, ticket.Epoch);
        }
    }

    private Task AuditEnrolment(Enrolment enrolment, AgentId? previous)
    {
        var action = previous is null ? "register-agent" : "replace-agent";
        var details = previous is null ? $"host {enrolment.Hostname}" : $"host {enrolment.Hostname}, instead of agent {previous}";
        return audit.Add(new(clock.GetUtcNow(), $"agent {enrolment.Agent}", action, store.Key.ToString(), "done", details)
        {
            Cluster = store.Key.Cluster,
        });
    }
}
