using System.CommandLine;
using NannyOrleans.Contracts.HostRegistration;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Domain.Agents;

namespace NannyOrleans.Ctl.Access;

/// <summary><c>nannyctl node</c>: which hosts and machines have an agent, and which are let in.</summary>
internal static class HostCommands
{
    private static Column<AgentRow>[] Columns =>
    [
        new("host") { Value = row => new Machine(row).Name },
        new("type") { Value = row => new Machine(row).Kind, Rank = 2 },
        new("cluster", row => row.ProxmoxCluster) { Rank = 1 },
        new("status", row => row.Status) { IsState = true },
        new("last_seen", row => row.LastSeen) { Time = TimeForm.Minute },
        new("agent", row => ((HostRow)row).AgentVersion) { Rank = 3 },
    ];

    private static Column<WaitingHost>[] WaitingColumns =>
    [
        new("host", row => row.Hostname),
        new("node", row => row.Node) { Title = "name in cluster", Rank = 2 },
        new("cluster", row => row.ClusterName),
        new("address", row => row.Address) { Rank = 1 },
        new("code", row => row.Code) { IsWhole = true },
    ];

    public static Command Build()
    {
        var command = CommandLine.Group(
            "node", "List, approve, upgrade, replace or revoke nodes and other machines with an agent.",
            List(), Waiting(), Approve(), Deny(), UpgradeCommand.Build(), LeavingCommands.Replace(), Revoke());
        command.Aliases.Add("host");
        return command;
    }

    private static Command Waiting()
    {
        var command = new Command("waiting", "List hosts that wait for approval.") { Listing.Option };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var waiting = await server.List<WaitingHost>("api/registrations", cancellation);
            Listing.For(parsed).Write(WaitingColumns, waiting, "No host waits for approval.");
            return ExitCodes.Done;
        }));
        return command;
    }

    private static Command List()
    {
        var machines = new MachineOptions(isNeeded: false, asOption: true);
        var command = machines.AddTo(new("list", "List hosts and other machines with an agent.") { Listing.Option });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var all = Machine.All(await server.List<AgentRow>("api/agents", cancellation)).Where(machine => machine.HasOwnAgent);
            var none = "No host is connected yet. Run nannyagent register on one.";
            if (machines.IsGiven(parsed))
            {
                var ids = (await machines.Read(parsed, server, cancellation)).SelectMany(machine => machine.Ids).ToHashSet();
                all = all.Where(machine => ids.Contains(machine.Id));
                none = "None of these machines has an agent of its own.";
            }

            var byName = all.OrderBy(machine => machine.Name, StringComparer.OrdinalIgnoreCase);
            Listing.For(parsed).Write(Columns, [.. byName.Select(machine => machine.Answer)], none);
            return ExitCodes.Done;
        }));
        return command;
    }

    private static Argument<string> Code() => new("CODE")
    {
        Description = "The code that nannyagent register shows on the host. nannyctl node waiting lists it too.",
        HelpName = "CODE",
    };

    private static async Task<DeviceView> Asking(NannyServer server, string code, CancellationToken cancellation) =>
        (await server.Get<DeviceView>($"device?user_code={Uri.EscapeDataString(code)}", cancellation)).Value;

    private static Command Deny()
    {
        var code = Code();
        var command = new Command("deny", "Deny a host's request. The host can ask again.") { code };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            using var form = new FormUrlEncodedContent([new("user_code", parsed.GetValue(code)), new("decision", "deny")]);
            var asked = await Asking(server, parsed.GetValue(code)!, cancellation);
            await server.Do(HttpMethod.Post, "device", form, cancellation);
            Console.WriteLine(Safe.Line($"The request of {asked.Hostname} is denied."));
            return ExitCodes.Done;
        }));
        return command;
    }

    private static Command Approve()
    {
        var code = Code();
        var command =
            new Command("approve", "Approve a host that asks to be managed by this server. For administrators.") { code, Consent.Yes };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            Consent.MustBePossible(parsed);
            var asked = await Asking(server, parsed.GetValue(code)!, cancellation);
            if (asked.Node is not { } node)
            {
                // Whoever approves a sign-in gives away all that he may do.
                throw new CtlFailure(
                    $"CODE: it was not shown by nannyagent register, but by nannyctl login on {asked.Hostname}. "
                    + $"If that is you, open {server.Url}device in a browser.");
            }

            var cluster = asked.Cluster is { } named ? $" of cluster {named}" : string.Empty;
            if (!Consent.IsGiven(parsed, $"Let {server.Url} manage {node}{cluster} ({asked.Hostname}), with root rights?"))
            {
                return ExitCodes.Failed;
            }

            using var form = new FormUrlEncodedContent([new("user_code", parsed.GetValue(code)), new("decision", "approve")]);
            await server.Do(HttpMethod.Post, "device", form, cancellation);
            Console.WriteLine(Safe.Line($"{node}{cluster} is approved and connects within seconds."));
            return ExitCodes.Done;
        }));
        return command;
    }

    private static Command Revoke()
    {
        var host = new Argument<string>("HOST") { Description = "The host or machine, by name or id.", HelpName = "HOST" };
        host.CompletionSources.Add(ServerNames.Hosts);
        var command = new Command("revoke", "Disconnect a host and end its token. To connect it again, register it again.")
        {
            host, Consent.Yes,
        };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            Consent.MustBePossible(parsed);
            var machine = new Machine(
                await server.Get<AgentRow>($"api/agents/{Uri.EscapeDataString(parsed.GetValue(host)!)}", cancellation));
            if (!Consent.IsGiven(parsed, $"Revoke {machine.Name} ({machine.Kind})? Its tasks end as interrupted."))
            {
                return ExitCodes.Failed;
            }

            await server.Do(HttpMethod.Post, $"api/agents/{Uri.EscapeDataString(machine.Id)}/revoke", null, cancellation);
            Console.WriteLine(Safe.Line($"{machine.Name} is revoked."));
            return ExitCodes.Done;
        }));
        return command;
    }
}
