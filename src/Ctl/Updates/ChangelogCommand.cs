using System.CommandLine;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Tasks;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Ctl.Updates;

/// <summary><c>nannyctl changelog</c></summary>
internal static class ChangelogCommand
{
    public static Command Build()
    {
        var machine = new Argument<string>("MACHINE") { Description = "Its name or number.", HelpName = "MACHINE" };
        machine.CompletionSources.Add(ServerNames.Machines);
        var package = new Argument<string>("PACKAGE") { Description = "A package with a pending update.", HelpName = "PACKAGE" };
        var command = new Command("changelog", "Show a package's changelog entries since the installed version.") { machine, package };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var path = $"api/agents/{Uri.EscapeDataString(parsed.GetRequiredValue(machine))}/diagnose"
                + $"?changelog={Uri.EscapeDataString(parsed.GetRequiredValue(package))}";
            var started = new TaskSeen(await server.Post<TaskView>(path, null, cancellation));
            var ended = await TaskWait.OnStandardError()
                .ForAll("Reading the changelog", () => TaskSeen.Read(server, "diagnoses", [started], cancellation), cancellation);
            var task = ended[0].View;
            if (task.Checks is not [{ Name: "changelog" } check])
            {
                throw new CtlFailure(task.Failure?.Message ?? "The agent is too old to read changelogs. Upgrade it.");
            }

            if (check.Result is not CheckResult.Ok)
            {
                throw new CtlFailure(check.Message);
            }

            Console.WriteLine(string.Join('\n', check.Message.Split('\n').Select(Safe.Line)));
            return ExitCodes.Done;
        }));
        return command;
    }
}
