using System.Text.Json.Nodes;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Tasks;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Ctl.Protections;

/// <summary>Words the guests that can't have their protection, with the command for each choice that has one.</summary>
internal static class GapLines
{
    private const int MostGuests = 5;

    /// <summary>Prints that something is saved, and then the guests that can't have their protection.</summary>
    public static void Print(string saved, IEnumerable<Answer<ProtectionGap>> unprotected)
    {
        Console.WriteLine(Safe.Line(saved));
        foreach (var line in unprotected.SelectMany(Of))
        {
            Console.WriteLine(line);
        }
    }

    /// <summary>Says what can be done for each guest that was not updated because no snapshot or backup could be made.</summary>
    public static async Task AfterRefusals(NannyServer server, Listing listing, IEnumerable<TaskSeen> tasks, CancellationToken cancellation)
    {
        foreach (var task in tasks.Where(task => listing.IsTable && task.Why is JobCode.NoProtection).Take(MostGuests))
        {
            Answer<ProtectionView> protection;
            try
            {
                protection = await server.Get<ProtectionView>($"api/protections/{Uri.EscapeDataString(task.View.AgentId)}", cancellation);
            }
            catch (CtlFailure)
            {
                return; // the cause has been said
            }

            if (protection.Each(view => view.Unprotected) is [var gap])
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
    public static IEnumerable<string> Of(Answer<ProtectionGap> gap)
    {
        yield return Safe.Line(gap.Text(row => row.Message));
        foreach (var choice in gap.Each(row => row.Choices))
        {
            var text = choice.Value.Text;
            if (choice[row => row.Fields] is JsonObject fields)
            {
                var options = fields.Where(field => field.Value is not null).Select(field => $"--{field.Key} {field.Value}");
                text = Sentences.Join(text, $"Run: nannyctl protection set {gap.Value.Name} {string.Join(' ', options)}");
            }

            yield return $"  - {Safe.Line(text)}";
        }
    }
}
