using System.CommandLine;
using NannyOrleans.Ctl.Alerts;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Compliance;

/// <summary><c>nannyctl compliance</c></summary>
internal static class ComplianceCommands
{
    private const string Path = "api/compliance";

    private static readonly string[] Formats = ["html", "csv", "json"];

    private static readonly DayOption Day = new("--day", MomentRole.Past, TimeZoneInfo.Utc)
    {
        Description = "The state at the end of this day in UTC, such as 2026-03-31. Default: now.",
    };

    private static Column<TrendDay>[] TrendColumns =>
    [
        new("day", row => row.Day),
        new("open", row => row.Open) { Title = "updates" },
        new("security", row => row.Security),
        new("overdue", row => row.Overdue) { Title = "machines overdue" },
        new("unchecked", row => row.Unchecked) { Title = "not checked" },
    ];

    public static Command Build() => CommandLine.Group(
        "compliance", "Show which machines get their updates in time, or save the report for an auditor.",
        Status(), Report(), Trend(), AlertCommands.Limits());

    private static Command Status()
    {
        var machines = new MachineOptions(isNeeded: false, asOption: true);
        var command = machines.AddTo(new(
            "status", "List machines, the worst first. Exit code 0: all are compliant. 3: one is overdue or not checked, or there is none.")
        {
            Day, Listing.Option,
        });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var report = await server.Get<ComplianceReport>(NannyServer.Address(Path, ("day", parsed.GetValue(Day))), cancellation);
            var chosen = machines.IsGiven(parsed) ? await machines.Read(parsed, server, cancellation) : null;
            var status = ComplianceStatus.Of(report, chosen);
            var listing = Listing.For(parsed);
            if (status.Rows.Count > 0 || !listing.IsTable)
            {
                listing.Write(ComplianceStatus.Columns, status.Rows, null);
            }

            listing.Say(status.Summary);
            return status.ExitCode;
        }));
        return command;
    }

    private static Command Report()
    {
        var file = new Argument<string>("FILE")
        {
            Description = "The file to write, such as report.html, report.csv or report.json. Use - for standard output.",
            HelpName = "FILE",
        };
        var format = new Option<string?>("--format")
        {
            Description = "html, csv or json. Default: by the file's name.",
            HelpName = "FORMAT",
        };
        format.CompletionSources.Add(Formats);
        var from = new DayOption("--from", MomentRole.Past, TimeZoneInfo.Utc)
        {
            Description = "The first day of the period. Default: it has 30 days.",
        };
        var cluster = new Option<string?>("--cluster") { Description = "Only this cluster, by name or id.", HelpName = "CLUSTER" };
        cluster.CompletionSources.Add(ServerNames.Clusters);
        var machine = new Option<string?>("--machine") { Description = "Only this machine, by name or id.", HelpName = "MACHINE" };
        machine.CompletionSources.Add(ServerNames.Machines);
        var details = new Option<bool>("--details")
        {
            Description = "With HTML: also list each installation and each single update.",
            Arity = ArgumentArity.Zero,
        };
        var command = NamedThings.Plain("report", "Save the report: HTML to print, CSV for a spreadsheet, or JSON.", async call =>
        {
            var parsed = call.Parsed;
            var name = parsed.GetRequiredValue(file);
            var chosen = parsed.GetValue(format) ?? Downloads.FormatOf(name, Formats)
                ?? throw CtlFailure.Usage("FILE: its name must end with .html, .csv or .json. For another name, add --format.");
            var address = NannyServer.Address(
                Path, ("format", chosen), ("day", parsed.GetValue(Day)), ("from", parsed.GetValue(from)),
                ("cluster", parsed.GetValue(cluster)), ("machine", parsed.GetValue(machine)),
                ("details", parsed.GetValue(details) ? "true" : null));
            if (chosen is "html")
            {
                await Downloads.Save(whole => SavedPage.Write(address, Download, whole), name, call.Cancellation);
            }
            else
            {
                await Downloads.Save(call.Server, address, name, call.Cancellation);
            }

            return null;

            Task Download(string path, Stream destination) => call.Server.Download(path, destination, call.Cancellation);
        });
        command.Arguments.Add(file);
        return NamedThings.With(command, format, Day, from, cluster, machine, details);
    }

    private static Command Trend()
    {
        var command = NamedThings.Plain(
            "trend", "List the pending updates of each of the last 90 days.",
            call => call.List($"{Path}/trend", TrendColumns, "No day is recorded yet."));
        return NamedThings.With(command, Listing.Option);
    }
}
