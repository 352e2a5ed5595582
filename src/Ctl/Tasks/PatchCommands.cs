using System.CommandLine;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Ctl.Campaigns;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Protections;
using NannyOrleans.Ctl.Typos;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;
using Spectre.Console;

namespace NannyOrleans.Ctl.Tasks;

/// <summary><c>nannyctl check</c> and <c>nannyctl install</c>, whose first name is <c>patch</c>.</summary>
internal static class PatchCommands
{
    private static Column<TaskView> Name => new("machine", row => row.Name);

    private static Column<TaskView> Source => new("source") { Value = row => new TaskSeen(row).Patch.Source };

    /// <summary>The packages, and those that are left out; of what went wrong the cause, which a table explains below.</summary>
    private static Column<TaskView> Details => new("details")
    {
        Value = row => new TaskSeen(row).Trouble ?? Packages(new(row)),
        Words = row => new TaskSeen(row).Why ?? Packages(new(row)),
        Lines = 4,
    };

    private static Column<TaskView>[] Found =>
    [
        Name,
        new("updates") { Value = row => new TaskSeen(row).Updates, Words = row => Known(new TaskSeen(row).Updates) },
        new("security") { Value = row => new TaskSeen(row).SecurityUpdates, Words = row => SecurityWords(new(row)), Rank = 1 },
        Details,
    ];

    private static Column<TaskView>[] Done =>
    [
        Name,
        new("result", row => row.Status) { Words = row => Result(new(row)), IsState = true, Lines = 3 },
        new("restart_needed")
        {
            Value = row => new TaskSeen(row).Patch.RebootRequired,
            Words = row => RebootWords(new(row)),
            Title = "restart",
            Rank = 2,
        },
        Details,
    ];

