using System.CommandLine;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Upgrades;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Tasks;

namespace NannyOrleans.Ctl.Access;

/// <summary><c>nannyctl node upgrade</c></summary>
internal static class UpgradeCommand
{
    private const int InOneFilter = 20;

    private static Column<TaskView>[] Columns => [new("host", row => row.Name), new("result", row => row.Status) { IsState = true }];

    public static Command Build()
    {
        var machines = new MachineOptions(isNeeded: false);
        var command = machines.AddTo(new("upgrade", "Upgrade agents to the server's version, host by host. Exit code 3: not all of them.")
        {
            Consent.Yes, Listing.Option,
        });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var chosen = await machines.Read(parsed, server, cancellation);
            var agents = chosen.Where(one => one.HasOwnAgent || one.AgentInside is not null).ToArray();
            if (agents is [])
            {
                throw new CtlFailure("MACHINE: none of these has an agent. Name their hosts.");
            }

            if (!Consent.IsGiven(parsed, $"Upgrade the agents of {string.Join(", ", agents.Select(one => one.Name))}?"))
            {
                return ExitCodes.Failed;
            }

            var started = new List<TaskSeen>();
            foreach (var some in agents.Chunk(InOneFilter))
            {
                var order = Body.Of(new UpgradeRequest(string.Join("||", some.Select(one => $"id=='{one.AgentInside ?? one.Id}'"))));
                started.AddRange((await server.PostForList<StartedUpgrade>("api/agents/upgrade", order, cancellation)).Select(TaskOf));
            }

            var ended = await TaskWait.OnStandardError()
                .ForAll("Upgrading agents", () => TaskSeen.Read(server, "operations", started, cancellation), cancellation);
            var listing = Listing.For(parsed);
            listing.Write(Columns, [.. ended.Select(task => task.Answer)], "These agents have the server's version.");
            TaskSeen.Explain(listing, ended);
            return ended is [] ? ExitCodes.Done : TaskSeen.ExitCode(ended, task => task.IsGood);
        }));
        return command;
    }

    private static TaskSeen TaskOf(Answer<StartedUpgrade> started) => new(new Body<TaskView>(started.Document)
    {
        [task => task.Failure] = started[upgrade => upgrade.Refusal]?.DeepClone(),
        [task => task.Status] = started.Value.Refusal is null ? "pending" : "refused",
    });
}
