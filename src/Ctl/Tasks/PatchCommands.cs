using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Campaigns;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Protections;
using NannyOrleans.Ctl.Typos;
using Spectre.Console;

namespace NannyOrleans.Ctl.Tasks;

/// <summary><c>nannyctl check</c> and <c>nannyctl install</c>, whose first name is <c>patch</c>.</summary>
internal static class PatchCommands
{
    private static readonly Column Name = new("machine", row => row["name"]);

    private static readonly Column Source = new("source", row => new TaskSeen(row).Source ?? "packages");

    private static readonly Column Updates = new("updates", row => new TaskSeen(row).Updates)
    {
        Words = row => Known(new TaskSeen(row).Updates),
    };

    private static readonly Column Security = new("security", row => new TaskSeen(row).SecurityUpdates)
    {
        Words = row => SecurityWords(new(row)),
        Rank = 1,
    };

    private static readonly Column Restart = new("restart_needed", row => row["reboot_required"])
    {
        Words = row => RestartWords(new(row)),
        Title = "restart",
        Rank = 2,
    };

    /// <summary>The packages, and those that are left out; of what went wrong the cause, which a table explains below.</summary>
    private static readonly Column Details = new("details", row => new TaskSeen(row).Trouble ?? Packages(new(row)))
    {
        Words = row => new TaskSeen(row).Why ?? Packages(new(row)),
        Lines = 4,
    };

    private static readonly Column[] Found = [Name, Updates, Security, Details];

    private static readonly Column[] Done =
    [
        Name, new("result", row => row["status"]) { Words = row => Result(new(row)), IsState = true, Lines = 3 }, Restart, Details,
    ];

    public static IEnumerable<Command> Build() =>
    [
        Check(),
        Install("install", "Install updates: check, show the list, ask, and install exactly that. Exit code 3: not on all machines."),
        Install("patch", "Another name for install."),
    ];

