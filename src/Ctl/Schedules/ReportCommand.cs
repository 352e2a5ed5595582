using System.CommandLine;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Ctl.Schedules;

/// <summary><c>nannyctl report</c>.</summary>
internal static class ReportCommand
{
    public static Command Build() => NamedThings.With(
        NamedThings.Plain("report", "Show the report of the last run: what is down, and what was repaired, updated and rebooted.", Show),
        Listing.Option);

    /// <summary>Prints a plan or a report.</summary>
    public static void Print(Invocation call, RunReport report)
    {
        Console.WriteLine(Safe.Line(report.Title));
        foreach (var line in report.Lines)
        {
            Console.WriteLine($"  {Safe.Line(line.Format(call.Server.Url.ToString().TrimEnd('/')))}");
        }
    }

    private static async Task<string?> Show(Invocation call)
    {
        var answer = await call.Get<LastReportView>("api/last-report");
        if (Listing.For(call.Parsed).Write(answer))
        {
            return null;
        }

        if (answer.Value.Report is not { } report)
        {
            return "No schedule has run yet. To see what is coming: nannyctl schedule preview";
        }

        Print(call, report);
        return null;
    }
}
