using System.CommandLine;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Schedules;

namespace NannyOrleans.Ctl.Updates;

/// <summary>The argument and options that choose the machines of a list of updates or applications.</summary>
/// <param name="withoutMachine">What is listed when no machine is named.</param>
internal sealed class ListedMachines(string withoutMachine)
{
    public Argument<string?> Machine { get; } = new("MACHINE")
    {
        Description = $"A machine, by name, id or quoted pattern. Without it: {withoutMachine}.",
        HelpName = "MACHINE",
        Arity = ArgumentArity.ZeroOrOne,
        CompletionSources = { ServerNames.Machines },
    };

    public Option<string?> Cluster { get; } = new("--cluster")
    {
        Description = "Only this cluster, by name or id.",
        HelpName = "CLUSTER",
        CompletionSources = { ServerNames.Clusters },
    };

    public Option<string[]> Tags { get; } = new("--tag")
    {
        Description = "Only machines with this tag. Repeat it for machines with any of several tags.",
        HelpName = "TAG",
        CompletionSources = { ServerNames.Tags },
    };

    /// <summary>True for tags or a pattern. The server then lists the rows of all machines, and the chosen ones are kept here.</summary>
    public bool IsSelection(ParseResult parsed) =>
        parsed.GetValue(Tags) is [_, ..] || (parsed.GetValue(Machine) is { } named && Wanted.IsPattern(named));

    /// <summary>Reads the rows of the chosen machines.</summary>
    /// <param name="call">The command's run.</param>
    /// <param name="route">The list.</param>
    /// <param name="machineOf">Gives the id of a row's machine.</param>
    /// <param name="filters">Its other parameters; null is one that is left out.</param>
    public async Task<Answer<T>[]> Read<T>(
        Invocation call, string route, Func<T, string> machineOf, params (string Name, string? Value)[] filters)
        where T : class
    {
        var named = call.Parsed.GetValue(Machine);
        var isSelection = IsSelection(call.Parsed);
        (string Name, string? Value)[] query =
            [("agent_id", isSelection ? null : named), ("cluster", call.Parsed.GetValue(Cluster)), .. filters];
        var given = query.Where(filter => filter.Value is not null)
            .Select(filter => $"{filter.Name}={Uri.EscapeDataString(filter.Value!)}");
        var rows = await call.Server.ListAll<T>($"{route}?{string.Join('&', given)}", call.Cancellation);
        if (!isSelection)
        {
            return rows;
        }

        var tags = call.Parsed.GetValue(Tags) ?? [];
        var machines = await MachineOptions.Find(call.Server, named is null ? [] : [named], tags, null, call.Cancellation);
        var chosen = machines.SelectMany(machine => new[] { machine.Id, machine.AgentInside }).ToHashSet();
        return [.. rows.Where(row => chosen.Contains(machineOf(row.Value)))];
    }
}
