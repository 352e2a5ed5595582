using System.Diagnostics;

// YearTests at full size: a year of 200 guests with 12 kills, 20 nights of Debian's fixes on nodes, and 10,000 guests that are due at once.
// "year", "nodes" or "due" runs one of them.
var here = AppContext.BaseDirectory;
var repository = here[..here.LastIndexOf("/bench/", StringComparison.Ordinal)];
var figures = Path.GetTempFileName();
var tests = new Dictionary<string, string>
{
    ["year"] = "*.YearTests.Each_security*",
    ["nodes"] = "*.YearTests.Debians_fixes*",
    ["due"] = "*.YearTests.Guests_that*",
};
var start = new ProcessStartInfo(
    $"{repository}/tests/Api.Tests/bin/Release/net11.0/NannyOrleans.Api.Tests",
    ["--filter-method", .. args is [var only] ? [tests[only]] : tests.Values.ToArray()]);
start.Environment["NANNY_TEST_SIZE"] = "all";
start.Environment["NANNY_SCHEDULE_FIGURES"] = figures;
start.Environment["NANNY_TEST_PROGRAMS"] = $"{repository}/artifacts";
using var run = Process.Start(start)!;
await run.WaitForExitAsync();
Console.Write(await File.ReadAllTextAsync(figures));
File.Delete(figures);
return run.ExitCode;
