using System.CommandLine;
using NannyOrleans.Contracts.Dependencies;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;

namespace NannyOrleans.Ctl.Protections;

/// <summary><c>nannyctl dependencies</c> and <c>nannyctl health-checks</c>.</summary>
internal static class DependencyCommands
{
    private static Column<DependencyView>[] Columns =>
    [
        new("dependent", row => row.Dependent.Name) { Title = "guest" },
        new("provider", row => row.Provider.Name) { Title = "depends on" },
        new("reason", row => row.Text),
    ];

    private static Column<HealthChecksView>[] CoverageColumns =>
    [
        new("checked", coverage => coverage.Checked),
        new("not_checked", coverage => coverage.NotChecked),
    ];

    public static IEnumerable<Command> Build() =>
    [
        CreateCommand("dependencies", "List the guests that a guest uses, and those that use it.", ShowDependencies),
        CreateCommand("health-checks", "List what the health checks of a guest cover, and what they do not.", ShowHealthChecks),
    ];

    private static Command CreateCommand(string name, string description, Func<Invocation, string, Task> show)
    {
        var guest = new Argument<string>("GUEST") { Description = "Its name or number.", HelpName = "GUEST" };
        guest.CompletionSources.Add(ServerNames.Machines);
        var command = NamedThings.Plain(name, description, async call =>
        {
            await show(call, $"api/agents/{Uri.EscapeDataString(call.Parsed.GetRequiredValue(guest))}/{name}");
            return null;
        });
        command.Arguments.Add(guest);
        return NamedThings.With(command, Listing.Option);
    }

    private static async Task ShowDependencies(Invocation call, string path)
    {
        var answer = await call.Get<GuestDependenciesView>(path);
        var listing = Listing.For(call.Parsed);
        if (listing.Write(answer))
        {
            return;
        }

        Answer<DependencyView>[] rows = [.. answer.Each(view => view.Providers), .. answer.Each(view => view.Dependents)];
        listing.Write(Columns, rows, "No use of another guest, or by one, was seen in the last two weeks.");
        if (answer.Value.StartupOrder is { } order)
        {
            listing.Say($"Its startup order in Proxmox is {order}, so it is updated before guests with a higher order or none.");
        }
    }

    private static async Task ShowHealthChecks(Invocation call, string path)
    {
        var answer = await call.Get<HealthChecksView>(path);
        var listing = Listing.For(call.Parsed);
        if (listing.Write(answer))
        {
            return;
        }

        if (!listing.IsTable)
        {
            listing.Write(CoverageColumns, [answer], none: null);
            return;
        }

        if (answer.Value.CheckedAt is not { } checkedAt)
        {
            listing.Say("It has not been checked yet. The first check runs before its next update or scheduled run.");
            return;
        }

        listing.Say($"As of {listing.When(checkedAt)}:");
        foreach (var line in answer.Value.Checked)
        {
            listing.Say($"Checked: {line}");
        }

        foreach (var line in answer.Value.NotChecked)
        {
            listing.Say($"Not checked: {line}");
        }
    }
}
