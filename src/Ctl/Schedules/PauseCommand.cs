using System.CommandLine;
using NannyOrleans.Contracts.Freezes;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Schedules;

/// <summary><c>nannyctl schedule pause</c>.</summary>
internal static class PauseCommand
{
    private const string Path = "api/pause";

    public static Command Build()
    {
        var until = new TimeOption("--until", "Default: until you resume. The last paused day, or the end", MomentRole.PeriodEnd)
        {
            IsZoneStored = true,
        };
        return NamedThings.With(NamedThings.Plain("pause", "Pause all schedules.", call => Run(call, until)), until, TimeOption.Zone());
    }

    private static async Task<string?> Run(Invocation call, TimeOption until)
    {
        if (until.Read(call.Parsed) is not { } end)
        {
            return await call.Do(HttpMethod.Put, Path, "All schedules are paused.");
        }

        var range = new Body<FreezeSpec>([]);
        FreezeRange.Write(range, from: null, end, until.ZoneOf(call.Parsed));
        var last = Uri.EscapeDataString($"{range[spec => spec.Until]}");
        var zone = Uri.EscapeDataString($"{range[spec => spec.TimeZone]}");
        await call.Do(HttpMethod.Put, $"{Path}?until={last}&time_zone={zone}", string.Empty);

        // An older server doesn't know the end.
        var pause = (await call.Server.Get<PauseView>(Path, call.Cancellation)).Value;
        return pause.PausedBy is null ? $"Automatic updates are paused {pause.Dates}." : "All schedules are paused until you resume them.";
    }
}
