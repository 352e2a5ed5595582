using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Contracts.Alerts;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Alerts;

/// <summary><c>nannyctl mute</c> and <c>nannyctl alerts mute</c>.</summary>
internal static class MuteCommands
{
    private static readonly NamedThings Mutes = new("mute", under: "alerts/");

    public static Command Build()
    {
        var fields = new BodyOptions();
        var until = AddEndAndReason(fields);
        AlertSelection.AddOptions(fields);
        var list = NamedThings.With(NamedThings.Plain("list", "List mutes.", List), Listing.Option);
        var set = Mutes.Set(
            fields,
            async (call, name, path, spec, _) => $"{name} is saved. It lasts until {await Save(until, call, path, spec)}.",
            TimeOption.Zone());
        return CommandLine.Group("mute", "Mutes: alerts that are not sent for some time.", list, set, Mutes.Delete());
    }

    /// <summary>The command that mutes one alert.</summary>
    public static Command OfOneAlert(Argument<string> id)
    {
        var fields = new BodyOptions();
        var until = AddEndAndReason(fields);
        var command = NamedThings.Plain("mute", "Do not send one alert for some time. It stays in the list.", async call =>
        {
            var spec = new Body<MuteRequest>(fields.Read(call.Parsed));
            var open = await AlertCommands.Open(call);
            var found = ShortIds.Find(call.Parsed.GetRequiredValue(id), open.Select(AlertCommands.IdOf), "open alert");
            var alert = open.First(row => AlertCommands.IdOf(row) == found);
            spec[mute => mute.Key] = alert.Value.Key;
            var name = $"alert-{found[^6..].ToLowerInvariant()}";
            var end = await Save(until, call, $"{Mutes.Path}/{name}", spec);
            return $"The alert is muted until {end}. To end that earlier: nannyctl mute delete {name}";
        });
        command.Arguments.Add(id);
        command.Options.Add(TimeOption.Zone());
        return fields.AddTo(command);
    }

    /// <summary>The columns of the list.</summary>
    /// <param name="clusters">The names of the clusters.</param>
    /// <param name="open">The open alerts, whose texts stand for their keys.</param>
    public static Column<MuteView>[] Columns(ClusterNames clusters, IReadOnlyList<Alert> open) =>
    [
        new("name", row => row.Name) { IsWhole = true },
        new("until", row => row.Spec.Until) { Words = row => row.Value.Spec.Until is { } end ? Times.End(end) : null },
        new("reason", row => row.Spec.Reason) { Lines = 3 },
        new("by", row => row.Spec.By) { Rank = 1 },
        new("kinds", row => row.Spec.Kinds) { IsInTable = false },
        new("groups", row => row.Spec.Groups) { IsInTable = false },
        new("mutes") { Value = row => row.Value.About ?? What(row.Value.Spec, clusters, open), After = "name", Lines = 5 },
    ];

    private static TimeOption AddEndAndReason(BodyOptions fields)
    {
        var until = fields.Time(new("--until", "The last muted day, or the end", MomentRole.End), nameof(MuteRequest.Until));
        fields.Text("--reason", "Why, for others to read.", "TEXT", nameof(MuteRequest.Reason));
        return until;
    }

    /// <summary>Stores a mute, and gives its end in words.</summary>
    private static async Task<string> Save(TimeOption until, Invocation call, string path, JsonObject spec)
    {
        var saved = await call.Put<MuteView>(path, spec);
        return until.InWords(call.Parsed, saved.Value.Spec.Until!.Value);
    }

    private static async Task<string?> List(Invocation call)
    {
        var columns = Columns(await ClusterNames.Read(call.Server, call.Cancellation), (await AlertCommands.Open(call)).Values());
        return await call.List(Mutes.Path, columns, "No alert is muted.");
    }

    // A server of an earlier release has no words for a mute.
    private static string What(Mute mute, ClusterNames clusters, IReadOnlyList<Alert> open)
    {
        if (mute.Key is not { } key)
        {
            return AlertSelection.Words(mute, clusters);
        }

        var alert = open.FirstOrDefault(row => row.Key == key);
        return alert?.Text ?? $"one alert of kind {key.Split('/')[0]}, which is not open now";
    }
}
