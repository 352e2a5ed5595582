using System.CommandLine;
using System.Linq.Expressions;
using NannyOrleans.Contracts.Agents;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Machines;

/// <summary><c>nannyctl edit</c></summary>
internal static class EditCommand
{
    public static Command Build()
    {
        var machine = new Argument<string>("MACHINE") { Description = "Its name or number.", HelpName = "MACHINE" };
        machine.CompletionSources.Add(ServerNames.Machines);
        var paidUntil = new DayOption("--paid-support-until", MomentRole.End)
        {
            Description = "The last day of paid support for the release that it runs now, such as 2030-04-30. 'none' removes it.",
            HelpName = "DATE",
            OtherWord = "none",
        };
        var updateImage = new Option<bool>("--update-image")
        {
            Description = "Update the packages of a container that was made from an image. 'false' ends that.",
        };
        var tags = new Option<string>("--set-tags")
        {
            Description = "Its tags beside those from Proxmox VE, with commas. 'none' removes them.",
            HelpName = "TAGS",
        };
        var notes = Text("--notes", "TEXT", "Notes for others to read. 'none' removes them.");
        var family = Text("--family", "FAMILY", "Update it as this family, such as debian. 'none' detects it again.");
        var vmAgent = Text("--vm-agent", "AGENT", "The agent inside this VM, by name or id. 'none' removes the link.");
        var policy = Text("--policy", "POLICY", "Its update policy: automatic, report-only or ignored.");
        policy.CompletionSources.Add("automatic", "report-only", "ignored");
        var agentless = new Option<bool>("--agentless")
        {
            Description = "An older way to update this VM through its QEMU guest agent. Use: nannyctl guest-agent allow",
        };
        var command = new Command("edit", "Change a machine's update policy, tags, notes or paid support.")
        {
            machine, policy, tags, paidUntil, updateImage, agentless, notes, family, vmAgent,
        };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var body = new Body<AgentChanges>([]);
            (Expression<Func<AgentChanges, object?>> Field, string Label, Option<string> Option)[] texts =
            [
                (changes => changes.Notes, "Notes", notes),
                (changes => changes.PlatformFamily, "Family", family),
                (changes => changes.VmAgent, "Agent", vmAgent),
                (changes => changes.UpdatePolicy, "Update policy", policy),
            ];
            if (parsed.GetValue(paidUntil) is { } day)
            {
                body[changes => changes.PaidSupportUntil] = day is "none" ? null : day;
            }

            if (parsed.GetResult(updateImage) is { Implicit: false })
            {
                body[changes => changes.UpdateImage] = parsed.GetValue(updateImage);
            }

            if (parsed.GetResult(agentless) is { Implicit: false })
            {
                body[changes => changes.AgentlessVm] = parsed.GetValue(agentless);
            }

            if (parsed.GetValue(tags) is { } list)
            {
                var each = list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
                body[changes => changes.Tags] = list is "none" ? null : Body.List(each);
            }

            foreach (var (field, _, option) in texts)
            {
                if (parsed.GetValue(option) is { } value)
                {
                    body[field] = value is "none" ? null : value;
                }
            }

            if (body.Document.Count is 0)
            {
                throw CtlFailure.Usage("Name something to change. For the options, run: nannyctl edit --help");
            }

            var path = $"api/agents/{Uri.EscapeDataString(parsed.GetRequiredValue(machine))}";
            var name = new Machine(await server.Patch<AgentRow>(path, body, cancellation)).Name;
            if (server.HasSaidNotice)
            {
                body.Remove(changes => changes.AgentlessVm); // the guest settings overrule it
                body.Remove(changes => changes.UpdatePolicy); // or a tag does
            }

            foreach (var sentence in Changes(name, body))
            {
                Console.WriteLine(Safe.Line(sentence));
            }

            foreach (var (field, label, _) in texts.Prepend((changes => changes.Tags, "Tags", tags)))
            {
                if (body.Has(field))
                {
                    Console.WriteLine(Safe.Line($"{label} of {name}: {Listing.Plain(body[field]) ?? "not set"}"));
                }
            }

            return ExitCodes.Done;
        }));
        return command;
    }

    private static Option<string> Text(string name, string helpName, string description) =>
        new(name) { Description = description, HelpName = helpName };

    private static IEnumerable<string> Changes(string name, Body<AgentChanges> saved)
    {
        if (saved.Has(changes => changes.PaidSupportUntil))
        {
            var day = saved[changes => changes.PaidSupportUntil];
            yield return day is null ? $"{name} has no paid support." : $"{name} has paid support until {Listing.Plain(day)}.";
        }

        if (saved[changes => changes.UpdateImage]?.GetValue<bool>() is { } isUpdated)
        {
            yield return isUpdated ? $"{name} is updated like any other container." : $"{name} is not updated.";
        }

        if (saved[changes => changes.AgentlessVm]?.GetValue<bool>() is { } isAgentless)
        {
            yield return $"{name} is {(isAgentless ? "now" : "not")} updated through its QEMU guest agent.";
        }
    }
}
