using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Tasks;

namespace NannyOrleans.Ctl.Schedules;

/// <summary>Prints what a run would install, and until when it can be approved.</summary>
internal static class RunPlan
{
    public static async Task Print(Invocation call, JsonObject run)
    {
        var waiting = run["targets"]!.AsArray().Where(target => Listing.Plain(target!["status"]) is "waiting");
        foreach (var target in waiting)
        {
            foreach (var line in await LinesOf(call, target!))
            {
                Console.WriteLine(line);
            }
        }

        var summary = run["run"]!;
        if (Listing.Plain(summary["status"]) is "awaiting-approval")
        {
            Console.WriteLine($"Its window opens at {Time(summary["start"])}.");
            Console.WriteLine($"Without approval by {Time(summary["end"])} the run is skipped.");
        }
    }

    private static async Task<IEnumerable<string>> LinesOf(Invocation call, JsonNode target)
    {
        JsonObject? plan = null;
        if (target["plan"] is { } id)
        {
            plan = await call.Get<JsonObject>($"api/patches/{id}");
        }

        var check = new TaskSeen(plan ?? []);
        var title = check.Source is null ? $"{target["name"]}:" : $"{target["name"]} ({check.Source}):";
        var lines = PlanLines.Of(check).DefaultIfEmpty("no packages").Concat(ReleaseLines.Of(check));
        return lines.Select(line => $"  {Safe.Line(line)}").Prepend(Safe.Line(title));
    }

    private static string Time(JsonNode? value) => Times.Exact(Times.Read(value)!.Value, TimeForm.Minute);
}
