using System.CommandLine;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Domain;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>Which updates are meant, as options and as the API's fields.</summary>
internal sealed class PatchOptions
{
    /// <summary>The description of <c>--source</c>.</summary>
    public const string SourceHelp =
        "packages (the default), compose, podman, application, applications (those three) or all; may be repeated.";

    private readonly Option<bool> security = new("--security") { Description = "Only security updates.", Arity = ArgumentArity.Zero };

    private readonly Option<string[]> exclusions = new("--exclude", "--skip")
    {
        Description = "Skip this package or pattern once; may be repeated.",
        HelpName = "PACKAGE",
    };

    private readonly Option<string[]> only = new("--only")
    {
        Description = "Only this package and what it needs; may be repeated. A machine without an update of it is skipped.",
        HelpName = "PACKAGE",
    };

    private readonly Option<bool> autoremove = new("--autoremove")
    {
        Description = "Also remove packages that nothing needs any more.",
        Arity = ArgumentArity.Zero,
    };

    private readonly Option<bool> startStopped = new("--start-stopped")
    {
        Description = "Start stopped containers for the check and the update, and stop them again.",
        Arity = ArgumentArity.Zero,
    };

    private readonly Option<bool> restartServices = new("--restart-services")
    {
        Description = "Then restart the services that use outdated libraries, also where there is nothing to install. Not on hosts.",
        Arity = ArgumentArity.Zero,
    };

    private readonly Option<bool> noRestartServices = new("--no-restart-services")
    {
        Description = "Restart no service, even if the machine's needrestart would. A group can still ask for it.",
        Arity = ArgumentArity.Zero,
    };

    private readonly Option<bool> rehearse = new("--rehearse")
    {
        Description = "Also try the updates on a copy of each container, without a network. Nothing is installed where that fails.",
        Arity = ArgumentArity.Zero,
    };

    private readonly PauseHaOption pauseHa = new();

    private readonly Option<bool> download = new("--download")
    {
        Description = "Also download the updates. Each machine keeps them for a week, for an installation.",
        Arity = ArgumentArity.Zero,
    };

    private readonly Option<bool> noIsolate = new("--no-isolate")
    {
        Description = "Update applications live this once, even if the guest's protection isolates it.",
        Arity = ArgumentArity.Zero,
    };

    private readonly Option<string?> protect = new("--protect")
    {
        Description = "Instead of the guest's own protection: none, snapshot, backup or snapshot-or-backup.",
        HelpName = "METHOD",
    };

    private readonly Option<string[]> source = new("--source")
    {
        Description = SourceHelp,
        HelpName = "SOURCE",
    };

    public PatchOptions()
    {
        exclusions.CompletionSources.Add(ServerNames.Packages);
        only.CompletionSources.Add(ServerNames.Packages);
    }

    /// <summary>The packages and patterns that were typed.</summary>
    public string[] Named(ParseResult parsed) => [.. parsed.GetValue(exclusions) ?? [], .. parsed.GetValue(only) ?? []];

    public Command AddTo(Command command)
    {
        command.Options.Add(security);
        command.Options.Add(exclusions);
        command.Options.Add(only);
        command.Options.Add(autoremove);
        command.Options.Add(startStopped);
        command.Options.Add(protect);
        command.Options.Add(noIsolate);
        command.Options.Add(source);
        command.Options.Add(rehearse);
        command.Options.Add(pauseHa);
        return command;
    }

    /// <summary>Adds the options that only a check has, too.</summary>
    public Command AddToCheck(Command command)
    {
        AddTo(command).Options.Add(download);
        return command;
    }

    /// <summary>Adds the options that only an installation has, too.</summary>
    public Command AddToInstallation(Command command)
    {
        AddTo(command).Options.Add(restartServices);
        command.Options.Add(noRestartServices);
        return command;
    }

