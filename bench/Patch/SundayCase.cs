using System.Diagnostics;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Bench.Patch;

/// <summary>
/// A Sunday with default settings: the updates were downloaded ahead, and each container gets a snapshot, health checks and a service
/// restart. The bare loop downloads in its window and does none of that. Afterwards, two containers get a bad update.
/// </summary>
internal sealed class SundayCase(int containers, int megabytes)
{
    private const int LoopAtOnce = 10;

    // The update replaces its program.
    private const string Service = """
        until systemctl is-system-running | grep -qx "running\|degraded"; do sleep 0.2; done
        mkdir -p /usr/share/lab-web
        cp /bin/sleep /usr/share/lab-web/server
        printf "[Service]\nExecStart=/usr/share/lab-web/server infinity\n[Install]\nWantedBy=multi-user.target\n" \
            >/etc/systemd/system/shop.service
        systemctl -q enable --now shop
        """;

    private const string RunsNewCode = """test "$(readlink /proc/$(systemctl show -P MainPID shop)/exe)" = /usr/share/lab-web/server""";

    private readonly int[] ids = Guests.Ids(containers);

    public async Task Run()
    {
        Figures.Say($"{containers} containers with systemd and {megabytes} MB each, over {DownloadCase.BitsPerSecond / 1e6} Mbit/s.");
        ProgramCosts own = new(), other = new();
        var bare = await Window(clone: null, other);
        var ours = await Window(BenchServer.Repository, own, countsCommands: true);
        ProgramCosts.Say(own, other);
        Figures.AtMost("patch-sunday-by-default-over-bare", ours / bare, "x", 0.5);
    }

    /// <summary>Compares the CPU time with that of another version, in an order that cancels a drift in the machine's speed.</summary>
    /// <param name="clone">A clone of the other version, with its server and agent in <c>artifacts</c>.</param>
    public async Task CompareWith(string clone)
    {
        Figures.Say($"{containers} containers with systemd and {megabytes} MB each: the other version, ours twice, and the other again.");
        ProgramCosts own = new(), other = new();
        await Window(clone, other);
        await Window(BenchServer.Repository, own);
        await Window(BenchServer.Repository, own);
        await Window(clone, other);
        ProgramCosts.Say(own, other, "other");
        Figures.AtMost("patch-sunday-cpu-ours-over-other", own.Total / other.Total, "x", 0.8);
    }

    // Without a clone, the bare loop does the updates.
    private async Task<double> Window(string? clone, ProgramCosts costs, bool countsCommands = false)
    {
        var isOurs = clone is not null;
        using var server = await BenchServer.Start([$"{clone ?? BenchServer.Repository}/artifacts/api/nanny-api"]);
        await using var host = await LabHost.UpWithSystemd(ids);
        using var guests = new Guests(host, containers);
        var others = new Contenders(host, guests.Directory, LoopAtOnce);
        var updates = new LargeUpdates(host, guests, megabytes);
        await updates.Make();

        // Nobody waits for the download before the window, so it need not be slow here.
        using var mirror = new Mirror(updates.Repository, isOurs ? double.PositiveInfinity : DownloadCase.BitsPerSecond);
        await others.InEach(ids, Service);
        await mirror.OfferTo(host, ids);
        if (!isOurs)
        {
            return await Measure($"the bare loop, {LoopAtOnce} at once", () => others.Bare(ids));
        }

        var ours = new Ours(server, host);
        var setup = new DefaultSetup(server);
        await host.AddBackupJob();
        await host.StartAgent(server, discoverySeconds: 300, metricsSeconds: 30, clone);
        await ours.Ready(containers);
        await setup.Apply();
        await ours.Download(ids);
        var downloadedAhead = mirror.PackageBytes;
        var window = 0.0;
        var commands = await ours.CountCalls(RunSunday, containers);
        var snapshots = host.CallsSoFar().Count(call => call.StartsWith("pct snapshot", StringComparison.Ordinal));
        var downloaded = mirror.PackageBytes - downloadedAhead;
        if (snapshots != containers || downloaded > 0)
        {
            throw new InvalidOperationException($"The window had {snapshots} snapshots, and downloaded {downloaded} bytes.");
        }

        if (countsCommands)
        {
            Figures.AtMost("patch-protected-pve-commands", commands, "per-update", 3);
            await updates.MakeBad();
            await CountBadUpdate(ours, setup, ids[0], JobCode.Reverted);
            await CountBadUpdate(ours, setup, ids[1], JobCode.RolledBack);
        }

        await others.InEach(ids, RunsNewCode);
        return window;

        async Task RunSunday()
        {
            var version = clone == BenchServer.Repository ? "ours" : "other";
            window = await Measure($"{version}, with default settings", () => setup.RunSchedule(containers));
            await setup.WaitForSecondHealthChecks(countsCommands ? ids : []);
        }

        async Task<double> Measure(string name, Func<Task> work)
        {
            updates.MustBePending(ids);
            host.ChargeForCommands();
            await Shell.Run("sync", host);
            var sent = mirror.PackageBytes;
            var watch = new Stopwatch();
            await costs.Add(server, host, containers, async () =>
            {
                watch.Start();
                await work();
                watch.Stop();
            });
            var seconds = watch.Elapsed.TotalSeconds;
            Figures.Say($"{name,-32}  wall {seconds,6:F2} s  {(mirror.PackageBytes - sent) / 1e6,6:F1} MB from the mirror");
            updates.MustBeInstalled(ids, name);
            return seconds;
        }
    }

    private static async Task CountBadUpdate(Ours ours, DefaultSetup setup, int vmid, string repair)
    {
        Figures.Say($"A bad update that is {repair}:");
        Figures.AtMost($"patch-{repair}-pve-commands", await ours.CountCalls(InstallAndRepair, guests: 1), "per-update", 8);

        async Task InstallAndRepair()
        {
            await setup.InstallBadUpdate(vmid, mayRevert: repair is JobCode.Reverted, repair);
            await setup.WaitForSecondHealthChecks([vmid]);
        }
    }
}
