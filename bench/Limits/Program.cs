using NannyOrleans.Bench;
using NannyOrleans.Bench.Limits;

// The largest reports and calendars that a server allows, one process on SQLite under a limit of 512 MiB: the kernel ends it when it
// needs more. "reports" or "calendar" runs one part, and "--quick" a tenth of the sizes.
var tenths = args.Contains("--quick") ? 1 : 10;
if (!args.Contains("calendar"))
{
    await LargestReports.Measure(tenths);
}

if (!args.Contains("reports"))
{
    await FullCalendar.Measure(tenths);
}

Figures.Print();
