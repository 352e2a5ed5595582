using System.Diagnostics;
using System.Globalization;
using NannyOrleans.Bench;
using NannyOrleans.Bench.Dispatch;
using NannyOrleans.Bench.Patch;

// Compares NannyOrleans (real server, native agent, lab) with loops over `pct exec` and with Ansible. Every Proxmox command costs one
// second of CPU, whoever runs it. docs/development/testing.md describes the cases.
var only = Environment.GetEnvironmentVariable("PATCH_CASE");
var sunday = new SundayCase(Setting("PATCH_DOWNLOAD_CONTAINERS", 20), Setting("PATCH_DOWNLOAD_MB", 30));
if (Environment.GetEnvironmentVariable("PATCH_AGAINST") is { } other)
{
    await (only is "sunday" ? sunday.CompareWith(other) : Comparison.Run(other));
    Figures.Print();
    return;
}

const int AtOnce = 10;
int[] sizes = [.. (Environment.GetEnvironmentVariable("PATCH_CONTAINERS") ?? "10").Split(',').Select(size => int.Parse(size, CultureInfo.InvariantCulture))];
var rounds = int.Parse(Environment.GetEnvironmentVariable("PATCH_ROUNDS") ?? "3", CultureInfo.InvariantCulture);

(string Name, Func<Task> Run)[] cases =
[
    ("small", SmallPackages),
    ("downloads", () => DownloadCase.Run(Setting("PATCH_DOWNLOAD_CONTAINERS", 20), Setting("PATCH_DOWNLOAD_MB", 30), AtOnce)),
    ("sunday", sunday.Run),
    ("check", CheckCase.Run),
];
if (only is not null && cases.All(one => one.Name != only))
{
    throw new InvalidOperationException($"PATCH_CASE is none of {string.Join(", ", cases.Select(one => one.Name))}.");
}

foreach (var (_, run) in cases.Where(one => only is null || one.Name == only))
{
    await run();
}

Figures.Print();

static int Setting(string name, int usual) =>
    Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : usual;

async Task SmallPackages()
{
    using var server = await BenchServer.Start(("Silo__GuestJobsAtOnce", AtOnce.ToString(CultureInfo.InvariantCulture)));
    await using var host = await LabHost.Up(sizes[^1], await Contenders.PythonBase());
    host.ChargeForCommands();
    await host.StartAgent(server, discoverySeconds: 300, metricsSeconds: 30);
    using var guests = new Guests(host, sizes[^1]) { Server = new(server) };
    var ours = new Ours(server, host);
    var all = new Contenders(host, guests.Directory, AtOnce);
    await ours.Ready(sizes[^1]);

    Figures.Say($"{AtOnce} containers at once for us (Silo:GuestJobsAtOnce), for Ansible (forks) and for the bare loop (xargs -P).");
    Figures.Say($"Ansible is {await all.AnsibleVersion()}. 'apt' is how people use it: the module of that name and facts, with Ansible's own settings, in containers that have Python. It is spared ssh:");
    Figures.Say($"its connection is lxc-attach. 'raw' is the least it can do: a line for a shell on the host, no module and no facts.");
    Figures.Say($"One pct exec takes {await all.PctSeconds() * 1000:F0} ms here. Only Ansible's 'apt' doesn't pay for it.");
    Figures.Say($"CPU: what all cores of this machine were busy with, by /proc/stat, from the start of a run to its end.");

    Contender[] contenders = [new("ours", ours.Patch), new("bare", all.Bare), new("ansible", all.AnsibleApt), new("raw", all.AnsibleRaw), new("sequential", all.Sequential)];
    var first = new Ours(server, host);
    await first.Ready(sizes[^1]);
    await Round([new("ours", first.Patch)], guests, sizes[0], waits: false, []);
    Figures.Say($"Just started, the server takes {first.Server / first.Patched * 1000:F0} ms of CPU for each guest of its first batch.");
    Figures.Say($"The server has done this before, as one that runs for days has: {await Warm(server):F0} operations of generated agents, so that its code is compiled.");
    await Round(contenders[..4], guests, sizes[0], waits: false, []); // warm: code compiled, scripts fetched, files in memory
    for (var warm = 0; warm < 2; warm++)
    {
        await Round(contenders[..1], guests, sizes[0], waits: false, []); // and what generated agents never do: their output followed, their guests looked at again
    }

    await guests.Reset(sizes[0], waits: false);
    var commands = await ours.CountCalls(() => ours.Patch(Guests.Ids(sizes[0])), sizes[0]);
    guests.MustBePatched(sizes[0], contenders[0].Name);

    await BesideBare(server, host, guests, ours, all, sizes[0]);
    foreach (var waits in (bool[])[false, true])
    {
        foreach (var size in sizes)
        {
            // Turn and turn about: whoever is first in one round is last in another. The sequential loop of what waits has hardly anything to vary.
            var (runs, times) = (new List<Run>(), Rounds(waits));
            for (var round = 0; round < times; round++)
            {
                var now = contenders[..(waits && round > 0 ? 4 : 5)];
                await Round([.. now.Skip(round % now.Length), .. now.Take(round % now.Length)], guests, size, waits, runs);
            }

            Report(runs, size, waits, contenders);
            Figures.Say($"of ours, for each guest: {ours.Server / ours.Patched * 1000:F0} ms of CPU in the server's process, {ours.Agent / ours.Patched * 1000:F0} ms in the agent's");
        }
    }

    Figures.Exactly("patch-pve-commands", commands, "per-guest-patch", 1);
}

