using System.CommandLine;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Ctl.Campaigns;
using NannyOrleans.Ctl.HeldPackages;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>
/// <c>nannyctl release-upgrade</c>. These are no subcommands of <c>release</c>, which takes the names of held packages: Debian has one
/// that is called <c>plan</c>.
/// </summary>
internal static class ReleaseCommands
{
    private const string Codes = "Exit code 5: blocked.";
    private const int MostTasks = 30;

    private static Column<AgentRow>[] Releases =>
    [
        new("machine") { Value = row => new Machine(row).Name },
        new("kind") { Value = row => new Machine(row).Kind, Rank = 2 },
        new("release", row => row.Release),
        new("supported_until", row => row.SupportedUntil) { Rank = 1 },
        new("upgrade_to", row => ((GuestRow)row).UpgradeTo) { Words = row => new Machine(row).Guest?.UpgradeTo ?? "not from here" },
    ];

    public static Command Build() => CommandLine.Group(
        "release-upgrade",
        "Upgrade containers to the next Debian release: list, plan, rehearse on a copy, start.",
        List(),
        Plan("plan", $"Show what the upgrade would install and remove, and its obstacles. Changes nothing. {Codes}", rehearse: false),
        Plan("rehearse", $"Try the upgrade on a copy without a network. The container keeps running. {Codes}", rehearse: true),
        Start());

