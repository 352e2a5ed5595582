using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Schedules;

/// <summary>Says that the schedules are paused, by a user or because the server was restored from a backup.</summary>
internal static class PauseNotice
{
    /// <summary>Writes the notice beside a table. For other formats, only a restore is reported, on standard error.</summary>
    public static async Task Write(NannyServer server, Listing listing, CancellationToken cancellation)
    {
        Answer<PauseView> pause;
        try
        {
            pause = await server.Get<PauseView>("api/pause", cancellation);
        }
        catch (CtlFailure)
        {
            return; // a server of the first release has no schedules
        }

        if (pause.Value.Notice is not { } notice)
        {
            if (listing.IsTable && (pause.Value.PausedBy ?? pause.Value.Dates) is not null)
            {
                var end = pause.Value.PausedBy is { } user ? $"by {user}" : pause.Value.Dates;
                listing.Say($"Automatic updates are paused {end}. To resume them: nannyctl schedule resume");
            }

            return;
        }

        var text = $"{notice} Check the held packages and settings. Then run: nannyctl schedule resume";
        if (listing.IsTable)
        {
            listing.Say(text);
        }
        else
        {
            Console.Error.WriteLine(Safe.Line(text));
        }
    }
}
