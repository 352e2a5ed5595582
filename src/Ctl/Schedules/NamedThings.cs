using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Schedules;

/// <summary>Makes the commands for things that people name: schedules, groups and freezes.</summary>
/// <param name="kind">The word for one of them.</param>
/// <param name="under">What the route has before the kind.</param>
internal sealed class NamedThings(string kind, string under = "")
{
    public string Path => $"api/{under}{kind}s";

    /// <summary>The option <c>--unset</c> of its command <c>set</c>.</summary>
    public Option<string[]> Removed { get; } = new("--unset")
    {
        Description = "A field to remove, as list -o json names it.",
        HelpName = "FIELD",
    };

    /// <summary>True where the server answers for each name, and knows several names for one thing.</summary>
    public bool AllExist { get; init; }

    /// <summary>A command that does something and says so.</summary>
    public static Command Plain(string verb, string description, Func<Invocation, Task<string?>> act)
    {
        var command = new Command(verb, description);
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            if (await act(new(server, parsed, cancellation)) is { } said)
            {
                Console.WriteLine(Safe.Line(said));
            }

            return ExitCodes.Done;
        }));
        return command;
    }

    /// <summary>Gives the name of a thing of any kind.</summary>
    public static string? NameOf(JsonObject thing) => Listing.Plain(thing["name"]);

    /// <summary>The command <c>list</c>. It takes a lambda, so that its columns are made only when it runs.</summary>
    public Command List(Func<Invocation, Task<string?>> write) => With(Plain("list", $"List {kind}s.", write), Listing.Option);

    public Task<string?> Write<T>(Invocation call, Column<T>[] columns)
        where T : class => call.List(Path, columns, $"No {kind}s. nannyctl {kind} set --help shows how to make one.");

    /// <summary>A command about one thing, which gets the thing's name and address.</summary>
    public Command About(string verb, string description, Func<Invocation, string, string, Task<string?>> act, params Option[] options)
    {
        var name = new Argument<string>("NAME") { Description = $"The {kind}.", HelpName = "NAME" };
        name.CompletionSources.Add(context => ServerNames.Named(context, Path));
        var command = Plain(verb, description, call =>
        {
            var given = call.Parsed.GetRequiredValue(name);
            return act(call, given, $"{Path}/{Uri.EscapeDataString(given)}");
        });
        command.Arguments.Add(name);
        return With(command, options);
    }

    /// <summary>
    /// The command that creates a thing or changes the given fields. <paramref name="save"/> gets its body, and whether it exists.
    /// </summary>
    public Command Set(BodyOptions fields, Func<Invocation, string, string, JsonObject, bool, Task<string?>> save, params Option[] more)
    {
        var command = About("set", $"Create a {kind}, or change what is given of it.", async (call, name, path) =>
        {
            var known = await Find(call, name, path);
            var spec = known?["spec"]!.DeepClone().AsObject() ?? [];
            Unset(spec, name, call.Parsed.GetValue(Removed) ?? []);
            return await save(call, name, path, fields.Read(call.Parsed, spec), known is not null);
        }, [.. more, Removed]);
        return fields.AddTo(command);
    }

    public Command Delete() => About("delete", $"Delete a {kind}.", async (call, name, path) =>
    {
        if (!Consent.IsGiven(call.Parsed, $"Delete {kind} {name}?"))
        {
            throw new CtlFailure($"{name} stays.");
        }

        // Only where each name exists can there be nothing to delete. Elsewhere a notice tells what follows from it.
        var done = $"{name} is deleted.";
        var said = await call.Do(HttpMethod.Delete, path, done);
        return AllExist ? said : done;
    }, Consent.Yes);

    public static Command With(Command command, params Option[] options)
    {
        Array.ForEach(options, command.Options.Add);
        return command;
    }

    private static void Unset(JsonObject spec, string name, string[] fields)
    {
        foreach (var field in fields)
        {
            if (!spec.Remove(field.Replace('-', '_')))
            {
                var present = string.Join(", ", spec.Select(property => property.Key));
                throw CtlFailure.Usage($"--unset: {name} has no field '{field}'. It has {present}.");
            }
        }
    }

    private async Task<JsonObject?> Find(Invocation call, string name, string path)
    {
        if (AllExist)
        {
            return (await call.Get<object>(path)).Document;
        }

        var rows = await call.List<object>(Path);
        return rows.Select(row => row.Document).FirstOrDefault(thing => NameOf(thing) == name);
    }
}

/// <summary>One run of a command.</summary>
internal sealed record Invocation(NannyServer Server, ParseResult Parsed, CancellationToken Cancellation)
{
    public Task<Answer<T>> Get<T>(string path)
        where T : class => Server.Get<T>(path, Cancellation);

    public Task<Answer<T>[]> List<T>(string path)
        where T : class => Server.List<T>(path, Cancellation);

    public Task<Answer<T>> Put<T>(string path, JsonObject body)
        where T : class => Server.Put<T>(path, body, Cancellation);

    public Task<Answer<T>> Post<T>(string path, JsonObject? body = null)
        where T : class => Server.Post<T>(path, body, Cancellation);

    public async Task<string?> Do(HttpMethod method, string path, string done)
    {
        await Server.Do(method, path, null, Cancellation);
        return Server.HasSaidNotice ? null : done;
    }

    public async Task<string?> List<T>(string path, Column<T>[] columns, string none)
        where T : class
    {
        Listing.For(Parsed).Write(columns, await List<T>(path), none);
        return null;
    }
}
