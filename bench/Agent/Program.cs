using System.Diagnostics;
using System.Globalization;
using NannyOrleans.Bench;

// What the agent costs its host: CPU at the default intervals, memory idle and after 2,000 jobs. Beside it, on the same machine in the same
// minutes, prometheus-node-exporter, which people run on every host without a thought, scraped as often as the agent measures.
const int Containers = 20;
const int Jobs = 2000;
const string Script =
    """
    #!/bin/sh
    # A guest's side of a dry run that finds one update: what is measured is the agent, not a package manager.
    [ "$1" = exec ] || exit 1
    cat >/dev/null
    echo 'nanny-patch: started' >&2
    echo '{"mode":"dry-run","packages":[{"name":"nginx","from":"1.18.0","to":"1.24.0","security":true,"origin":"Debian-Security"}],"kept_back":[],"held":[],"removed":[],"failed":[],"reboot_required":false,"warnings":[]}'
    """;
var window = TimeSpan.FromSeconds(double.Parse(Environment.GetEnvironmentVariable("AGENT_SECONDS") ?? "630", CultureInfo.InvariantCulture)); // two discoveries and their half minutes

using var exporter = Launcher.Start(new ProcessStartInfo("setpriv", ["--pdeathsig", "KILL", $"{BenchServer.Repository}/artifacts/node-exporter/usr/bin/prometheus-node-exporter", "--web.listen-address=127.0.0.1:19100"]) { RedirectStandardError = true });
_ = exporter.StandardError.BaseStream.CopyToAsync(Stream.Null);
try
{
    using var server = await BenchServer.Start();
    await using var host = await LabHost.Up(Containers);
    await host.StartAgent(server, discoverySeconds: 300, metricsSeconds: 30);
    var guests = await Running(server);

    using var scrape = new HttpClient();
    var before = Agent(host);
    var began = Stopwatch.StartNew();

    // Both heaps grow and shrink between collections, so both programs are read at each tick, and their medians count.
    var samples = new List<(ProcessCost Agent, ProcessCost Exporter)>();
    using (var tick = new PeriodicTimer(TimeSpan.FromSeconds(30)))
    {
        while (began.Elapsed < window)
        {
            await scrape.GetStringAsync("http://127.0.0.1:19100/metrics");
            await tick.WaitForNextTickAsync();
            samples.Add((Agent(host), ProcessCost.Of(exporter.Id)));
        }
    }

    var idleTime = began.Elapsed;
    var perHour = (Agent(host).CpuSeconds - before.CpuSeconds) / idleTime.TotalHours;
    var idle = Figures.Median(samples.Select(sample => sample.Agent.RssMiB));
    var beside = Figures.Median(samples.Select(sample => sample.Exporter.RssMiB));
    var idleAnonymous = Figures.Median(samples.Select(sample => sample.Agent.AnonymousMiB));
    var besideAnonymous = Figures.Median(samples.Select(sample => sample.Exporter.AnonymousMiB));

    var filesOfAgent = ResidentFiles(host.AgentPid);
    var filesOfExporter = ResidentFiles(exporter.Id);

    host.Replace("pct", Script);
    await Patch(server, guests, Jobs);
    var worked = Agent(host);
    var binary = new FileInfo($"{BenchServer.Repository}/artifacts/agent/nannyagent").Length / 1048576.0;
    Figures.Say($"{Containers} containers, {idleTime.TotalSeconds:F0} s at the default intervals: {perHour:F1} s of CPU an hour");
    Figures.Say($"agent: {idle:F1} MiB idle, {worked.RssMiB:F1} MiB after {Jobs} jobs, {worked.PeakMiB:F1} MiB at most");
    Figures.Say($"node-exporter: {beside:F1} MiB");
    Figures.Say($"without pages of files: agent {idleAnonymous:F1} MiB, node-exporter {besideAnonymous:F1} MiB");
    Figures.Say($"pages of files, in MiB: agent {filesOfAgent}");
    Figures.Say($"  node-exporter {filesOfExporter}");
    Figures.AtMost("agent-cpu", perHour, "seconds-an-hour", 60);

    // Regression ceilings, about a tenth above the recorded 1.49 and 1.33.
    Figures.Ceiling("agent-idle-over-node-exporter", idle / beside, "x", 1.65);
    Figures.Ceiling("agent-after-jobs-over-idle", worked.RssMiB / idle, "x", 1.5);

    Figures.AtMost("agent-binary", binary, "MiB", 12);
}
finally
{
    exporter.Kill();
}

Figures.Print();

static ProcessCost Agent(LabHost host) => ProcessCost.Of(host.AgentPid);

// Names the files of which half a MiB or more is in memory.
static string ResidentFiles(int pid)
{
    var kibibytes = new Dictionary<string, int>();
    var file = "";
    foreach (var words in File.ReadLines($"/proc/{pid}/smaps").Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)))
    {
        if (!words[0].EndsWith(':'))
        {
            file = words is [_, _, _, _, _, ['/', ..] path, ..] ? Path.GetFileName(path) : "";
        }
        else if (file is not "" && words[0] is "Rss:" or "Anonymous:")
        {
            var size = int.Parse(words[1], CultureInfo.InvariantCulture);
            kibibytes[file] = kibibytes.GetValueOrDefault(file) + (words[0] is "Rss:" ? size : -size);
        }
    }

    var large = kibibytes.Where(entry => entry.Value >= 512).OrderByDescending(entry => entry.Value);
    return string.Join(", ", large.Select(entry => FormattableString.Invariant($"{entry.Key} {entry.Value / 1024.0:F1}")));
}

static async Task<string[]> Running(BenchServer server)
{
    while (true)
    {
        var rows = await server.Get("/api/agents?filter=" + Uri.EscapeDataString("proxmox_type=='lxc'&&status=='running'&&os!=null"));
        if (rows.GetArrayLength() is Containers)
        {
            return [.. rows.EnumerateArray().Select(row => row.GetProperty("id").GetString()!)];
        }

        await Task.Delay(200);
    }
}

static async Task Patch(BenchServer server, string[] guests, int jobs)
{
    var waiting = new Queue<string>();
    for (var job = 0; job < jobs; job++)
    {
        using var answer = await server.Http.PostAsJsonAsync("/api/patches", new { agent_id = guests[job % guests.Length], mode = "dry-run" });
        answer.EnsureSuccessStatusCode();
        waiting.Enqueue((await answer.Content.ReadFromJsonAsync<Dictionary<string, object?>>())!["operation_id"]!.ToString()!);
        if (waiting.Count > 100)
        {
            await Ended(server, waiting.Dequeue());
        }
    }

    while (waiting.TryDequeue(out var last))
    {
        await Ended(server, last);
    }
}

static async Task Ended(BenchServer server, string operation)
{
    while (true)
    {
        switch ((await server.Get($"/api/patches/{operation}")).GetProperty("status").GetString())
        {
            case "succeeded":
                return;
            case "pending" or "running":
                await Task.Delay(50);
                break;
            case var other:
                throw new InvalidOperationException($"Operation {operation} {other}.");
        }
    }
}
