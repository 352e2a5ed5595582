using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;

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

        var installed = (plan?["packages"]?.AsArray() ?? []).Select(package => Change(package!));
        var removed = (plan?["packages_removed"]?.AsArray() ?? []).Select(package => $"{package} is removed");
        var changes = installed.Concat(removed).DefaultIfEmpty("no packages");
        return changes.Select(change => $"  {Safe.Line(change)}").Prepend(Safe.Line($"{target["name"]}:"));
    }

    private static string Change(JsonNode package)
    {
        var change = $"{package["name"]} {Listing.Plain(package["from"]) ?? "(new)"} -> {package["to"]}";
        return Listing.Plain(package["security"]) is "true" ? $"{change} (security)" : change;
    }

    private static string Time(JsonNode? value) => Times.Exact(Times.Read(value)!.Value, TimeForm.Minute);
}
