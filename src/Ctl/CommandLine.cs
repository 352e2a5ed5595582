using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using System.Text.Json;
using NannyOrleans.Ctl.Access;
using NannyOrleans.Ctl.Advisories;
using NannyOrleans.Ctl.Alerts;
using NannyOrleans.Ctl.Campaigns;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Compliance;
using NannyOrleans.Ctl.Config;
using NannyOrleans.Ctl.HeldPackages;
using NannyOrleans.Ctl.Logins;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Notifications;
using NannyOrleans.Ctl.Protections;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Ctl.Scripts;
using NannyOrleans.Ctl.Tasks;
using NannyOrleans.Ctl.Typos;
using NannyOrleans.Ctl.Updates;
using NannyOrleans.Ctl.Vulnerabilities;
using Spectre.Console;

namespace NannyOrleans.Ctl;

/// <summary>What a person types.</summary>
internal static class CommandLine
{
    private const string UsualUrl = "http://127.0.0.1:8090";

    private const string Description = """
        NannyOrleans from a terminal. Sign in with login, or put a token into the environment variable NANNY_TOKEN.

        Exit codes: 0 done, 1 failed or refused, 2 wrong usage or value, 3 to 5 not all is done, well or known, 130 you stopped watching.
        """;

    private static readonly Option<Uri> Url = new("--url", "--server")
    {
        Description = $"The server. Default: NANNY_URL, else your last sign-in, else {UsualUrl}.",
        HelpName = "URL",
        Recursive = true,
        CustomParser = result => Address(result.Tokens[0].Value) ?? Wrong(result),
    };

    private static readonly Option<string?> Context = new("--context")
    {
        Description = "The server, by its name from login --context. NANNY_TOKEN is not used.",
        HelpName = "NAME",
        Recursive = true,
    };

    private static Uri? Usual() => Environment.GetEnvironmentVariable("NANNY_URL") is { Length: > 0 } url ? Address(url) : Credentials.OfThisPerson.Last ?? new(UsualUrl);

    public static RootCommand Build()
    {
        Context.CompletionSources.Add(ServerNames.Contexts);
        var root = new RootCommand(Description) { Url, Context };
        root.Directives.OfType<SuggestDirective>().Single().Action = new Suggestions();
        foreach (var command in (IEnumerable<Command>)
        [
            StatusCommand.Build(), UpdateCommands.Build(), .. PatchCommands.Build(), .. HoldCommands.Build(), MachineCommands.Build(),
            GuestSettingsCommands.AddTo(ApplicationCommands.Build()), TaskCommands.Build(), RebootCommand.Build(),
            PackagesCommand.Build(), UpgradeCheckCommand.Build(),
            DiagnoseCommand.Build(), CampaignCommands.Build(), HostCommands.Build(), PeopleCommands.Build(), TokenCommands.Build(),
            AuditCommand.Build(), .. LoginCommands.Build(),
            ProtectionCommands.Build(), RevertCommand.Build(), RevertKernelCommand.Build(), RollbackCommand.Build(),
            RestorePointCommands.Build(), HistoryCommand.Build(), UndoCommand.Build(),
            WatchCommands.Probe(), WatchCommands.Accept(), .. DependencyCommands.Build(),
            AlertCommands.Alerts(), MuteCommands.Build(), AlertCommands.Limits(), NotificationCommands.Build(), ComplianceCommands.Build(),
            ClusterCommand.Build(), ScriptCommands.Build(), ServerCommand.Build(), AdvisoryCommands.Build(),
            ScheduleCommands.Build(), GroupCommands.Build(), FreezeCommands.Build(), LeavingCommands.Forget(), EditCommand.Build(),
            .. GuestSettingsCommands.Build(), ExportCommand.Build(), ApplyCommand.Build(),
            CveCommand.Build(), VulnerabilityCommand.Build(), RiskCommands.Build(), ReleaseCommands.Build(),
            SetupCommand.Build(), CoverageCommands.Build(), ReportCommand.Build(), ChangelogCommand.Build(), CompletionCommand.Build(),
        ])
        {
            root.Subcommands.Add(command);
        }

        Help.Install(root);
        NumberOptions.TakeUnits(root);
        return root;
    }

    /// <summary>A command that lists where nothing else is said, with what else it can.</summary>
    public static Command Group(string name, string description, Command list, params Command[] others)
    {
        var group = new Command(name, description) { Action = list.Action };
        foreach (var option in list.Options)
        {
            group.Options.Add(option);
        }

        foreach (var command in (IEnumerable<Command>)[list, .. others])
        {
            group.Subcommands.Add(command);
        }

        return group;
    }