    public static IEnumerable<Command> Build() => [Check(), Install()];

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
            listing.Write(WithSource(Found, tasks), [.. tasks.Select(task => task.Answer)], string.Empty);
            TaskSeen.Explain(listing, tasks);
            return TaskSeen.ExitCode(tasks, task => task.IsGood);
        }));
        return command;
    }

    private static Command Install()
    {
        const string Description = "Install updates: check, show the list, ask, and install exactly that. "
            + "Exit code 3: not on all machines.";
        var (machines, updates) = (new MachineOptions(isNeeded: true), new PatchOptions());
        var wait = new Option<bool>("--wait")
        {
            Description = "Wait for the end and show each result. With false, return once all have started or wait for their groups.",
            DefaultValueFactory = _ => true,
        };
        var later = LaterCommands.At("Install what is pending at a later time, within 30 days");
        var command = updates.AddToInstallation(machines.AddTo(new("install", Description)));
        command.Aliases.Add("patch");
        foreach (var option in new Option[] { later, TimeOption.Zone(), wait, Consent.Yes, Listing.Option })
        {
            command.Options.Add(option);
        }

        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            Consent.MustBePossible(parsed);
            var (chosen, progress) = (await machines.Read(parsed, server, cancellation), TaskWait.OnStandardError());
            if (chosen.All(machine => machine.Row.WatchOnly) && WatchOnlyLine.Of(WatchOnlyLine.Hosts(chosen)) is { } refusal)
            {
                throw new CtlFailure(refusal);
            }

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
                    .Write(WithSource(Found, checks), [.. checks.Select(check => check.Answer)], string.Empty);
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

                foreach (var name in due.Where(MayIsolate).Select(check => check.Name).Distinct())
                {
                    progress.Screen.WriteLine(Safe.Line($"{name}: {Isolations.Downtime}"));
                }

                if (!Consent.IsGiven(parsed, Question(due)))
                {
                    return ExitCodes.Failed;
                }
            }

            IReadOnlyList<TaskSeen> ended = [];
            if (due.Length > 0)
            {
                var byMachine = due.GroupBy(check => check.View.AgentId).ToArray();
                var plans = byMachine.ToDictionary(own => own.Key, own => string.Join(',', own.Select(check => check.Id)));
                var names = byMachine.ToDictionary(own => own.Key, own => own.First().Name);
                var batch = await TaskBatch.Start(server, updates.Install(parsed, plans), names, cancellation);
                var what = $"Installing updates on {Wording.Count(names.Count, "machine")}";
                ended = await (parsed.GetValue(wait)
                    ? batch.ToItsEnd(progress, what, cancellation, withSteps: due.Any(MayIsolate))
                    : batch.UntilBegun(cancellation));
            }

            var all = checks.Except(due).Concat(ended).OrderBy(task => task.Name, StringComparer.OrdinalIgnoreCase).ToArray();
            var listing = Listing.For(parsed);
            listing.Write(WithSource(Done, all), [.. all.Select(task => task.Answer)], string.Empty);
            TaskSeen.Explain(listing, all);
            await GapLines.AfterRefusals(server, listing, all, cancellation);
            if (all.FirstOrDefault(task => task is { View.Status: "failed", Id: not null, Why: not JobCode.NoProtection }) is { } failed)
            {
                listing.Say($"To see the output of {failed.Subject}: nannyctl task {failed.Id}");
            }

            if (TaskNotes.OfSecondRound(ended) is { } secondRound)
            {
                listing.Say(secondRound);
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
        Func<IEnumerable<string>, bool, Body<PatchRequest>> order, IReadOnlyList<Machine> chosen, CancellationToken cancellation)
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
        Func<IEnumerable<string>, Body<PatchRequest>> order, IReadOnlyList<Machine> chosen, CancellationToken cancellation)
    {
        var names = chosen.Where(machine => !machine.IsSilent).ToDictionary(machine => machine.Id, machine => machine.Name);
        var silent = chosen.Where(machine => machine.IsSilent).Select(TaskSeen.Silent);
        if (names.Count is 0)
        {
            return [.. silent];
        }

        var request = order(names.Keys);
        var rehearses = request.Has(body => body.Rehearse);
        var batch = await TaskBatch.Start(server, request, names, cancellation);
        var count = Wording.Count(names.Count, "machine");
        var what = rehearses ? $"Trying the updates of {count} on a copy" : $"Checking {count} for updates";
        if (request.Has(body => body.Download))
        {
            what = $"Downloading the updates of {count}";
        }

        var checks = await batch.ToItsEnd(progress, what, cancellation, withSteps: rehearses);
        return [.. await NamedUpdates.RefuseMissing(server, checks, cancellation), .. silent];
    }

    private static bool MayIsolate(TaskSeen check) => check.Patch.Warnings?.Contains(Isolations.Downtime) is true;

    private static bool IsDone(TaskSeen task) => task is { IsGood: true, LeavesOpen: false } && !ReleaseLines.IsPartlyTried(task);

    private static Column<TaskView>[] WithSource(Column<TaskView>[] columns, IEnumerable<TaskSeen> tasks) =>
        tasks.Any(task => task.Source is not null) ? [columns[0], Source, .. columns[1..]] : columns;

    private static string Question(TaskSeen[] due)
    {
        var updates = due.Sum(check => (check.Updates ?? 0) + (check.Patch.WithoutVersion?.Count ?? 0));
        var work = $"Install {Wording.Count(updates, "update")}";
        var removals = due.Sum(check => check.Patch.PackagesRemoved?.Count ?? 0);
        if (removals > 0)
        {
            work += $" and remove {Wording.Count(removals, "package")}";
        }

        if (due.Any(check => check.Patch.RestartServices))
        {
            work += " and restart the services that use outdated libraries";
        }

        return $"{work} on {Wording.Count(due.DistinctBy(check => check.View.AgentId).Count(), "machine")}?";
    }

    private static string SecurityWords(TaskSeen task) => task switch
    {
        { UnknownUpdates: 0 } => Known(task.SecurityUpdates),
        { SecurityUpdates: 0 } => "not known",
        _ => $"{task.SecurityUpdates}, {task.UnknownUpdates} not known",
    };

    private static string RebootWords(TaskSeen task) => task.Patch.RebootRequired switch
    {
        true => "yes",
        _ when task.RunsOldCode => "services",
        false => "no",
        null => "?",
    };

    private static string WithoutWork(TaskSeen check) => check switch
    {
        _ when ReleaseLines.IsPartlyTried(check) => TaskView.PartlyTried,
        { LeavesOpen: true } => "security updates left open",
        { Source: not null } when check.Patch.Gaps is [_, ..] || check.Patch.ListUnchecked().Count > 0 => "not all checked",
        { Source: not null } when check.Patch.HeldOrSkipped().Count is 0 => "nothing to install",
        { Patch.Gaps: [_, ..] } => "not checked: fixes can't arrive",
        _ when check.Patch.HeldOrSkipped() is [_, ..] => "nothing to install but held updates",
        { RunsOldCode: true } or { Patch.PackagesNotAskedFor: [_, ..] } => "nothing to install",
        _ => "up to date",
    };

    private static string Result(TaskSeen task) => task switch
    {
        { IsGood: true, Patch.Mode: PatchMode.DryRun } => WithoutWork(task),
        { IsGood: true, Updates: 0, Patch.ServicesRestarted: [_, ..] } => "restarted services",
        { IsGood: true } => $"installed {Wording.Count(task.Updates ?? 0, "update")}",
        { View.Status: "refused" } => "skipped",
        _ => task.StatusText,
    };

    private static string Packages(TaskSeen task)
    {
        var names = Sentences.All(task.Patch.Packages?.Select(package => package.Name).ToArray());
        return string.Join("; ", new[] { names, task.Others }.OfType<string>());
    }

    private static string Known(int? number) => number is { } known ? $"{known}" : "?";
}
