using System.CommandLine;
using System.CommandLine.Parsing;
using NannyOrleans.Contracts.Groups;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;

namespace NannyOrleans.Ctl.Machines;

/// <summary>By what commands take machines: names and patterns, tags, a cluster.</summary>
internal sealed class MachineOptions
{
    private readonly Argument<string[]>? machines;

    private readonly Option<string[]>? on;

    private readonly Option<string[]> tags = new("--tag")
    {
        Description = "Only machines with this tag. Repeat it for machines with any of several tags.",
        HelpName = "TAG",
    };

    private readonly Option<string?> cluster = new("--cluster")
    {
        Description = "Only this cluster, by name or id.",
        HelpName = "CLUSTER",
    };

    private readonly Option<string?> group = new("--group") { Description = "Only members of this group.", HelpName = "GROUP" };
    private readonly bool isNeeded;

    /// <param name="isNeeded">Whether a command must be told which; else nothing means all.</param>
    /// <param name="asOption">Whether names are given with <c>--on</c>, because the arguments are something else.</param>
    public MachineOptions(bool isNeeded, bool asOption = false)
    {
        this.isNeeded = isNeeded;
        if (asOption)
        {
            on = new("--on")
            {
                Description = "A machine, by name, id or quoted pattern such as 'web-*'; may be repeated. '*' is all.",
                HelpName = "MACHINE",
            };
            on.CompletionSources.Add(ServerNames.Machines);
        }
        else
        {
            machines = CommandLine.WithoutOptions(new("MACHINE")
            {
                Description = $"Names, ids, or quoted patterns such as 'web-*'.{(isNeeded ? " '*' is all." : " Without any: all.")}",
                HelpName = "MACHINE",
                Arity = ArgumentArity.ZeroOrMore,
            });
            machines.CompletionSources.Add(ServerNames.Machines);
        }

        machines?.Validators.Add(result => RefuseEmpty(result, machines.Name));
        foreach (var option in new Option?[] { on, tags, cluster, group }.OfType<Option>())
        {
            option.Validators.Add(result => RefuseEmpty(result, option.Name));
        }

        tags.CompletionSources.Add(ServerNames.Tags);
        cluster.CompletionSources.Add(ServerNames.Clusters);
        group.CompletionSources.Add(context => ServerNames.Named(context, "api/groups"));
    }

    /// <summary>Whether patterns, tags and clusters also mean the spare guests of restores, as in a list.</summary>
    public bool WithSpares { get; init; }

    public Command AddTo(Command command)
    {
        if (machines is not null)
        {
            command.Arguments.Add(machines);
        }

        foreach (var option in new Option?[] { on, tags, cluster, group }.OfType<Option>())
        {
            command.Options.Add(option);
        }

        return command;
    }

    /// <summary>Whether anything was said of which machines are meant.</summary>
    public bool IsGiven(ParseResult parsed) =>
        Texts(parsed).Length > 0 || parsed.GetValue(tags) is { Length: > 0 } || parsed.GetValue(cluster) is not null
        || parsed.GetValue(group) is not null;

    /// <summary>The machines that are meant.</summary>
    public async Task<IReadOnlyList<Machine>> Read(ParseResult parsed, NannyServer server, CancellationToken cancellation)
    {
        var found = isNeeded && !IsGiven(parsed)
        ? throw CtlFailure.Usage("MACHINE: name one or more machines, or use --tag or --cluster. '*' means all.")
        : await Find(server, Texts(parsed), parsed.GetValue(tags) ?? [], parsed.GetValue(cluster), cancellation, WithSpares);
        if (parsed.GetValue(group) is not { } name)
        {
            return found;
        }

        var filter = (await server.Get<GroupView>($"api/groups/{Uri.EscapeDataString(name)}", cancellation)).Value.Filter;
        var members = (await server.List<AgentRow>($"api/agents?filter={Uri.EscapeDataString(filter)}", cancellation))
            .Select(member => member.Text(row => row.Id)).ToHashSet();
        return found.Where(IsMember).ToArray() is { Length: > 0 } some
            ? some
            : throw new CtlFailure($"--group: {name} has none of these machines. nannyctl group lists the members.");

        bool IsMember(Machine machine) => !machine.IsReplaced && members.Overlaps([machine.Id, machine.AgentInside, machine.Vm]);
    }

    /// <summary>The machines that texts, tags and a cluster mean. What a name means the server decides, as it does everywhere.</summary>
    public static async Task<IReadOnlyList<Machine>> Find(
        NannyServer server, IReadOnlyList<string> texts, IReadOnlyList<string> tags, string? cluster, CancellationToken cancellation,
        bool withSpares = false)
    {
        var wanted = new List<Wanted>();
        foreach (var text in texts.Distinct(StringComparer.Ordinal))
        {
            wanted.Add(Wanted.IsPattern(text)
                ? new(text)
                : new(text, (await server.Get<AgentRow>($"api/agents/{Uri.EscapeDataString(text)}", cancellation)).Value.Id));
        }

        var filter = Selection.FilterFor(wanted, tags);
        var path = filter is null ? "api/agents" : $"api/agents?filter={Uri.EscapeDataString(filter)}";
        var all = Machine.All(await server.List<AgentRow>(path, cancellation));
        if (Selection.UnusedTag(all, tags) is not null)
        {
            // The filter has hidden the tags of the others.
            all = Machine.All(await server.List<AgentRow>("api/agents", cancellation));
            if (tags.Count > 1 && Selection.UnusedTag(all, tags) is { } unused)
            {
                Sentences.Warn(Sentences.Join($"No machine has the tag {unused}.", Selection.NearestTag(all, tags)));
            }
        }

        if (!withSpares)
        {
            all = Selection.WithoutSpares(all, wanted);
        }

        return Selection.Of(all, wanted, tags, cluster is null ? null : await MembersOf(server, cluster, cancellation));
    }

    // As from a script's variable that is not set. In an address, an empty name would ask for the list of all.
    private static void RefuseEmpty(SymbolResult result, string name)
    {
        if (result.Tokens.Any(token => string.IsNullOrWhiteSpace(token.Value)))
        {
            result.AddError($"{name}: It is empty. Give a name, or leave it out.");
        }
    }

    private string[] Texts(ParseResult parsed) => (machines is not null ? parsed.GetValue(machines) : parsed.GetValue(on!)) ?? [];

    private static async Task<Func<Machine, bool>> MembersOf(NannyServer server, string cluster, CancellationToken cancellation)
    {
        var path = $"api/clusters/{Uri.EscapeDataString(cluster)}";
        var id = (await server.Get<ClusterOverview>(path, cancellation)).Text(row => row.Id);
        var hosts = (await server.List<NodeView>($"{path}/nodes", cancellation))
            .Select(node => node.Text(row => row.Agent)).OfType<string>().ToHashSet();
        return machine => hosts.Contains(machine.Id) || (machine.Vm ?? machine.Id).StartsWith($"{id}-", StringComparison.Ordinal);
    }
}