    private static Command Check()
    {
        var (machines, updates) = (new MachineOptions(isNeeded: false), new PatchOptions());
        var command = updates.AddToCheck(
            machines.AddTo(new("check", "Check for updates now. Installs nothing. Exit code 3: not all machines are checked.")));
        command.Options.Add(Listing.Option);
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var chosen = await machines.Read(parsed, server, cancellation);
            var tasks = await Look(
                server, TaskWait.OnStandardError(), (ids, areContainers) => updates.Check(parsed, ids, areContainers, chosen is [_]),
                chosen, cancellation);
            await KnownNames.WarnOfPackages(server, updates.Named(parsed), chosen, cancellation);
            var listing = Listing.For(parsed);
            listing.Write(WithSource(Found, tasks), [.. tasks.Select(task => task.Row)], string.Empty);
            TaskSeen.Explain(listing, tasks);
            return TaskSeen.ExitCode(tasks, task => task.IsGood);
        }));
        return command;
    }

    private static Command Install(string name, string description)
    {
        var (machines, updates) = (new MachineOptions(isNeeded: true), new PatchOptions());
        var wait = new Option<bool>("--wait")
        {
            Description = "Wait for the end and show each result. With false, return once all have started or wait for their groups.",
            DefaultValueFactory = _ => true,
        };
        var later = LaterCommands.At("Install what is pending at a later time, within 30 days");
        var command = updates.AddToInstallation(machines.AddTo(new(name, description)));
        foreach (var option in new Option[] { later, TimeOption.Zone(), wait, Consent.Yes, Listing.Option })
        {
            command.Options.Add(option);
        }

        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            Consent.MustBePossible(parsed);
            var (chosen, progress) = (await machines.Read(parsed, server, cancellation), TaskWait.OnStandardError());
            if (later.Read(parsed) is { } start)
            {
                await KnownNames.WarnOfPackages(server, updates.Named(parsed), chosen, cancellation);
                var planned = updates.InstallLater(parsed, chosen, start.At);
                return await PlannedTasks.Plan(new(server, parsed, cancellation), planned, chosen, start);
            }

            var checks = await Look(
                server, progress, (ids, areContainers) => updates.Check(parsed, ids, areContainers, chosen is [_]), chosen, cancellation);
            await KnownNames.WarnOfPackages(server, updates.Named(parsed), chosen, cancellation);
            var due = checks.Where(check => check is { IsGood: true, HasWork: true } && !ReleaseLines.IsPartlyTried(check)).ToArray();
            if (due.Length > 0)
            {
                // What will happen is no result: whoever reads json gets that alone.
                new Listing(progress.Screen, OutputForm.Table, null)
                    .Write(WithSource(Found, checks), [.. checks.Select(check => check.Row)], string.Empty);
                foreach (var check in due.Where(check => check.Source is not null))
                {
                    foreach (var line in PlanLines.Of(check))
                    {
                        progress.Screen.WriteLine(Safe.Line($"{check.Name}: {line}"));
                    }
                }

                foreach (var check in checks)
                {
                    foreach (var line in ReleaseLines.Of(check))
                    {
                        progress.Screen.WriteLine(Safe.Line($"{check.Name}: {line}"));
                    }
                }

                if (!Consent.IsGiven(parsed, Question(due)))
                {
                    return ExitCodes.Failed;
                }
            }

            IReadOnlyList<TaskSeen> ended = [];
            if (due.Length > 0)
            {
                var byMachine = due.GroupBy(check => check.Machine).ToArray();
                var plans = byMachine.ToDictionary(own => own.Key, own => string.Join(',', own.Select(check => check.Id)));
                var names = byMachine.ToDictionary(own => own.Key, own => own.First().Name);
                var batch = await TaskBatch.Start(server, updates.Install(parsed, plans), names, cancellation);
                var what = $"Installing updates on {Sentences.Count(names.Count, "machine")}";
                ended = await (parsed.GetValue(wait) ? batch.ToItsEnd(progress, what, cancellation) : batch.UntilBegun(cancellation));
            }

            var all = checks.Except(due).Concat(ended).OrderBy(task => task.Name, StringComparer.OrdinalIgnoreCase).ToArray();
            var listing = Listing.For(parsed);
            listing.Write(WithSource(Done, all), [.. all.Select(task => task.Row)], string.Empty);
            TaskSeen.Explain(listing, all);
            await GapLines.AfterRefusals(server, listing, all, cancellation);
            if (all.FirstOrDefault(task => task is { Status: "failed", Id: not null, Why: not "no-protection" }) is { } failed)
            {
                listing.Say($"To see the output of {failed.Title}: nannyctl task {failed.Id}");
            }

            if (all.Any(task => !task.IsOver))
            {
                listing.Say("To see their progress: nannyctl task --running");
            }

            return TaskSeen.ExitCode(all, task => IsDone(task) || (!parsed.GetValue(wait) && !task.IsOver));
        }));
        return command;
    }

    /// <summary>
    /// Checks machines and gives what was found on each, or why nothing was. Containers apart from others: only those can be started for
    /// it.
    /// </summary>
    private static async Task<IReadOnlyList<TaskSeen>> Look(NannyServer server, TaskWait progress,
        Func<IEnumerable<string>, bool, JsonObject> order, IReadOnlyList<Machine> chosen, CancellationToken cancellation)
    {
        var found = new List<TaskSeen>();
        foreach (var kind in chosen.GroupBy(machine => machine.IsContainer))
        {
            found.AddRange(await LookAtOnce(server, progress, ids => order(ids, kind.Key), [.. kind], cancellation));
        }

        // A machine without the source is only named where no machine has it.
        if (found.Exists(task => task.Why is not "source-not-there"))
        {
            found.RemoveAll(task => task.Why is "source-not-there");
        }

        return [.. found.OrderBy(task => task.Name, StringComparer.OrdinalIgnoreCase)];
    }

    private static async Task<IReadOnlyList<TaskSeen>> LookAtOnce(NannyServer server, TaskWait progress,
        Func<IEnumerable<string>, JsonObject> order, IReadOnlyList<Machine> chosen, CancellationToken cancellation)
    {
        var names = chosen.Where(machine => !machine.IsSilent).ToDictionary(machine => machine.Id, machine => machine.Name);
        var silent = chosen.Where(machine => machine.IsSilent).Select(TaskSeen.Silent);
        if (names.Count is 0)
        {
            return [.. silent];
        }

        var request = order(names.Keys);
        var rehearses = request.ContainsKey("rehearse");
        var batch = await TaskBatch.Start(server, request, names, cancellation);
        var count = Sentences.Count(names.Count, "machine");
        var what = rehearses ? $"Trying the updates of {count} on a copy" : $"Checking {count} for updates";
        if (request.ContainsKey("download"))
        {
            what = $"Downloading the updates of {count}";
        }

        var checks = await batch.ToItsEnd(progress, what, cancellation, withSteps: rehearses);
        return [.. checks, .. silent];
    }

    private static bool IsDone(TaskSeen task) => task is { IsGood: true, LeavesOpen: false } && !ReleaseLines.IsPartlyTried(task);

    private static Column[] WithSource(Column[] columns, IEnumerable<TaskSeen> tasks) =>
        tasks.Any(task => task.Source is not null) ? [columns[0], Source, .. columns[1..]] : columns;

    private static string Question(TaskSeen[] due)
    {
        var work = $"Install {Sentences.Count(due.Sum(check => (check.Updates ?? 0) + check.WithoutVersion.Length), "update")}";
        var removals = due.Sum(check => check.Removals);
        if (removals > 0)
        {
            work += $" and remove {Sentences.Count(removals, "package")}";
        }

        if (due.Any(check => check.IsSet("restart_services")))
        {
            work += " and restart the services that run old code";
        }

        return $"{work} on {Sentences.Count(due.DistinctBy(check => check.Machine).Count(), "machine")}?";
    }

    private static string SecurityWords(TaskSeen task) => task switch
    {
        { UnknownUpdates: 0 } => Known(task.SecurityUpdates),
        { SecurityUpdates: 0 } => "not known",
        _ => $"{task.SecurityUpdates}, {task.UnknownUpdates} not known",
    };

    private static string RestartWords(TaskSeen task) => task.Row["reboot_required"]?.GetValue<bool>() switch
    {
        true => "yes",
        _ when task.RunsOldCode => "services",
        false => "no",
        null => "?",
    };

    private static string WithoutWork(TaskSeen check) => check switch
    {
        _ when ReleaseLines.IsPartlyTried(check) => "partly tried",
        { LeavesOpen: true } => "security updates left open",
        { Source: not null } when (check.Row["not_checked"] ?? check.Row["gaps"]) is JsonArray { Count: > 0 } => "not all checked",
        { Source: not null } => "nothing to install",
        _ when check.Row["gaps"] is JsonArray { Count: > 0 } => "not checked: fixes can't arrive",
        _ when check.Row["packages_held"] is JsonArray { Count: > 0 } => "nothing to install but held updates",
        { RunsOldCode: true } => "nothing to install",
        _ => "up to date",
    };

    private static string Result(TaskSeen task) => task switch
    {
        { IsGood: true } when Listing.Plain(task.Row["mode"]) is "dry-run" => WithoutWork(task),
        { IsGood: true, Updates: 0 } when task.Names("services_restarted") is not null => "restarted services",
        { IsGood: true } => $"installed {Sentences.Count(task.Updates ?? 0, "update")}",
        { Status: "refused" } => "skipped",
        _ => task.StatusWords,
    };

    private static string Packages(TaskSeen task) =>
        string.Join("; ", new[] { Listing.Plain(new JsonArray([.. (task.Row["packages"] as JsonArray ?? []).Select(package => package?["name"]?.DeepClone())])), task.Others }.Where(part => part is { Length: > 0 }));

    private static string Known(int? number) => number is { } known ? $"{known}" : "?";
}