    private static Command List()
    {
        var machines = new MachineOptions(isNeeded: false);
        var command = machines.AddTo(new("list", "List the containers that can be upgraded, and other machines whose release ends."));
        command.Options.Add(Listing.Option);
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var all = await machines.Read(parsed, server, cancellation);
            var listed = all.Where(machine => HasNext(machine) || machine.Row.Facets is { Release.NeedsWork: true });
            Listing.For(parsed).Write(
                Releases, [.. listed.Select(machine => machine.Answer)],
                "No container can be upgraded, and no release is known to end soon.");
            return ExitCodes.Done;
        }));
        return command;
    }

    private static Command Plan(string name, string description, bool rehearse)
    {
        var machines = new MachineOptions(isNeeded: true);
        var command = machines.AddTo(new(name, description));
        var pauseHa = new PauseHaOption();
        if (rehearse)
        {
            command.Options.Add(pauseHa);
        }

        command.Options.Add(Listing.Option);
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var chosen = await machines.Read(parsed, server, cancellation);
            var pausesHa = rehearse && parsed.GetValue(pauseHa);
            var plans = await MakePlans(new(server, parsed, cancellation), TaskWait.OnStandardError(), chosen, rehearse, pausesHa);
            ReleaseResults.Write(Listing.For(parsed), plans);
            return ReleaseResults.ExitCode(plans, ReleaseResults.IsGood);
        }));
        return command;
    }

    private static Command Start()
    {
        var machines = new MachineOptions(isNeeded: true);
        var rehearse = new Option<bool>("--rehearse")
        {
            Description = "Try it on a copy first, and upgrade only where that has worked.",
            Arity = ArgumentArity.Zero,
        };
        var pauseHa = new PauseHaOption();
        var wait = new Option<bool>("--wait")
        {
            Description = "Wait for the end and show each result. With false, return once all have started or wait for their groups.",
            DefaultValueFactory = _ => true,
        };
        var keep = new Option<bool>("--keep-if-worse")
        {
            Description = "Do not roll back a container that is unhealthy afterwards: you will repair it. The snapshot is still made.",
            Arity = ArgumentArity.Zero,
        };
        var again = new Option<bool>("--again")
        {
            Description = "First release the hold that an earlier upgrade has left, as after a rollback. Your own holds stay.",
            Arity = ArgumentArity.Zero,
        };
        var later = LaterCommands.At("Upgrade at a later time, within 30 days");
        var command = machines.AddTo(new("start", $"Make the plan, show it, ask, and upgrade after a snapshot or backup. {Codes}"));
        command.Aliases.Add("upgrade");
        foreach (var option in new Option[] { rehearse, pauseHa, keep, again, later, TimeOption.Zone(), wait, Consent.Yes, Listing.Option })
        {
            command.Options.Add(option);
        }

        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            Consent.MustBePossible(parsed);
            var call = new Invocation(server, parsed, cancellation);
            var progress = TaskWait.OnStandardError();
            var start = later.Read(parsed);
            var pausesHa = pauseHa.Read(parsed, parsed.GetValue(rehearse));
            var chosen = await machines.Read(parsed, server, cancellation);
            if (parsed.GetValue(again))
            {
                await HoldCommands.ReleaseUpgradeHolds(server, chosen, cancellation);
            }

            var isKept = parsed.GetValue(keep);
            var plans = await MakePlans(call, progress, chosen, parsed.GetValue(rehearse), pausesHa);
            var ready = plans.Where(ReleaseResults.IsGood).ToArray();
            IReadOnlyList<TaskSeen> started = [];
            if (ready is not [])
            {
                // What will happen is no result: whoever reads json gets that alone.
                await Explain(call, new(progress.Screen, OutputForm.Table, null), plans, isKept);
                var when = start is null ? "now" : $"on {start.InWords()}";
                if (!Consent.IsGiven(parsed, $"Upgrade {Sentences.Some([.. ready.Select(plan => plan.Name)])} {when}?"))
                {
                    return ExitCodes.Failed;
                }

                var names = ready.ToDictionary(plan => plan.View.AgentId, plan => plan.Name);
                var batch = await TaskBatch.Start(server, UpgradeOrder(ready, start?.At, isKept), names, cancellation);
                if (start is not null)
                {
                    started = await batch.Targets(cancellation);
                    progress.Screen.Profile.Out.Writer.WriteLine(
                        Safe.Line($"It starts {when}. To cancel it: nannyctl task {batch.Id} --cancel"));
                }
                else if (parsed.GetValue(wait))
                {
                    var what = $"Upgrading {Wording.Count(ready.Length, "container")}";
                    started = await batch.ToItsEnd(progress, what, cancellation, withSteps: true);
                }
                else
                {
                    started = await batch.UntilBegun(cancellation);
                }
            }

            TaskSeen[] all = [.. plans.Except(ready).Concat(started).OrderBy(task => task.Name, StringComparer.OrdinalIgnoreCase)];
            ReleaseResults.Write(Listing.For(parsed), all);
            return ReleaseResults.ExitCode(all, task => ReleaseResults.IsGood(task) || !task.IsOver);
        }));
        return command;
    }

    private static bool HasNext(Machine machine) => machine.Guest?.UpgradeTo is not null;

    private static async Task<IReadOnlyList<TaskSeen>> MakePlans(
        Invocation call, TaskWait progress, IReadOnlyList<Machine> chosen, bool rehearse, bool pausesHa)
    {
        // A pattern takes in machines that nobody means. Where none has a next release, the server says why for each.
        if (chosen.Any(HasNext) && !chosen.All(HasNext))
        {
            var others = Sentences.Some([.. chosen.Where(machine => !HasNext(machine)).Select(machine => machine.Name)]);
            Sentences.Warn($"Only containers with Debian 11 or 12 are upgraded. Skipped: {others}.");
            chosen = [.. chosen.Where(HasNext)];
        }

        var plans = chosen.Where(machine => machine.IsSilent).Select(TaskSeen.Silent).ToList();
        var names = chosen.Where(machine => !machine.IsSilent).ToDictionary(machine => machine.Id, machine => machine.Name);
        if (names.Count > 0)
        {
            var order = Body.Of(new PatchRequest(Mode: ApiJson.WordOf(PatchMode.DryRun))
            {
                AgentIds = [.. names.Keys],
                Source = SourceName.Release,
                Rehearse = rehearse,
                PauseHa = pausesHa,
            });
            var batch = await TaskBatch.Start(call.Server, order, names, call.Cancellation);
            var what = $"{(rehearse ? "Rehearsing" : "Planning")} the upgrade of {Wording.Count(names.Count, "container")}";
            plans.AddRange(await batch.ToItsEnd(progress, what, call.Cancellation, withSteps: true));
        }

        return [.. plans.OrderBy(plan => plan.Name, StringComparer.OrdinalIgnoreCase)];
    }

    private static async Task Explain(Invocation call, Listing screen, IReadOnlyList<TaskSeen> plans, bool isKept)
    {
        ReleaseResults.Write(screen, plans);
        foreach (var plan in plans.Where(plan => ReleaseResults.IsGood(plan) && plan.Work is not WorkKind.ReleaseRehearsal))
        {
            screen.Say($"{plan.Name}: {await LastRehearsal(call, plan)}");
        }

        var ifUnhealthy = isKept
            ? "it is not rolled back. It is marked as unhealthy until you repair it or accept its state"
            : "it is not rolled back, unless its protection accepts the loss of data";
        screen.Say("A snapshot or backup is made first, and kept for at least 14 days. Services are interrupted during the upgrade. "
            + $"Then the container is stopped and started. If it is unhealthy afterwards, {ifUnhealthy}.");
    }

    private static async Task<string> LastRehearsal(Invocation call, TaskSeen plan)
    {
        var path = $"api/patches?agent_id={Uri.EscapeDataString(plan.View.AgentId)}&per_page={MostTasks}";
        var last = (await call.List<TaskView>(path)).Select(row => new TaskSeen(row)).FirstOrDefault(task =>
            StoredWork.IsOfRelease(task.Source)
            && (ReleaseLines.Took(task) is not null || task.Why is JobCode.RehearsalFailed or JobCode.RolledBack)
            && (ReleaseLines.TargetOf(task) is null || ReleaseLines.TargetOf(task) == ReleaseLines.TargetOf(plan)));
        if (last?.View.CompletedAt is not { } ended)
        {
            return "It was not tried on a copy. To do that first, add --rehearse.";
        }

        var day = Times.Exact(ended, TimeForm.Day);
        if (last.Why is JobCode.RolledBack)
        {
            return $"Warning: This upgrade was rolled back on {day}. To see why: nannyctl task {last.Id}";
        }

        if (ReleaseLines.IsPartlyTried(last))
        {
            return $"Warning: It was only partly tried on a copy on {day}. To see what was not: nannyctl task {last.Id}";
        }

        return last.IsGood
            ? $"It worked on a copy on {day}, and took {ReleaseLines.Took(last)}."
            : $"Warning: It failed on a copy on {day}. To see why: nannyctl task {last.Id}";
    }

    private static Body<PatchRequest> UpgradeOrder(TaskSeen[] plans, DateTimeOffset? start, bool isKept)
    {
        var order = PatchOptions.OfPlans(plans.ToDictionary(plan => plan.View.AgentId, plan => plan.Id!));
        return Body.Of(order with
        {
            Source = SourceName.Release,
            StartAt = start is { } at ? Times.ForServer(at) : null,
            Protection = isKept ? UpgradeRepairs.Keeping : null,
        });
    }
}
