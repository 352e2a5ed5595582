using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Campaigns;

/// <summary>Rolling updates that start later: <c>--at</c>, <c>planned</c> and <c>cancel</c>.</summary>
internal static class LaterCommands
{
    private const string Path = "api/campaigns/planned";

    /// <summary>The option <c>--at</c>.</summary>
    public static TimeOption At(string what) => new("--at", $"{what}, such as 03:00 for the next such time, or", MomentRole.Start);

    /// <summary>Adds the time of the start to a request, if there is one.</summary>
    public static JsonObject With(JsonObject body, Moment? at)
    {
        if (at is not null)
        {
            new Body<LaterCampaignRequest>(body)[request => request.StartAt] = Times.ForServer(at.At);
        }

        return body;
    }

    public static Command Planned()
    {
        var command =
            new Command("planned", "List the rolling updates that start later, and those that could not start.") { Listing.Option };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var names = await ClusterNames.Read(server, cancellation);
            Column<PlannedCampaign>[] columns =
            [
                new("cluster") { Value = row => names.Of(row.Value.Cluster.Value) },
                new("start", row => row.StartAt) { Time = TimeForm.Minute },
                new("status", row => row.Status),
                new("id", row => row.Id) { IsWhole = true, Rank = 1 },
                new("reason", row => row.Reason) { Rank = 2 },
            ];
            var all = await server.List<PlannedCampaign>(Path, cancellation);
            Listing.For(parsed).Write(columns, all, none: "No rolling update is planned.");
            return ExitCodes.Done;
        }));
        return command;
    }

    public static Command Cancel(Argument<string> cluster)
    {
        var id = new Argument<string?>("ID") { Description = "Which one, if several are planned.", Arity = ArgumentArity.ZeroOrOne };
        var command = new Command("cancel", "Cancel a rolling update that has not started yet.") { cluster, id };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var path = $"api/clusters/{Uri.EscapeDataString(parsed.GetValue(cluster)!)}";
            var found = (await server.Get<ClusterOverview>(path, cancellation)).Value;
            var all = (await server.List<PlannedCampaign>(Path, cancellation)).Values();
            var meant = all.Where(planned => planned.Cluster == found.Id && IsMeant(planned, parsed.GetValue(id))).ToArray();
            if (meant is [])
            {
                throw new CtlFailure($"No such rolling update of {found.Name} is planned. To stop one that runs, use end.");
            }

            if (meant is not [var only])
            {
                var lines = meant.Select(planned => $"{Times.Exact(planned.StartAt, TimeForm.Minute)}  {planned.Id}");
                throw CtlFailure.Usage($"Several are planned for {found.Name}. Name one by its id:\n{string.Join('\n', lines)}");
            }

            await server.Do(HttpMethod.Post, $"{Path}/{Uri.EscapeDataString(only.Id.Value)}/cancel", null, cancellation);
            var start = Times.Exact(only.StartAt, TimeForm.Minute);
            Console.WriteLine(Safe.Line($"The rolling update of {found.Name} on {start} is cancelled."));
            return ExitCodes.Done;
        }));
        return command;

        static bool IsMeant(PlannedCampaign planned, string? id) =>
            id is null ? planned.Status is PlannedStatus.Waiting : planned.Id.Value == id;
    }

    /// <summary>A line for each planned rolling update of a cluster, or of all.</summary>
    public static async Task<IEnumerable<string>> Lines(NannyServer server, string? cluster, CancellationToken cancellation)
    {
        PlannedCampaign[] all;
        try
        {
            all = (await server.List<PlannedCampaign>(Path, cancellation)).Values();
        }
        catch (CtlFailure failure)
        {
            return [$"Planned rolling updates are not known: {failure.Message}"];
        }

        if (all is [])
        {
            return [];
        }

        var names = await ClusterNames.Read(server, cancellation);
        return all.Where(planned => cluster is null || cluster == planned.Cluster.Value || cluster == NameOf(planned)).Select(Line);

        string NameOf(PlannedCampaign planned) => names.Of(planned.Cluster.Value);

        string Line(PlannedCampaign planned)
        {
            var status = planned.Status is PlannedStatus.Waiting ? "Planned" : "Not started";
            return $"{status}: {NameOf(planned)} on {Times.Exact(planned.StartAt, TimeForm.Minute)}. {planned.Reason}".TrimEnd();
        }
    }
}
