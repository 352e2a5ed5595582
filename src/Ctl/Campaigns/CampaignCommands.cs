using System.CommandLine;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Readers;
using Spectre.Console;

namespace NannyOrleans.Ctl.Campaigns;

/// <summary><c>nannyctl rolling-update ...</c>, which is also called <c>campaign</c>.</summary>
internal static class CampaignCommands
{
    private static readonly Argument<string> Cluster = new("CLUSTER") { Description = "The cluster: its id, or its name where only one has it." };

    /// <summary>What csv has of each node of a plan.</summary>
    private static Column<NodePlan>[] PlanColumns =>
    [
        new("node", row => row.Node),
        new("pending_updates", row => row.PendingUpdates),
        new("reboot_required", row => row.RebootRequired),
        new("can_be_rebooted", row => row.CanBeRebooted),
        new("votes_without", row => row.VotesWithout),
    ];

    public static Command Build()
    {
        Cluster.CompletionSources.Clear();
        Cluster.CompletionSources.Add(ServerNames.Clusters);
        var command = new Command("rolling-update", "Update a cluster node by node, without losing quorum.");
        command.Aliases.Add("campaign");
        command.Subcommands.Add(PlanIt());
        command.Subcommands.Add(Start());
        command.Subcommands.Add(Watch());
        command.Subcommands.Add(List());
        command.Subcommands.Add(Change(
            "pause", "Pause a rolling update at its next check. A node that is being drained stays in maintenance mode until it goes on."));
        command.Subcommands.Add(Change("resume", "Resume a rolling update after a pause or halt, and try again what failed."));
        var end = Change("end", "End a rolling update. Nothing new begins, and guests and maintenance mode are put back.", route: "abort");
        end.Aliases.Add("abort");
        command.Subcommands.Add(end);
        command.Subcommands.Add(Approve());
        command.Subcommands.Add(Skip());
        command.Subcommands.Add(SkipHost());
        command.Subcommands.Add(LaterCommands.Planned());
        command.Subcommands.Add(LaterCommands.Cancel(Cluster));
        return command;
    }

