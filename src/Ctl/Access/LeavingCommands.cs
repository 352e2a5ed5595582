using System.CommandLine;
using System.Net.Http.Json;
using NannyOrleans.Ctl.Completion;

namespace NannyOrleans.Ctl.Access;

/// <summary><c>nannyctl forget</c> and <c>nannyctl host replace</c>.</summary>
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
                ? new(new(name, name), new(named, named))
                : await Suggested(server, name, cancellation);
            if (!Consent.IsGiven(parsed, $"Replace the old {from} with the new {to}?"))
            {
                return ExitCodes.Failed;
            }

            using var body = JsonContent.Create(new { successor = to.Id });
            await server.Do(HttpMethod.Post, $"api/agents/{Uri.EscapeDataString(from.Id)}/replace", body, cancellation);
            Console.WriteLine(Safe.Line($"{from} is replaced."));
            return ExitCodes.Done;
        }));
        return command;
    }

    private static async Task<Succession> Suggested(NannyServer server, string old, CancellationToken cancellation)
    {
        var all = await server.Get<Succession[]>("api/successions", cancellation);
        return all.Where(one => one.Predecessor.Id == old || one.Predecessor.Name == old).ToArray() is [var only]
            ? only
            : throw new CtlFailure($"OLD: the server can't tell which host replaces '{old}'. Name it with --with.");
    }

    private sealed record Succession(Host Predecessor, Host Successor);

    private sealed record Host(string Id, string Name, string? Cluster = null)
    {
        public override string ToString() => Cluster is null ? Name : $"{Name} of {Cluster}";
    }
}
