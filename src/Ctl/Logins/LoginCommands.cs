using System.CommandLine;
using NannyOrleans.Contracts.People;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Logins;

/// <summary><c>nannyctl login</c>, <c>logout</c> and <c>context</c>.</summary>
internal static class LoginCommands
{
    public static IEnumerable<Command> Build() => [SignIn(), SignOut(), Contexts()];

    private static Command SignIn()
    {
        var command = new Command("login", "Sign in with your browser: open the address that is shown and confirm the code.")
        {
            ServerTrust.Option,
        };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            await ServerTrust.Settle(server.Url, parsed.GetValue(ServerTrust.Option), cancellation);
            using var tokens = new TokenServer(server.Url);
            var login = await tokens.LetApprove(Show, cancellation);
            if (await Credentials.OfThisPerson.Change(server.Url, _ => Task.FromResult<Login?>(login), cancellation) is null)
            {
                throw new CtlFailure("The sign-in could not be saved.");
            }

            await Credentials.OfThisPerson.Use(server.Url, cancellation);
            if (CommandLine.ContextOf(parsed) is { } name)
            {
                await Credentials.OfThisPerson.Name(name, server.Url, cancellation);
            }

            var session = await server.Get<SessionView>("api/session", cancellation);
            Console.WriteLine($"Signed in to {server.Url} as {Safe.Line(session.Value.UserName)}.");
            return ExitCodes.Done;
        }));
        return command;
    }

    private static Command SignOut()
    {
        var command = new Command("logout", "Sign out and invalidate the stored token.");
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            if (Credentials.OfThisPerson.Find(server.Url) is null)
            {
                throw new CtlFailure($"You are not signed in to {server.Url}.");
            }

            await Credentials.OfThisPerson.Change(server.Url, async login =>
            {
                using var tokens = new TokenServer(server.Url);
                await (login is null ? Task.CompletedTask : tokens.Revoke(login.RefreshToken, cancellation));
                return null;
            }, cancellation);
            Console.WriteLine($"Signed out of {server.Url}.");
            return ExitCodes.Done;
        }));
        return command;
    }

    private static Command Contexts()
    {
        var list = new Command("list", "List the servers that you have named or are signed in to.") { Listing.Option };
        list.SetAction((parsed, _) => CommandLine.Try(() => Task.FromResult(List(Listing.For(parsed)))));
        var name = new Argument<string>("NAME") { Description = "The name, as the list has it.", HelpName = "NAME" };
        name.CompletionSources.Add(ServerNames.Contexts);
        var use = new Command("use", "Use a server for all further commands.") { name };
        use.SetAction((parsed, cancellation) => CommandLine.Try(async () =>
        {
            var url = Find(parsed.GetValue(name)!);
            await Credentials.OfThisPerson.Use(url, cancellation);
            Console.WriteLine($"Using {url}.");
            return ExitCodes.Done;
        }));
        var remove = new Command("remove", "Forget a name. You stay signed in to its server until nannyctl logout.") { name };
        remove.SetAction((parsed, cancellation) => CommandLine.Try(async () =>
        {
            var url = Find(parsed.GetValue(name)!);
            await Credentials.OfThisPerson.Name(parsed.GetValue(name)!, null, cancellation);
            Console.WriteLine(Safe.Line($"{parsed.GetValue(name)} no longer names {url}."));
            return ExitCodes.Done;
        }));
        return CommandLine.Group("context",
            "List your servers, and choose one. login --context NAME --url URL gives one a name.",
            list, use, remove);
    }

    private static int List(Listing listing)
    {
        var known = Credentials.OfThisPerson;
        var (named, signedIn, last) = (known.Contexts, known.SignedIn, known.Last);
        var servers = named.Select(one => Row(one.Key, one.Value))
            .Concat(signedIn.Except(named.Values).Select(url => Row(url.AbsoluteUri, url)));
        Column<KnownServer>[] columns =
        [
            new("current", row => row.Current) { Title = string.Empty, Words = row => row.Value.Current ? "*" : string.Empty },
            new("name", row => row.Name),
            new("url", row => row.Url),
            new("signed_in", row => row.SignedIn) { Words = row => row.Value.SignedIn ? "yes" : "no" },
        ];
        listing.Write(
            columns, [.. servers],
            "You are not signed in to a server. To sign in and name one: nannyctl login --url URL --context NAME");
        return ExitCodes.Done;

        Answer<KnownServer> Row(string name, Uri url) =>
            Answer.Of(new KnownServer(name, url.AbsoluteUri, url == last, signedIn.Contains(url)));
    }

    private static Uri Find(string name) => Credentials.OfThisPerson.Contexts.GetValueOrDefault(name)
        ?? Credentials.OfThisPerson.SignedIn.FirstOrDefault(url => url.AbsoluteUri == name)
        ?? throw new CtlFailure($"NAME: there is no context '{name}'. nannyctl context list has them.");

    private static void Show(string address, string code, string addressWithCode)
    {
        Console.WriteLine($"Open {Safe.Line(address)} and type the code {Safe.Line(code)}");
        Console.WriteLine($"or open {Safe.Line(addressWithCode)}");
    }

    private sealed record KnownServer(string Name, string Url, bool Current, bool SignedIn);
}