    private static Command PlanIt()
    {
        const string Description = "Show what a rolling update would do: updates, reboots and downtime. Changes nothing. "
            + "Exit code 3: it could not be started.";
        var order = new OrderOptions();
        var at = LaterCommands.At("Name the freezes for a start at this time");
        var command = order.AddTo(new("plan", Description) { Cluster, at, TimeOption.Zone(), Listing.Option });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var body = LaterCommands.With(order.Request(parsed), at.Read(parsed));
            await at.SayOnStandardError(parsed);
            await order.WindowEnd.SayOnStandardError(parsed);
            var plan = await server.Post<CampaignPlan>($"{Path(parsed)}/plan", body, cancellation);
            var listing = Listing.For(parsed);
            if (listing.IsTable)
            {
                AnsiConsole.Console.Write(PlanView.Of(plan, AnsiConsole.Profile.Width));
            }
            else if (!listing.Write(plan))
            {
                listing.Write(PlanColumns, plan.Each(answer => answer.Nodes), none: null);
            }

            return plan.Value.Refusal is null ? ExitCodes.Done : ExitCodes.NotAll;
        }));
        return command;
    }

    private static Command Start()
    {
        const string Description = "Start a rolling update and watch it. In a terminal and without --mode, it shows the plan and asks. "
            + "Exit code 0: all done, 3: it halted, was ended or skipped a node.";
        var order = new OrderOptions();
        var at = LaterCommands.At("Start later, within 30 days");
        var detach = new Option<bool>("--detach") { Description = "Print the rolling update's id and do not wait." };
        var command = order.AddTo(new("start", Description) { Cluster, at, TimeOption.Zone(), detach, Consent.Yes });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var later = at.Read(parsed);

            // Scripts have always run this without --yes, so it is not refused where nobody can answer.
            if (Consent.CanAsk && !Console.IsOutputRedirected && !order.HasMode(parsed) && !parsed.GetValue(Consent.Yes))
            {
                var request = LaterCommands.With(order.Request(parsed), later);
                var plan = await server.Post<CampaignPlan>($"{Path(parsed)}/plan", request, cancellation);
                AnsiConsole.Console.Write(PlanView.Of(plan, AnsiConsole.Profile.Width));
                if (!Consent.Ask($"{(later is null ? "Start" : "Schedule")} this rolling update of {parsed.GetValue(Cluster)}?"))
                {
                    return ExitCodes.Failed;
                }
            }

            if (later is { } start)
            {
                var body = LaterCommands.With(order.Request(parsed), start);
                var planned = await server.Post<PlannedCampaign>($"{Path(parsed)}/planned", body, cancellation);
                SayPlanned(planned.Value, parsed.GetValue(Cluster)!, start.Zone, onlyId: parsed.GetValue(detach));
                return ExitCodes.Done;
            }

            await order.WindowEnd.SayOnStandardError(parsed);
            var id = (await server.Post<CampaignView>(Path(parsed), order.Request(parsed), cancellation)).Value.Id.Value;
            if (parsed.GetValue(detach))
            {
                Console.WriteLine(Safe.Line(id));
                return ExitCodes.Done;
            }

            return await new CampaignWatch(server, AnsiConsole.Console, parsed.GetValue(Cluster)!, id).Run(cancellation);
        }));
        return command;
    }

    private static void SayPlanned(PlannedCampaign planned, string cluster, TimeZoneInfo zone, bool onlyId)
    {
        if (onlyId)
        {
            Console.WriteLine(Safe.Line(planned.Id.Value));
            return;
        }

        Console.WriteLine(Safe.Line($"The rolling update of {cluster} starts on {TimeWords.Moment(planned.StartAt, zone)}."));
        Console.WriteLine($"Nodes that would not be done by {TimeWords.Moment(planned.WindowEnd, zone)} are skipped.");
        Console.WriteLine(Safe.Line($"To cancel it: nannyctl rolling-update cancel {cluster}"));
    }

    private static Command Watch()
    {
        var id = Id();
        const string Description = "Watch a rolling update until it ends or halts. "
            + "Exit code 0: all done, 3: it halted, was ended or skipped a node.";
        var command = new Command("watch", Description) { Cluster, id };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
            await new CampaignWatch(server, AnsiConsole.Console, parsed.GetValue(Cluster)!, await Which(server, parsed, id, cancellation)).Run(cancellation)));
        return command;
    }

    private static Command List()
    {
        var cluster = new Argument<string?>("CLUSTER") { Description = "The cluster: its id, or its name where only one has it; all without it.", Arity = ArgumentArity.ZeroOrOne };
        cluster.CompletionSources.Add(ServerNames.Clusters);
        var command = new Command("list", "List the newest 100 rolling updates.") { cluster, Listing.Option };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var named = parsed.GetValue(cluster);
            var names = named is null ? await ClusterNames.Read(server, cancellation) : null;
            var campaigns = await server.List<CampaignView>(named is null ? "api/campaigns" : PathOf(named), cancellation);
            var listing = Listing.For(parsed);
            listing.Write(ListColumns(names, listing.IsTable), campaigns, none: null);
            if (!listing.IsTable)
            {
                return ExitCodes.Done;
            }

            foreach (var halted in campaigns.Values().Where(campaign => campaign.Status is CampaignStatus.Halted))
            {
                listing.Say($"{halted.Id}: {halted.Reason}"); // a cell may have cut that off
            }

            foreach (var line in await LaterCommands.Lines(server, named, cancellation))
            {
                listing.Say(line);
            }

            return ExitCodes.Done;
        }));
        return command;
    }

    // A person reads names before ids. Programs keep the order of the columns that they know.
    private static Column<CampaignView>[] ListColumns(ClusterNames? names, bool isTable)
    {
        var id = new Column<CampaignView>("campaign", row => row.Id) { Title = "id", IsWhole = true };
        Column<CampaignView>[] cluster = names is null ? [] : [new("cluster") { Value = row => names.Of(row.Value.Cluster.Value) }];
        Column<CampaignView>[] progress =
        [
            new("status", row => row.Status) { Words = CampaignWords.StatusOf },
            new("started", row => row.StartedAt) { Time = TimeForm.Minute, Rank = 1 },
            new("ended", row => row.EndedAt) { Time = TimeForm.Minute, Rank = 2 },
            new("nodes") { Value = row => HostsDone(row.Value.Nodes), Title = "hosts", Rank = 3 },
        ];
        var reason = new Column<CampaignView>("reason", row => row.Reason) { Title = string.Empty, Rank = 4 };
        return isTable ? [.. cluster, .. progress, reason, id] : [id, .. progress, .. cluster, reason];
    }

    private static string HostsDone(IReadOnlyList<NodeProgress> hosts) =>
        $"{hosts.Count(host => host.Step is NodeStep.Done)} of {hosts.Count} done";

    private static Command Change(string verb, string description, string? route = null)
    {
        var id = Id();
        var command = new Command(verb, description) { Cluster, id };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var path = $"{Path(parsed)}/{await Which(server, parsed, id, cancellation)}/{route ?? verb}";
            return Say(await server.Post<CampaignView>(path, null, cancellation));
        }));
        return command;
    }

    private static Command Approve()
    {
        const string Description =
            "Approve the reboot of a node that waits for it. After --by-hand: go on, your work on the node is done.";
        var node = new Argument<string>("HOST") { Description = "The node that may be rebooted, or on which your work is done." };
        var id = Id();
        var command = new Command("approve", Description) { Cluster, node, id };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server => Say(await server.Post<CampaignView>(
            $"{Path(parsed)}/{await Which(server, parsed, id, cancellation)}/approve",
            Body.Of(new ApproveRequest(parsed.GetValue(node))),
            cancellation))));
        return command;
    }

    private static Command Skip()
    {
        var guest = new Argument<string>("GUEST") { Description = "The guest: its name, number or id." };
        var id = Id();
        var command = new Command("skip", "Go on without the guest that has halted a rolling update.") { Cluster, guest, id };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var path = $"{Path(parsed)}/{await Which(server, parsed, id, cancellation)}/skip";
            var campaign = await server.Post<CampaignView>(path, Body.Of(new SkipRequest(parsed.GetValue(guest))), cancellation);
            Console.WriteLine(Safe.Line($"{parsed.GetValue(guest)} is skipped."));
            if (campaign.Value.HaltedAt is [_, ..] others)
            {
                var names = string.Join(", ", others.Select(other => other.Name));
                Console.WriteLine(Safe.Line($"It is still halted at {names}. Skip those too, or resume it to try them again."));
                return ExitCodes.Done;
            }

            return Say(campaign);
        }));
        return command;
    }

    private static Command SkipHost()
    {
        var host = new Argument<string>("HOST") { Description = "The node at which it has halted." };
        var id = Id();
        var command =
            new Command("skip-host", "Go on without the node that has halted a rolling update, if that is safe.") { Cluster, host, id };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var path = $"{Path(parsed)}/{await Which(server, parsed, id, cancellation)}/skip-host";
            var campaign = await server.Post<CampaignView>(path, Body.Of(new SkipHostRequest(parsed.GetValue(host))), cancellation);
            Console.WriteLine(Safe.Line($"{parsed.GetValue(host)} is skipped."));
            return Say(campaign);
        }));
        return command;
    }

    private static int Say(Answer<CampaignView> campaign)
    {
        Console.WriteLine(Safe.Line($"Rolling update {campaign.Value.Id} is {CampaignWords.StatusOf(campaign)}. {campaign.Value.Reason}"));
        if (campaign.Value.HeldHost is { } held)
        {
            Console.WriteLine(Safe.Line(held.Text));
        }

        return ExitCodes.Done;
    }

    private static Argument<string?> Id() =>
        new("ID") { Description = "The rolling update; the newest without it.", Arity = ArgumentArity.ZeroOrOne };

    private static string Path(ParseResult parsed) => PathOf(parsed.GetValue(Cluster)!);

    private static string PathOf(string cluster) => $"api/clusters/{Uri.EscapeDataString(cluster)}/campaigns";

    private static async Task<string> Which(NannyServer server, ParseResult parsed, Argument<string?> id, CancellationToken cancellation) => parsed.GetValue(id) is { } named
        ? Uri.EscapeDataString(named)
        : await server.List<CampaignView>($"{Path(parsed)}?limit=1", cancellation) is [var newest, ..]
            ? newest.Value.Id.Value
            : throw new CtlFailure($"Cluster {parsed.GetValue(Cluster)} never had a rolling update.");
}
