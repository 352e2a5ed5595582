using System.CommandLine;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Ctl.Tasks;

/// <summary><c>nannyctl diagnose</c></summary>
internal static class DiagnoseCommand
{
    private static Column<CheckRow>[] Columns =>
    [
        new("machine", row => row.Machine),
        new("check", row => row.Name) { Rank = 1 },
        new("result", row => row.Result) { IsState = true },
        new("message", row => row.Message) { Lines = 6, Least = 28 },
        new("advice", row => row.Advice) { Rank = 2, Lines = 6, Least = 28 },
    ];

    public static Command Build()
    {
        var machines = new MachineOptions(isNeeded: true);
        var command = machines.AddTo(new("diagnose", "Find out why machines can't be updated, and what helps. Changes nothing. Exit code 1: there is a problem.") { Listing.Option });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var chosen = await machines.Read(parsed, server, cancellation);
            var started = new List<TaskSeen>(); // of a VM whose own agent is silent the host still sees enough
            foreach (var machine in chosen)
            {
                started.Add(machine is { IsSilent: true, AgentInside: null }
                    ? TaskSeen.Silent(machine)
                    : await Begin(server, machine, cancellation));
            }

            var ended = await TaskWait.OnStandardError()
                .ForAll($"Diagnosing {string.Join(", ", chosen.Select(machine => machine.Name))}", async () =>
            {
                for (var i = 0; i < started.Count; i++)
                {
                    started[i] = started[i].IsOver
                        ? started[i]
                        : new(await server.Get<TaskView>($"api/diagnoses/{started[i].Id}", cancellation));
                }

                return started;
            }, cancellation);
            var listing = Listing.For(parsed);
            if (!listing.Write(ended.Select(task => task.Answer)))
            {
                Write(listing, ended);
            }

            var results = ended.SelectMany(task => task.View.Checks ?? []).Select(check => check.Result);
            var hasNoProblem = results.All(result => result is CheckResult.Ok or CheckResult.Warning or CheckResult.Unknown);
            return ended.All(task => task.IsGood) && hasNoProblem ? ExitCodes.Done : ExitCodes.Failed;
        }));
        return command;
    }

    /// <summary>Writes the checks of diagnoses, and below them each problem with what helps.</summary>
    public static void Write(Listing listing, IEnumerable<TaskSeen> diagnoses)
    {
        var checks = diagnoses.SelectMany(Checks).ToArray();
        listing.Write(Columns, [.. checks.Select(Answer.Of)], string.Empty);
        foreach (var check in checks.Where(check => check.Result != ApiJson.WordOf(CheckResult.Ok)))
        {
            listing.Say($"{check.Machine}: {Sentences.Join(check.Message, check.Advice)}");
        }
    }

    // One that is refused does not keep the others from theirs.
    private static async Task<TaskSeen> Begin(NannyServer server, Machine machine, CancellationToken cancellation)
    {
        try
        {
            return new(await server.Post<TaskView>($"api/agents/{Uri.EscapeDataString(machine.Id)}/diagnose", null, cancellation));
        }
        catch (CtlFailure failure)
        {
            return TaskSeen.Refused(machine, failure);
        }
    }

    // A diagnosis that did not come to its end is a finding too.
    private static IEnumerable<CheckRow> Checks(TaskSeen task)
    {
        foreach (var check in task.Answer.Each(view => view.Checks))
        {
            yield return new(task.Name, check.Value.Name, check.Text(row => row.Result), check.Value.Message, check.Value.Advice);
        }

        if (!task.IsGood)
        {
            yield return new(task.Name, "diagnosis", ApiJson.WordOf(CheckResult.Problem), task.View.Failure?.Message, Advice: null);
        }
    }

    private sealed record CheckRow(string Machine, string Name, string? Result, string? Message, string? Advice);
}