static async Task BesideBare(BenchServer server, LabHost host, Guests guests, Ours ours, Contenders all, int size)
{
    var ids = Guests.Ids(size);
    var ratio = await Pairs.Ratio(
        $"{size} containers", Setting("PATCH_PAIRS", 7), () => guests.Reset(size, waits: false),
        () => Patch(ours.Patch), () => Patch(all.Bare));
    Figures.Ceiling($"patch-{size}-cpu-ours-over-bare", ratio, "x", 1.15);
    await ProgramCosts.Compare(server, host, size, () => guests.Reset(size, waits: false), () => ours.Patch(ids), () => all.Bare(ids));

    async Task Patch(Func<int[], Task> way)
    {
        await way(ids);
        guests.MustBePatched(size, "One of a pair");
    }
}

// The fewer the longer they take: both cases are to end within 15 minutes.
int Rounds(bool waits) => waits ? (rounds + 1) / 2 : rounds;

// New, nearly all of the server's time goes into compiling itself, whatever it is asked.
static async Task<double> Warm(BenchServer server)
{
    await using var load = await Load.Of(server);
    var length = TimeSpan.FromSeconds(20);
    return await load.AtOnce(64, length) * length.TotalSeconds;
}

static async Task Round(IEnumerable<Contender> contenders, Guests guests, int size, bool waits, List<Run> runs)
{
    foreach (var contender in contenders)
    {
        await guests.Reset(size, waits);
        var (began, busy) = (Stopwatch.GetTimestamp(), MachineCpu.BusySeconds());
        await contender.Patch(Guests.Ids(size));
        runs.Add(new(contender.Name, Stopwatch.GetElapsedTime(began).TotalSeconds, MachineCpu.BusySeconds() - busy));
        guests.MustBePatched(size, contender.Name);
    }
}

static void Report(List<Run> runs, int size, bool waits, Contender[] contenders)
{
    var kind = waits ? "waiting" : "cpu";
    foreach (var (name, _) in contenders)
    {
        var own = runs.Where(run => run.Name == name).ToArray();
        Figures.Say($"{size} containers, {kind,-7}  {name,-10}  wall {Wall(name),6:F2} s  cpu {Figures.Median(own.Select(run => run.Cpu)),6:F2} s  (medians of {own.Length}; wall {own.Min(run => run.Wall):F2} to {own.Max(run => run.Wall):F2})");
    }

    if (waits)
    {
        Figures.Ceiling($"patch-{size}-{kind}-ours-over-bare", Wall("ours") / Wall("bare"), "x", 1.15);
        Figures.AtLeast($"patch-{size}-{kind}-sequential-over-ours", Wall("sequential") / Wall("ours"), "x", 4);
    }
    else
    {
        Figures.AtLeast($"patch-{size}-{kind}-ansible-over-ours", Wall("ansible") / Wall("ours"), "x", 2.5);
    }

    double Wall(string name) => Figures.Median(runs.Where(run => run.Name == name).Select(run => run.Wall));
}

/// <summary>One way to patch.</summary>
internal sealed record Contender(string Name, Func<int[], Task> Patch);

/// <summary>One time it was done.</summary>
internal sealed record Run(string Name, double Wall, double Cpu);
