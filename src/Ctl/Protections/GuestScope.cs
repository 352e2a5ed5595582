using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Ctl.Protections;

/// <summary>The guest settings of the guest, the group or all guests that a command names.</summary>
/// <param name="Call">The command's run.</param>
/// <param name="View">The server's answer for the scope.</param>
internal sealed record GuestScope(Invocation Call, Answer<GuestSettingsView> View)
{
    public const string Route = "api/guest-settings";

    private const string All = "default";
    private const string Group = "group:";

    private readonly JsonNode stored = View[view => view.Spec]!.DeepClone();

    /// <summary>The fields of the commands around an update. Their options have the same names.</summary>
    public static string[] Moments => [FieldPath.NameOf(nameof(GuestSettings.Before)), FieldPath.NameOf(nameof(GuestSettings.After))];

    /// <summary>What it is called in a sentence.</summary>
    public string Name => NameOf(View);

    public bool IsAll => View.Value.Scope is All;

    /// <summary>Its own fields. What a command changes in them, <see cref="Save"/> stores.</summary>
    public Body<GuestSettings> Spec => new(View[view => view.Spec]!.AsObject());

    public string Path => $"{Route}/{Uri.EscapeDataString(View.Value.Scope)}";

    public IEnumerable<string> Warnings => WarningsOf(View);

    /// <summary>Gives the scope whose value of a field holds here; null when none has one.</summary>
    public string? OriginOf(string field) => View.Value.Effective?.From.GetValueOrDefault(field);

    public static string NameOf(Answer<GuestSettingsView> view) => Words(view.Value.Name);

    /// <summary>A scope as people call it.</summary>
    public static string Words(string scope)
    {
        if (scope is All)
        {
            return "all guests";
        }

        return scope.StartsWith(Group, StringComparison.Ordinal) ? $"group {scope[Group.Length..]}" : scope;
    }

    /// <summary>Makes a command that takes a guest after its own arguments, or <c>--group</c>, or <c>--all</c>.</summary>
    public static Command Command(string verb, string description, Func<GuestScope, Task<string?>> act, params Symbol[] own)
    {
        var guest = new Argument<string?>("GUEST")
        {
            Description = "A container, VM or machine, by name, number or id.",
            HelpName = "GUEST",
            Arity = ArgumentArity.ZeroOrOne,
            CompletionSources = { ServerNames.Machines },
        };
        guest.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: ['-', ..] odd }])
            {
                result.AddError($"Unrecognized command or argument '{odd}'.");
            }
        });
        var group = new Option<string?>("--group") { Description = "All members of a group.", HelpName = "GROUP" };
        group.CompletionSources.Add(context => ServerNames.Named(context, "api/groups"));
        var all = new Option<bool>("--all") { Description = "All guests.", Arity = ArgumentArity.Zero };
        var command = NamedThings.Plain(verb, description, async call =>
        {
            var scope = (call.Parsed.GetValue(guest), call.Parsed.GetValue(group), call.Parsed.GetValue(all)) switch
            {
                ({ Length: > 0 } name, null, false) => name,
                (null, { Length: > 0 } name, false) => Group + name,
                (null, null, true) => All,
                _ => throw CtlFailure.Usage("Name one guest, or give --group GROUP, or --all."),
            };
            return await act(new(call, await call.Get<GuestSettingsView>($"{Route}/{Uri.EscapeDataString(scope)}")));
        });
        foreach (var argument in own.OfType<Argument>().Append(guest))
        {
            command.Arguments.Add(argument);
        }

        return NamedThings.With(command, [group, all, .. own.OfType<Option>()]);
    }

    /// <summary>Asks before something is allowed, and says what it means: also with <c>--yes</c>.</summary>
    public void Agree(string meaning, string question)
    {
        Consent.MustBePossible(Call.Parsed);
        Console.Error.WriteLine(Safe.Line(meaning));
        foreach (var warning in Warnings.Where(warning => warning.Contains("privileged", StringComparison.Ordinal)))
        {
            Sentences.Warn(warning);
        }

        if (!Consent.IsGiven(Call.Parsed, question))
        {
            throw new CtlFailure($"The settings of {Name} were not changed.");
        }
    }

    /// <summary>Stores the fields, and says so.</summary>
    /// <param name="done">What holds now.</param>
    /// <param name="needsCommands">Whether to name what still keeps commands from running.</param>
    public async Task<string?> Save(string done, bool needsCommands = false)
    {
        Answer<GuestSettingsView> saved;
        try
        {
            saved = await Call.Put<GuestSettingsView>(Path, Spec);
        }
        catch (CtlFailure failure) when (failure.Fields is { Count: > 0 } fields)
        {
            throw CtlFailure.Usage(string.Join('\n', fields.Select(field => $"{OptionOf(field.Key)}{string.Join(' ', field.Value)}")));
        }

        // Otherwise the server has said that nothing was changed.
        if (!JsonNode.DeepEquals(stored, saved[view => view.Spec]))
        {
            Console.WriteLine(Safe.Line(done));
        }

        var news = WarningsOf(saved).Except(Warnings).ToList();
        if (needsCommands)
        {
            news = [.. WarningsOf(saved).Where(warning => !warning.Contains("privileged", StringComparison.Ordinal))];
            news.AddRange(saved.Value.Effective?.AgentProblem is { } problem ? [problem] : []);
        }

        news.ForEach(Sentences.Warn);
        return null;
    }

    private static IReadOnlyList<string> WarningsOf(Answer<GuestSettingsView> view) => view.Value.Warnings ?? [];

    private static string OptionOf(string field) => field.Split('.') switch
    {
        [var when, "command"] => $"--{when}: ",
        [var when, "timeout_seconds"] => $"--{when}-timeout: ",
        [var when, "on_failure"] => $"--{when}-failure: ",
        [_, "name"] => "NAME: ",
        [_, var part] => $"--{part.Replace('_', '-')}: ",
        _ => string.Empty,
    };
}