    /// <summary>The request for a check of many machines, all containers or none of them.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="machines">Their ids.</param>
    /// <param name="areContainers">Whether they are containers.</param>
    /// <param name="isOneMachine">Whether the whole command is about one machine.</param>
    public Body<PatchRequest> Check(ParseResult parsed, IEnumerable<string> machines, bool areContainers, bool isOneMachine)
    {
        var check = Body.Of(new PatchRequest(Mode: ApiJson.WordOf(PatchMode.DryRun))
        {
            AgentIds = [.. machines],
            SecurityOnly = parsed.GetValue(security),
            Exclusions = parsed.GetValue(exclusions) ?? [],
            Packages = parsed.GetValue(only) is [_, ..] packages ? packages : null,
            AskRepositories = parsed.GetValue(only) is [_, ..],
            Autoremove = parsed.GetValue(autoremove),
            StartStopped = areContainers && parsed.GetValue(startStopped),
            RestartServices = WishForServices(parsed),
            Rehearse = parsed.GetValue(rehearse),
            PauseHa = pauseHa.Read(parsed, parsed.GetValue(rehearse)),
            Download = parsed.GetResult(download) is { Implicit: false },
        });
        AddSources(check, parsed.GetValue(source) ?? [], isOneMachine);
        if (parsed.GetValue(protect) is { } method)
        {
            check[request => request.Protection!.Method] = method; // as it was typed: the server names the methods
        }

        if (parsed.GetValue(noIsolate))
        {
            check[request => request.Protection!.Isolate] = false;
        }

        return check;
    }

    /// <summary>The request to install at a later time. It takes what is pending then, which a check of today can't list.</summary>
    public Body<PatchRequest> InstallLater(ParseResult parsed, IReadOnlyList<Machine> machines, DateTimeOffset at)
    {
        var order = Check(parsed, machines.Select(machine => machine.Id), machines.Any(machine => machine.IsContainer), machines is [_]);
        order[request => request.Mode] = ApiJson.WordOf(PatchMode.Apply);
        order[request => request.StartAt] = Times.ForServer(at);
        return order;
    }

    // With source, a machine is asked although no check has found that source in it. With sources, it gets those that it has.
    private static void AddSources(Body<PatchRequest> order, string[] typed, bool isOneMachine)
    {
        // These commands would neither show its obstacles nor ask the right question.
        if (typed.Any(name => name.Trim().Equals(SourceName.Release, StringComparison.OrdinalIgnoreCase)))
        {
            throw CtlFailure.Usage("--source: a release upgrade has its own command: nannyctl release-upgrade");
        }

        if (typed is [SourceName.Packages] || (typed is [_] && isOneMachine))
        {
            order[request => request.Source] = typed[0];
        }
        else if (typed.Length > 0)
        {
            order[request => request.Sources] = Body.List(typed);
        }
    }

    // The installation takes it from its plan.
    private bool? WishForServices(ParseResult parsed) => (parsed.GetValue(restartServices), parsed.GetValue(noRestartServices)) switch
    {
        (true, true) => throw CtlFailure.Usage("Give either --restart-services or --no-restart-services."),
        (false, false) => null,
        var (restarts, _) => restarts,
    };

    /// <summary>
    /// The request to install exactly what checks have listed, or nothing. It is one batch, so that the rules of groups count across
    /// its machines.
    /// </summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="checks">The ids of each machine's checks, with commas between.</param>
    public Body<PatchRequest> Install(ParseResult parsed, IReadOnlyDictionary<string, string> checks) =>
        Body.Of(OfPlans(checks) with { StartStopped = parsed.GetValue(startStopped) });

    /// <summary>The request to install what the checks of some machines have listed.</summary>
    public static PatchRequest OfPlans(IReadOnlyDictionary<string, string> checks) => new(Mode: ApiJson.WordOf(PatchMode.Apply))
    {
        AgentIds = [.. checks.Keys],
        Plans = checks.ToDictionary(check => check.Key, string? (check) => check.Value),
        Exclusions = null, // a list, also an empty one, would replace that of the plans
    };
}
