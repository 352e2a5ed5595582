using System.Diagnostics;
using System.Globalization;
using NannyOrleans.Bench;
using NannyOrleans.Bench.Campaign;
using NannyOrleans.Bench.Homelab;
using NannyOrleans.Browsing;
using NannyOrleans.Chaos.Tests;
using NannyOrleans.Tests.Support;

// A homelab with everything switched on. Its published server and that server's backup share one memory limit without swap, as in a small
// container, so the kernel ends them when they need more. Hosts, agents, the browser and the webhook are outside of it.
var limitMiB = int.Parse(Environment.GetEnvironmentVariable("HOMELAB_MIB") ?? "256", CultureInfo.InvariantCulture);
var program = $"{BenchServer.Repository}/artifacts/api/nanny-api";

using var webhook = new Webhook(Port.Free());
using var limit = new MemoryLimit(limitMiB);
using var server = await BenchServer.Start(
    limit.CommandWithHiddenLimit(program), ("Silo__UpdateChecks", "daily"),
    ("Advisories__DebianUrl", ""), ("Advisories__UbuntuUrl", ""), ("Advisories__AlpineUrl", ""), ("Advisories__ExploitedUrl", ""));
await using var lab = await CampaignLab.Up(server, HomelabDay.Hosts, HomelabDay.Containers);
await using var chromium = await Chromium.Start();
var day = new HomelabDay(server, lab, webhook, chromium);

(string Name, Func<Task> Run)[] steps =
[
    ("groups, protection and a notification target", day.SaveSettings),
    ("automatic checks", day.AwaitChecks),
    ("a dashboard that stays open", day.OpenDashboard),
    ("advisories, and their alert at the target", day.ImportAdvisories),
    ("a schedule with snapshots, and pages beside it", () => Task.WhenAll(day.RunSchedule(), day.VisitPages())),
    ("compliance reports", day.ReadReports),
    ("a backup", () => day.BackUp(limit.CommandWithHiddenLimit(program))),
    ("all pages again", day.VisitPages),
];
var done = 0;
foreach (var (name, run) in steps)
{
    var watch = Stopwatch.StartNew();
    try
    {
        await run();
    }
    catch (Exception failure)
    {
        // Each step needs those before it.
        Figures.Say($"{name}: failed. {failure.Message}");
        break;
    }

    done++;
    Figures.Say($"{name}: {watch.Elapsed.TotalSeconds:F0} s, at most {limit.PeakMiB:F0} MiB so far");
}

Figures.Say($"{HomelabDay.Hosts} hosts, {HomelabDay.Containers} containers, hidden limit {limitMiB} MiB");
Figures.Say($"at most {limit.PeakMiB:F0} MiB, without cached files"); // no figure: the limit caps it, so it could not be missed
Figures.Exactly("homelab-steps-not-done", steps.Length - done, "steps", 0);
Figures.Print();
