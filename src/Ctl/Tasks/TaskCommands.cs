using System.CommandLine;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Protections;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Ctl.Tasks;

/// <summary><c>nannyctl task</c>: what runs and what has run, and one task with what it prints.</summary>
internal static class TaskCommands
{
    private const int Usual = 50;

    private const int MostMachinesOneByOne = 10;
    private const int MostOfAPage = 1000;

    internal static Column<TaskView>[] Columns =>
    [
        new("id") { Value = row => row.Value.Key, IsId = true },
        new("task")
        {
            Value = row => ReleasedTaskNames.Of(new(row)),
            Words = row => new TaskSeen(row).Title,
            After = "machine",
            Lines = 2,
            Least = 17,
        },
        new("machine", row => row.Name),
        new("status", row => row.Status) { Words = row => new TaskSeen(row).StatusText, IsState = true },
        new("asked", row => row.CreatedAt) { Title = "when", Time = TimeForm.Minute, Rank = 1 },
        new("by", row => row.RequestedBy) { Rank = 3 },
        new("details")
        {
            Value = row => new TaskSeen(row).Trouble ?? row.Value.WaitingFor,
            Words = row => row.Value.Summary ?? new TaskSeen(row).Why ?? new TaskSeen(row).Step,
            Rank = 2,
            Lines = 3,
        },
    ];

    private static Column<PackageChange>[] PackageColumns =>
    [
        new("package", row => row.Name),
        new("installed", row => row.From),
        new("available", row => row.To),
        new("kind") { Value = row => KindOf(row.Value), IsState = true },
    ];

