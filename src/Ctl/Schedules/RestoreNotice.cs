using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Schedules;

/// <summary>Says that the server was restored from a backup, until a person resumes its schedules.</summary>
internal static class RestoreNotice
{
    /// <summary>Writes the notice, if there is one: below a table, and else to standard error.</summary>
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
            return;
        }

        var text = $"{notice} Check the held packages and settings. Then run: nannyctl schedule resume";
        if (listing.IsTable)
        {
            listing.Say(text);
        }
        else
        {
            await Console.Error.WriteLineAsync(Safe.Line(text));
        }
    }
}
