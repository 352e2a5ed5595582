using System.Diagnostics;

namespace NannyOrleans.Bench.Patch;

/// <summary>
/// A window as people have it: the updates were downloaded before, and each container gets a snapshot, probes, and the restart of a
/// service that runs old code. The bare loop downloads, and does none of that. Proxmox VE's commands are the lab's.
/// </summary>
internal sealed class SundayCase(int containers, int megabytes)
{
    private const int LoopAtOnce = 10;
    private const int UsualAtOnce = 4;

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
        var bare = await Window($"the bare loop, {LoopAtOnce} at once", LoopAtOnce, isOurs: false, other);
        var ours = await Window($"ours, {LoopAtOnce} at once", LoopAtOnce, isOurs: true, own);
        var usual = await Window($"ours, {UsualAtOnce} at once as by default", UsualAtOnce, isOurs: true, own);
        ProgramCosts.Say(own, other);
        Figures.AtMost("patch-sunday-over-bare", ours / bare, "x", 0.25);
        Figures.AtMost("patch-sunday-by-default-over-bare", usual / bare, "x", 0.25);
    }

    private async Task<double> Window(string name, int atOnce, bool isOurs, ProgramCosts costs)
    {
        using var server = await BenchServer.Start(("Silo__GuestJobsAtOnce", $"{atOnce}"));
        await using var host = await LabHost.UpWithSystemd(ids);
        using var guests = new Guests(host, containers);
        var others = new Contenders(host, guests.Directory, atOnce);
        var updates = new LargeUpdates(host, guests, megabytes);
        await updates.Make();

        // Nobody waits for the download before the window, so it need not be slow here.
        using var mirror = new Mirror(updates.Repository, isOurs ? double.PositiveInfinity : DownloadCase.BitsPerSecond);
        await others.InEach(ids, Service);
        await mirror.OfferTo(host, ids);
        var ours = new Ours(server, host);
        if (isOurs)
        {
            await host.StartAgent(server, discoverySeconds: 300, metricsSeconds: 30);
            await ours.Ready(containers);
            await ours.Download(ids);
        }

        updates.MustBePending(ids);
        await Shell.Run("sync", host);
        var sent = mirror.PackageBytes;
        var seconds = 0.0;
        await costs.Add(server, host, containers, async () =>
        {
            var began = Stopwatch.GetTimestamp();
            await (isOurs ? ours.PatchProtected(ids) : others.Bare(ids));
            seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        });
        var downloaded = mirror.PackageBytes - sent;
        Figures.Say($"{name,-32}  wall {seconds,6:F2} s  {downloaded / 1e6,6:F1} MB from the mirror");
        updates.MustBeInstalled(ids, name);
        if (isOurs)
        {
            await others.InEach(ids, RunsNewCode);
            var snapshots = host.CallsSoFar().Count(call => call.StartsWith("pct snapshot", StringComparison.Ordinal));
            if (snapshots != containers || downloaded > 0)
            {
                throw new InvalidOperationException($"The window had {snapshots} snapshots, and downloaded {downloaded} bytes.");
            }
        }

        return seconds;
    }
}