    /// <summary>Refuses a misspelled option where any number of names may stand: it would be taken for one of them.</summary>
    public static Argument<string[]> WithoutOptions(Argument<string[]> names)
    {
        names.Validators.Add(result =>
        {
            if (result.Tokens.FirstOrDefault(token => token.Value.StartsWith('-')) is { } odd)
            {
                result.AddError($"Unrecognized command or argument '{odd.Value}'.");
            }
        });
        return names;
    }

    /// <summary>Does what was typed and gives the program's exit code.</summary>
    public static async Task<int> Run(IReadOnlyList<string> arguments)
    {
        if (arguments is [Manual.Directive])
        {
            Manual.Print(Build());
            return ExitCodes.Done;
        }

        WordWrap.Install();
        var parsed = Build().Parse(arguments);
        if (WrongUsage.Of(parsed, arguments) is [_, ..] wrong)
        {
            await Console.Error.WriteLineAsync(string.Join('\n', wrong.Select(Safe.Line)));
            return ExitCodes.Usage;
        }

        var code = await parsed.InvokeAsync();
        return parsed.Action is ParseErrorAction ? ExitCodes.Usage : code;
    }

    /// <summary>Runs a command against the server; what cannot be done is said on standard error.</summary>
    public static Task<int> Run(ParseResult parsed, Func<NannyServer, Task<int>> command) => Try(async () =>
    {
        using var server = ServerOf(parsed);
        try
        {
            return await command(server);
        }
        catch (CtlFailure failure) when (failure.Fields is { Count: > 0 } fields)
        {
            throw CtlFailure.Usage(string.Join('\n', WrongUsage.Of(parsed.CommandResult.Command, fields)));
        }
        catch (CtlFailure failure) when (failure.IsNotFound)
        {
            throw new CtlFailure(await KnownNames.WithNearest(server, failure.Message), failure);
        }
    });

    /// <summary>Runs what needs no server.</summary>
    public static async Task<int> Try(Func<Task<int>> command)
    {
        if (Console.IsOutputRedirected)
        {
            AnsiConsole.Profile.Width = 10_000; // a line is a line: there is no terminal to break it for
            AnsiConsole.Profile.Capabilities.Ansi = false;
        }

        try
        {
            return await command();
        }
        catch (OperationCanceledException)
        {
            return ExitCodes.Left;
        }
        catch (Exception failure) when (failure is CtlFailure or JsonException)
        {
            await Console.Error.WriteLineAsync(string.Join('\n', failure.Message.Split('\n').Select(Safe.Line)));
            return failure is CtlFailure known ? known.ExitCode : ExitCodes.Failed;
        }
    }

    /// <summary>The name that was given to the server on the command line; null for none.</summary>
    public static string? ContextOf(ParseResult parsed) => parsed.GetValue(Context);

    /// <summary>The server that is meant.</summary>
    public static NannyServer ServerOf(ParseResult parsed)
    {
        var (url, name) = (parsed.GetValue(Url), parsed.GetValue(Context));
        var token = Environment.GetEnvironmentVariable("NANNY_TOKEN") is { Length: > 0 } given ? given.Trim() : null;
        if (name is not null && url is not null && parsed.CommandResult.Command.Name is not "login")
        {
            throw CtlFailure.Usage("Use --context or --url, not both.");
        }

        // The API and the settings file call a freeze's calendar url. Taken for the server, it would be sent this person's token.
        var takesAddress = parsed.CommandResult.Command.Options.Any(option => option.Name is "--address");
        if (takesAddress && url is not null && IsDocument(url))
        {
            throw CtlFailure.Usage("--url names the NannyOrleans server. For this address, use --address. Nothing was saved.");
        }

        if (name is null || url is not null)
        {
            return new(url ?? Usual() ?? throw CtlFailure.Usage("NANNY_URL must begin with http:// or https://."), token);
        }

        // A token of the environment is some server's; it must not be shown to another.
        return Credentials.OfThisPerson.Contexts.TryGetValue(name, out var known)
            ? new(known, token: null)
            : throw CtlFailure.Usage(Sentences.Join(
                $"--context: there is no '{name}'.", Nearest.Question(name, Credentials.OfThisPerson.Contexts.Keys),
                $"To create it: nannyctl login --context {name} --url URL"));
    }

    private static Uri? Address(string text) => Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" ? url : null;

    private static bool IsDocument(Uri url) =>
        url.Query.Length > 0 || url.AbsolutePath.EndsWith(".ics", StringComparison.OrdinalIgnoreCase);

    private static Uri? Wrong(ArgumentResult result)
    {
        result.AddError("--url must begin with http:// or https://.");
        return null;
    }
}