    public static Command Build()
    {
        var id = new Argument<string?>("ID")
        {
            Description = "A task's id, or the beginning of it. Without it: list the newest tasks.",
            HelpName = "ID",
            Arity = ArgumentArity.ZeroOrOne,
        };
        id.CompletionSources.Add(ServerNames.Tasks);
        var machine = new Option<string?>("--machine")
        {
            Description = "Only tasks of this machine, by name or id.",
            HelpName = "MACHINE",
        };
        machine.CompletionSources.Add(ServerNames.Machines);
        var running = new Option<bool>("--running") { Description = "Only tasks that run or wait.", Arity = ArgumentArity.Zero };
        var limit = new Option<int>("--limit")
        {
            Description = "The most tasks, 1 to 1000.",
            HelpName = "NUMBER",
            DefaultValueFactory = _ => Usual,
        };
        var follow = new Option<bool>("--follow", "-f")
        {
            Description = "Show its output until it ends. Exit code 1: it failed.",
            Arity = ArgumentArity.Zero,
        };
        var cancel = new Option<bool>("--cancel")
        {
            Description = "Cancel it. A package that is being installed is finished first.",
            Arity = ArgumentArity.Zero,
        };
        var last = new Option<bool>("--last")
        {
            Description = "Show the newest installation with its output. Use it with --machine.",
            Arity = ArgumentArity.Zero,
        };
        var planned = new Option<bool>("--planned") { Description = "List installations that start later.", Arity = ArgumentArity.Zero };
        var machines = new MachineOptions(isNeeded: false, asOption: true);
        var command = machines.AddTo(new("task", "List tasks (installations, checks, restarts), or show, follow or cancel one.")
        {
            id, running, planned, last, limit, follow, cancel, Listing.Option, machine,
        });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var call = new Invocation(server, parsed, cancellation);
            if (parsed.GetValue(id) is { } typed)
            {
                var meant = await WholeId(call, typed);
                if (await PlannedTasks.IsPlanned(call, meant))
                {
                    return await PlannedTasks.One(call, meant, parsed.GetValue(cancel));
                }

                return await PlannedTasks.TryShowStarted(call, meant, parsed.GetValue(cancel))
                    ?? await One(server, parsed, meant, parsed.GetValue(follow), parsed.GetValue(cancel), cancellation);
            }

            if (parsed.GetValue(cancel) || (parsed.GetValue(follow) && !parsed.GetValue(last)))
            {
                throw CtlFailure.Usage("ID: name the task. nannyctl task --running lists those that run.");
            }

            if (parsed.GetValue(planned))
            {
                return await PlannedTasks.List(call);
            }

            var most = parsed.GetValue(limit);
            if (most is < 1 or > MostOfAPage)
            {
                throw CtlFailure.Usage($"--limit: it must be from 1 to {MostOfAPage}.");
            }

            var query = parsed.GetValue(running) ? "&status=pending,running" : string.Empty;
            if (parsed.GetValue(machine) is { } of)
            {
                query += $"&agent_id={Uri.EscapeDataString(of)}";
            }

            var chosen = machines.IsGiven(parsed) ? await machines.Read(parsed, server, cancellation) : null;
            if (chosen is not null && parsed.GetValue(machine) is not null)
            {
                throw CtlFailure.Usage("--machine can't be used with --on, --tag, --group or --cluster. Use --on for the machine.");
            }

            var tasks = await Newest(call, query, chosen, parsed.GetValue(last) ? MostOfAPage : most);
            if (parsed.GetValue(last))
            {
                var newest = tasks.FirstOrDefault(task => task.View.Mode == ApiJson.WordOf(PatchMode.Apply))
                    ?? throw new CtlFailure("There is no such installation.");
                return await One(server, parsed, newest.Id!, parsed.GetValue(follow), cancel: false, cancellation);
            }

            Listing.For(parsed).Write(
                Columns, [.. tasks.Select(task => task.Answer)],
                parsed.GetValue(running) ? "Nothing is running." : "There are no tasks yet.");
            return ExitCodes.Done;
        }));
        return command;
    }

    /// <summary>
    /// Updates, checks and restarts that a query selects, each with its kind, as <c>GET /api/operations/{id}</c> names it.
    /// </summary>
    public static async Task<IReadOnlyList<TaskSeen>> List(NannyServer server, string query, CancellationToken cancellation)
    {
        var all = new List<TaskSeen>();
        foreach (var (path, kind) in new[] { ("patches", OperationKind.Patch), ("reboots", OperationKind.Reboot) })
        {
            var rows = await server.List<TaskView>($"api/{path}?{query}", cancellation);
            all.AddRange(rows.Select(row => WithKind(row, ApiJson.WordOf(kind))));
        }

        return all;
    }

    private static TaskSeen WithKind(Answer<TaskView> task, string? kind) =>
        new(new Body<TaskView>(task.Document) { [view => view.Kind] = kind });

    private static async Task<TaskSeen[]> Newest(Invocation call, string query, IReadOnlyList<Machine>? chosen, int most)
    {
        var tasks = new List<TaskSeen>();
        if (chosen is null)
        {
            tasks.AddRange(await List(call.Server, $"per_page={most}{query}", call.Cancellation));
        }
        else if (chosen.Count <= MostMachinesOneByOne)
        {
            foreach (var machine in chosen)
            {
                var ofMachine = $"per_page={most}{query}&agent_id={Uri.EscapeDataString(machine.Id)}";
                tasks.AddRange(await List(call.Server, ofMachine, call.Cancellation));
            }
        }
        else
        {
            var ids = chosen.SelectMany(machine => machine.Ids).ToHashSet();
            var newest = await List(call.Server, $"per_page={MostOfAPage}{query}", call.Cancellation);
            tasks.AddRange(newest.Where(task => ids.Contains(task.View.AgentId)));
            if (newest.Count >= MostOfAPage && tasks.Count < most)
            {
                Sentences.Warn($"Only the newest {MostOfAPage} tasks were searched. For older ones, choose fewer machines.");
            }
        }

        return [.. tasks.OrderByDescending(task => task.View.CreatedAt).Take(most)];
    }

    // An id begins with its time, so its task is among the first ones from then on.
    private static async Task<string> WholeId(Invocation call, string typed)
    {
        if (typed.Length >= ShortIds.Whole || ShortIds.TimeOf(typed) is not { } made)
        {
            return typed;
        }

        var since = Times.ForServer(made > DateTimeOffset.UnixEpoch.AddDays(1) ? made.AddSeconds(-5) : made);
        var tasks = await List(call.Server, $"per_page={MostOfAPage}&sort=created_at&since={since}", call.Cancellation);
        string[] ids = [.. tasks.Select(task => task.Id!), .. await PlannedTasks.Ids(call)];
        var isOfTask = ids.Any(id => id.StartsWith(typed, StringComparison.OrdinalIgnoreCase));
        return ShortIds.Find(typed, isOfTask ? ids : tasks.Select(task => task.View.Batch).OfType<string>().Distinct(), "task");
    }

    private static async Task<int> One(
        NannyServer server, ParseResult parsed, string id, bool follow, bool cancel, CancellationToken cancellation)
    {
        var operation = await server.Get<OperationView>($"api/operations/{Uri.EscapeDataString(id)}", cancellation);
        var kind = operation.Value.Kind;
        var resource = kind switch
        {
            OperationKind.Patch => "patches",
            OperationKind.Reboot => "reboots",
            OperationKind.Diagnosis => "diagnoses",
            _ => "operations",
        };
        var path = $"api/{resource}/{Uri.EscapeDataString(id)}";
        if (cancel)
        {
            if (kind is not (OperationKind.Patch or OperationKind.Reboot))
            {
                throw new CtlFailure("This task can't be cancelled alone. To end its rolling update: nannyctl rolling-update end CLUSTER");
            }

            await server.Post<TaskView>($"{path}/cancel", null, cancellation);
        }

        if (follow && kind is OperationKind.Patch)
        {
            await Follow(server, path, cancellation);
        }

        var task = follow
            ? (await TaskWait.OnStandardError().ForAll($"Waiting for task {id}", async () => [await Read()], cancellation))[0]
            : await Read();
        var listing = Listing.For(parsed);
        if (!listing.Write(task.Answer))
        {
            listing.Write(Columns, [task.Answer], string.Empty);
            if (listing.IsTable)
            {
                Show(listing, task, withOutput: !follow);
                await GapLines.AfterRefusals(server, listing, [task], cancellation);
            }
        }

        return follow && !task.IsGood ? ExitCodes.Failed : ExitCodes.Done;

        async Task<TaskSeen> Read() => WithKind(await server.Get<TaskView>(path, cancellation), operation.Text(view => view.Kind));
    }

    private static void Show(Listing listing, TaskSeen task, bool withOutput)
    {
        if (task.Answer.As<PatchView>().Each(patch => patch.Packages) is [_, ..] packages)
        {
            listing.Write(PackageColumns, packages, string.Empty);
        }

        if (task.View.Checks is [_, ..])
        {
            DiagnoseCommand.Write(listing, [task]);
            return;
        }

        if (withOutput)
        {
            TaskOutput.Write(Console.Out, task.View.Kind == ApiJson.WordOf(OperationKind.Patch) ? null : task.View.Stdout);
            TaskOutput.Write(Console.Out, task.View.Stderr);
        }

        // The cause comes last, where a long output does not push it off the screen.
        string?[] lines = [task.Others, .. TaskNotes.OfCommands(task), .. TaskNotes.Of(task), task.Trouble];
        foreach (var line in lines.OfType<string>())
        {
            listing.Say(line);
        }
    }

    private static string? KindOf(PackageChange package)
    {
        if (package.Security)
        {
            return "security";
        }

        return package.SecurityUnknown ? "maybe security" : null;
    }

    // An update's own standard output is its result for programs, which the end of the task shows as a table; what the package manager
    // says is beside it.
    private static async Task Follow(NannyServer server, string path, CancellationToken cancellation)
    {
        var output = new TaskOutput(Console.Out);
        await server.FollowToEnd(
            $"{path}/output?follow=true",
            item =>
            {
                if (item.EventType is "output"
                    && Answer.Parse<OutputEvent>(item.Data).Value is { Channel: OutputChannel.StandardError } said)
                {
                    output.Add(said.Text);
                }

                return item.EventType is "end";
            },
            failure => Console.Error.WriteLine(Safe.Line(Sentences.Join($"The server does not answer: {failure}", "Trying again."))),
            cancellation);
        output.End();
    }
}
