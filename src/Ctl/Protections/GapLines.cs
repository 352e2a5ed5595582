using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Tasks;

namespace NannyOrleans.Ctl.Protections;

/// <summary>Words the guests that can't have their protection, with the command for each choice that has one.</summary>
internal static class GapLines
{
    private const int MostGuests = 5;

    /// <summary>Prints that something is saved, and then the <c>unprotected</c> guests of the answer.</summary>
    public static void Print(string saved, JsonNode answer)
    {
        Console.WriteLine(Safe.Line(saved));
        foreach (var line in (answer["unprotected"] as JsonArray ?? []).OfType<JsonObject>().SelectMany(Of))
        {
            Console.WriteLine(line);
        }
    }

    /// <summary>Says what can be done for each guest that was not updated because no snapshot or backup could be made.</summary>
    public static async Task AfterRefusals(NannyServer server, Listing listing, IEnumerable<TaskSeen> tasks, CancellationToken cancellation)
    {
        foreach (var task in tasks.Where(task => listing.IsTable && task.Why is "no-protection").Take(MostGuests))
        {
            JsonObject protection;
            try
            {
                protection = await server.Get<JsonObject>($"api/protections/{Uri.EscapeDataString(task.Machine)}", cancellation);
            }
            catch (CtlFailure)
            {
                return; // the cause has been said
            }

            if (protection["unprotected"] is JsonArray and [JsonObject gap])
            {
                listing.Say($"The choices for {task.Name}:");
                foreach (var choice in Of(gap).Skip(1))
                {
                    listing.Say(choice);
                }
            }
        }
    }

    /// <summary>The message of one guest, and below it a line for each choice.</summary>
    public static IEnumerable<string> Of(JsonObject gap)
    {
        yield return Safe.Line(Listing.Plain(gap["message"]));
        foreach (var choice in (gap["choices"] as JsonArray ?? []).OfType<JsonObject>())
        {
            var text = Listing.Plain(choice["text"]);
            if (choice["fields"] is JsonObject fields)
            {
                var options = fields.Where(field => field.Value is not null).Select(field => $"--{field.Key} {field.Value}");
                text = Sentences.Join(text, $"Run: nannyctl protection set {gap["name"]} {string.Join(' ', options)}");
            }

            yield return $"  - {Safe.Line(text)}";
        }
    }
}
