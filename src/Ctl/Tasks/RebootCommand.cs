using System.CommandLine;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Reboots;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Ctl.Tasks;

/// <summary><c>nannyctl reboot</c></summary>
internal static class RebootCommand
{
    private static Column<TaskView>[] Columns =>
    [
        new("machine", row => row.Name),
        new("result", row => row.Status) { Words = row => Result(new(row)), IsState = true },
        new("details")
        {
            Value = row => new TaskSeen(row).Trouble ?? row.Value.WaitingFor,
            Words = row => new TaskSeen(row).Why,
            Lines = 3,
        },
    ];

    public static Command Build()
    {
        var machines = new MachineOptions(isNeeded: true);
        var reason = new Option<string?>("--reason") { Description = "Why, for the audit log.", HelpName = "TEXT" };
        var force = new Option<bool>("--force")
        {
            Description = "Reboot even if quorum is lost or a Backup Server is busy. For supervisors and administrators.",
            Arity = ArgumentArity.Zero,
        };
        var services = new Option<bool>("--services")
        {
            Description = "Don't reboot, but restart the services that use outdated libraries, as in: restart --services. Not on nodes.",
            Arity = ArgumentArity.Zero,
        };
        var wait = new Option<bool>("--wait")
        {
            Description = "Wait until they are back. With false, return at once.",
            DefaultValueFactory = _ => true,
        };
        var command = machines.AddTo(
            new("reboot",
                "Reboot machines. A node is rebooted only if its cluster keeps quorum. Exit code 3: not all are back.")
        {
            reason, force, services, wait, Consent.Yes, Listing.Option,
        });
        command.Aliases.Add("restart");
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            if (parsed.GetValue(services) && parsed.GetValue(force))
            {
                throw CtlFailure.Usage("--force is for nodes, and --services is not. Use only one of them.");
            }

            Consent.MustBePossible(parsed);
            var chosen = await machines.Read(parsed, server, cancellation);
            var what = parsed.GetValue(services) ? "Restart the services that use outdated libraries on" : "Reboot";
            var named = string.Join(", ", chosen.Select(machine => $"{machine.Name} ({machine.Kind})"));
            if (!Consent.IsGiven(parsed, $"{what} {named}?"))
            {
                return ExitCodes.Failed;
            }

            var ended = parsed.GetValue(services)
                ? await RestartServices(server, chosen, parsed.GetValue(reason), parsed.GetValue(wait), cancellation)
                : await Restart(server, chosen, parsed.GetValue(reason), parsed.GetValue(force), parsed.GetValue(wait), cancellation);
            var listing = Listing.For(parsed);
            listing.Write(Columns, [.. ended.Select(task => task.Answer)], string.Empty);
            TaskSeen.Explain(listing, ended);
            return TaskSeen.ExitCode(ended, task => task.IsGood || (!parsed.GetValue(wait) && !task.IsOver));
        }));
        return command;
    }

    private static string Result(TaskSeen task) => task switch
    {
        { IsGood: false } => task.StatusText,
        { Work: not WorkKind.ServiceRestart } => "restarted",
        { Patch.ServicesRestarted: [_, ..] } => task.RunsOldCode ? "left some services" : "restarted services",
        { RunsOldCode: true } => "left all services",
        _ => "nothing to restart",
    };

    private static async Task<IReadOnlyList<TaskSeen>> Restart(
        NannyServer server, IReadOnlyList<Machine> chosen, string? reason, bool force, bool wait, CancellationToken cancellation)
    {
        var started = new List<TaskSeen>();
        foreach (var machine in chosen)
        {
            started.Add(machine.IsSilent ? TaskSeen.Silent(machine) : await Begin(server, machine, reason, force, cancellation));
        }

        if (!wait)
        {
            return started;
        }

        var doing = $"Rebooting {string.Join(", ", chosen.Select(machine => machine.Name))}";
        return await TaskWait.OnStandardError().ForAll(doing, () => TaskSeen.Read(server, "reboots", started, cancellation), cancellation);
    }

    // One batch, so that the rules of groups count across its machines.
    private static async Task<IReadOnlyList<TaskSeen>> RestartServices(
        NannyServer server, IReadOnlyList<Machine> chosen, string? reason, bool wait, CancellationToken cancellation)
    {
        var names = chosen.Where(machine => !machine.IsSilent).ToDictionary(machine => machine.Id, machine => machine.Name);
        var silent = chosen.Where(machine => machine.IsSilent).Select(TaskSeen.Silent);
        if (names.Count is 0)
        {
            return [.. silent];
        }

        var order = Body.Of(new ServiceRestartRequest { AgentIds = [.. names.Keys], Reason = reason });
        var batch = await TaskBatch.Start(server, "api/service-restarts", order, names, cancellation);
        var ended = wait
            ? await batch.ToItsEnd(TaskWait.OnStandardError(), "Restarting services", cancellation)
            : await batch.UntilBegun(cancellation);
        return [.. ended, .. silent];
    }

    private static async Task<TaskSeen> Begin(
        NannyServer server, Machine machine, string? reason, bool force, CancellationToken cancellation)
    {
        try
        {
            var request = Body.Of(new RebootRequest(machine.Id, reason) { Force = force });
            return new(await server.Post<TaskView>("api/reboots", request, cancellation));
        }
        catch (CtlFailure failure)
        {
            return TaskSeen.Refused(machine, failure, failure.IsAway ? "unknown" : "refused");
        }
    }
}
