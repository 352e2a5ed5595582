using System.CommandLine;
using NannyOrleans.Contracts.Leaving;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Domain.Agents;

namespace NannyOrleans.Ctl.Access;

/// <summary><c>nannyctl forget</c> and <c>nannyctl node replace</c>.</summary>
internal static class LeavingCommands
{
    public static Command Forget()
    {
        var name = new Argument<string>("NAME") { Description = "A host, machine or deleted guest, by name or id.", HelpName = "NAME" };
        var cluster = new Option<bool>("--cluster") { Description = "NAME is a whole cluster.", Arity = ArgumentArity.Zero };
        name.CompletionSources.Add(ServerNames.Hosts);
        var command = new Command("forget", "Remove a machine or cluster that is gone from the lists. Its history stays.")
        {
            name, cluster, Consent.Yes,
        };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var (what, kind) = (parsed.GetValue(name)!, parsed.GetValue(cluster) ? "clusters" : "agents");
            if (!Consent.IsGiven(parsed, $"Forget {what} with its agents, waiting tasks, tags, notes and held packages?"))
            {
                return ExitCodes.Failed;
            }

            await server.Do(HttpMethod.Delete, $"api/{kind}/{Uri.EscapeDataString(what)}", null, cancellation);
            Console.WriteLine(Safe.Line($"{what} is forgotten."));
            return ExitCodes.Done;
        }));
        return command;
    }

    public static Command Replace()
    {
        var old = new Argument<string>("OLD") { Description = "The host that is gone, by name or id.", HelpName = "OLD" };
        var successor = new Option<string?>("--with")
        {
            Description = "The new host. Default: the one the server suggests.",
            HelpName = "NEW",
        };
        old.CompletionSources.Add(ServerNames.Hosts);
        var command = new Command("replace", "Move the tags, notes and holds of a host that is gone to its successor.")
        {
            old, successor, Consent.Yes,
        };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var name = parsed.GetValue(old)!;
            var (from, to) = parsed.GetValue(successor) is { } named
                ? new(new(name, name, null), new(named, named, null))
                : await Suggested(server, name, cancellation);
            if (!Consent.IsGiven(parsed, $"Replace the old {NameOf(from)} with the new {NameOf(to)}?"))
            {
                return ExitCodes.Failed;
            }

            using var body = JsonContent.Create(Body.Of(new ReplaceRequest(to.Id)).Document);
            await server.Do(HttpMethod.Post, $"api/agents/{Uri.EscapeDataString(from.Id)}/replace", body, cancellation);
            Console.WriteLine(Safe.Line($"{NameOf(from)} is replaced."));
            return ExitCodes.Done;
        }));
        return command;
    }

    private static async Task<Succession> Suggested(NannyServer server, string old, CancellationToken cancellation)
    {
        var all = (await server.List<Succession>("api/successions", cancellation)).Values();
        return all.Where(one => one.Predecessor.Id == old || one.Predecessor.Name == old).ToArray() is [var only]
            ? only
            : throw new CtlFailure($"OLD: the server can't tell which host replaces '{old}'. Name it with --with.");
    }

    private static string NameOf(NamedHost host) => host.Cluster is null ? host.Name : $"{host.Name} of {host.Cluster}";
}
