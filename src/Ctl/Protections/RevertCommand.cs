using System.CommandLine;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Ctl.Tasks;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Protections;

/// <summary><c>nannyctl revert</c>.</summary>
internal static class RevertCommand
{
    private const int MostNamed = 20;

    private static readonly Option<string?> Update = new("--update")
    {
        Description = "The update's task, from --list. Default: the newest update that has the packages.",
        HelpName = "TASK",
    };

    private static readonly Option<bool> Force = new("--force")
    {
        Description = "Revert even if the update may have migrated data, or if a named package is risky to revert on a node.",
        Arity = ArgumentArity.Zero,
    };

    private static readonly Option<bool> List = new("--list")
    {
        Description = "Only show the machine's repairs, and the packages that can be reverted.",
        Arity = ArgumentArity.Zero,
    };

    private static Column<RevertibleUpdateView>[] Columns =>
    [
        new("update", row => row.Update) { IsWhole = true },
        new("at", row => row.At) { Time = TimeForm.Minute },
        new("until", row => row.Until) { Time = TimeForm.Minute },
        new("packages", row => row.Packages)
        {
            Words = row => string.Join(", ", row.Value.Packages.Select(package => package.Name)),
            Lines = 5,
        },
    ];

    public static Command Build()
    {
        var machine = new Argument<string>("MACHINE") { Description = "A guest, host or machine.", HelpName = "MACHINE" };
        machine.CompletionSources.Add(ServerNames.Machines);
        var packages = new Argument<string[]>("PACKAGE") { Description = "The packages to revert. Default: all.", HelpName = "PACKAGE" };
        var command = NamedThings.Plain("revert", "Revert packages to their previous versions, keeping all data.", async call =>
        {
            var name = call.Parsed.GetRequiredValue(machine);
            var path = $"api/agents/{Uri.EscapeDataString(name)}";
            var repairs = await call.Get<RepairsView>($"{path}/repairs");
            if (call.Parsed.GetValue(List))
            {
                Show(Listing.For(call.Parsed), repairs);
                return null;
            }

            var named = call.Parsed.GetValue(packages) ?? [];
            return await Revert(call, name, Choose(call, name, repairs.Value, named), named, call.Parsed.GetValue(Force));
        });
        command.Arguments.Add(machine);
        command.Arguments.Add(packages);
        return NamedThings.With(command, Update, Force, List, Consent.Yes, Listing.Option);
    }

    private static void Show(Listing listing, Answer<RepairsView> repairs)
    {
        if (listing.Write(repairs))
        {
            return;
        }

        if (repairs.Value.Isolation is { } isolation)
        {
            listing.Say(isolation.Text);
        }

        foreach (var step in repairs.Value.Steps)
        {
            listing.Say($"{Wording.Capital(step.Step)}: {step.Text}");
        }

        listing.Write(Columns, [.. repairs.Each(view => view.Updates)], "No update can be reverted now.");
    }

    private static string Describe(RevertiblePackageView package) =>
        $"  {package.Name} {package.Installed} -> {(package.Previous is "" ? "its previous version" : package.Previous)}";

    private static string ExplainNoMatch(RepairsView repairs, string update, string[] packages)
    {
        var updates = repairs.Updates.Where(one => one.Update.EndsWith(update, StringComparison.OrdinalIgnoreCase)).ToArray();
        if (updates is [])
        {
            return update is "" ? "No update has saved versions." : $"--update: {Safe.Line(update)} is not an update with saved versions.";
        }

        if (packages.Except(updates.SelectMany(one => one.Packages).Select(package => package.Name)).FirstOrDefault() is { } missing)
        {
            return $"No previous version of {Safe.Line(missing)} is saved: it is new, was not updated, or has been reverted already.";
        }

        return "These packages belong to different updates, so revert them one at a time.";
    }

    private static RevertibleUpdateView Choose(Invocation call, string name, RepairsView repairs, string[] packages)
    {
        var wanted = call.Parsed.GetValue(Update) ?? string.Empty;
        var update = repairs.Updates.FirstOrDefault(one => one.Update.EndsWith(wanted, StringComparison.OrdinalIgnoreCase)
            && !packages.Except(one.Packages.Select(package => package.Name)).Any());
        if (update is null)
        {
            throw new CtlFailure($"{ExplainNoMatch(repairs, wanted, packages)} To see what can be reverted: nannyctl revert {name} --list");
        }

        return update;
    }

    /// <summary>Asks for consent, reverts and waits for the result.</summary>
    internal static async Task<string> Revert(
        Invocation call, string name, RevertibleUpdateView update, string[] packages, bool isForced, string? ifRefused = null)
    {
        var path = $"api/agents/{Uri.EscapeDataString(name)}";
        var chosen = update.Packages.Where(package => packages is [] ? package.Risk is null : packages.Contains(package.Name)).ToArray();
        foreach (var risky in update.Packages.Where(package => packages is [] && package.Risk is not null).GroupBy(package => package.Risk))
        {
            var names = Wording.FirstOf([.. risky.Select(package => package.Name)], MostNamed);
            await Console.Error.WriteLineAsync(Safe.Line($"Left out, unless you name them and use --force: {names}. {risky.Key}"));
        }

        await Console.Error.WriteLineAsync("These packages are reverted and held, together with any that must match their versions:");
        var lines = Wording.FirstOf([.. chosen.Select(package => Safe.Line(Describe(package)))], MostNamed, "\n");
        await Console.Error.WriteLineAsync(lines);
        if (!Consent.IsGiven(call.Parsed, $"Their services may be restarted. Revert them on {name}?"))
        {
            throw new CtlFailure($"Nothing was reverted on {name}.");
        }

        var request = new RevertRequest
        {
            Update = update.Update,
            Packages = packages is [] ? null : packages,
            Force = isForced ? true : null,
        };
        var started = new TaskSeen(await call.Post<TaskView>($"{path}/revert", Body.Of(request)));
        var tasks = await TaskWait.OnStandardError().ForAll(
            $"Reverting on {name}", () => TaskSeen.Read(call.Server, "operations", [started], call.Cancellation), call.Cancellation);
        if (!tasks[0].IsGood)
        {
            var advice = tasks[0].Why is JobCode.NotRevertible ? ifRefused : null;
            throw new CtlFailure($"{name}: {tasks[0].Trouble}\n{advice}".TrimEnd());
        }

        string[] reverted = [.. (tasks[0].View.Evidence?.Repair?.Reverted ?? []).Select(package => package.Name)];
        return $"Reverted on {name}, and held until newer versions appear: {Wording.FirstOf(reverted, MostNamed)}.";
    }
}
