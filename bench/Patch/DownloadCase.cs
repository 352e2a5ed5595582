using System.Diagnostics;

namespace NannyOrleans.Bench.Patch;

/// <summary>
/// Large updates over a slow line, with and without a download before the window. Each contender runs once: the line decides its time.
/// </summary>
internal sealed class DownloadCase(LabHost host, Guests guests, LargeUpdates updates, Mirror mirror, int[] ids)
{
    public const double BitsPerSecond = 50e6;

    /// <param name="containers">How many are patched.</param>
    /// <param name="megabytes">The size of each container's updates.</param>
    /// <param name="atOnce">How many containers each contender installs in at a time.</param>
    public static async Task Run(int containers, int megabytes, int atOnce)
    {
        using var server = await BenchServer.Start(("Silo__GuestJobsAtOnce", $"{atOnce}"));
        await using var host = await LabHost.Up(containers, await Contenders.PythonBase());
        host.ChargeForCommands();
        await host.StartAgent(server, discoverySeconds: 300, metricsSeconds: 30);
        using var guests = new Guests(host, containers) { Server = new(server) };
        var updates = new LargeUpdates(host, guests, megabytes);
        await updates.Make();
        using var mirror = new Mirror(updates.Repository, BitsPerSecond);
        var ours = new Ours(server, host);
        await ours.Ready(containers);

        Figures.Say($"{containers} containers with {megabytes} MB each, {atOnce} at once, over {BitsPerSecond / 1e6} Mbit/s in all.");
        var others = new Contenders(host, guests.Directory, atOnce);
        await new DownloadCase(host, guests, updates, mirror, Guests.Ids(containers)).Measure(ours, others);
    }

    private async Task Measure(Ours ours, Contenders others)
    {
        var bare = await Whole("bare", others.Bare);
        var ansible = await Whole("ansible", others.AnsibleApt);

        await Reset();
        var before = await Time("ours, before the window", ours.Download);
        updates.MustBePending(ids);
        var window = await Time("ours, in the window", ours.Patch);
        updates.MustBeInstalled(ids, "ours");
        MustHaveDownloadedAll("ours", before.Bytes + window.Bytes);

        var direct = await Whole("ours, no download before", ours.Patch);

        Figures.AtMost("patch-download-window-over-bare", window.Seconds / bare.Seconds, "x", 0.5);
        Figures.AtMost("patch-download-window-over-ansible", window.Seconds / ansible.Seconds, "x", 0.25);
        Figures.AtMost("patch-download-none-before-over-bare", direct.Seconds / bare.Seconds, "x", 1.1);
        Figures.Exactly("patch-download-in-window", window.Bytes / 1e6, "MB", 0);
    }

    private async Task<Phase> Whole(string name, Func<int[], Task> patch)
    {
        await Reset();
        var phase = await Time(name, patch);
        updates.MustBeInstalled(ids, name);
        MustHaveDownloadedAll(name, phase.Bytes);
        return phase;
    }

    private Task Reset() => guests.Reset(ids.Length, waits: false, () => mirror.OfferTo(host, ids));

    private async Task<Phase> Time(string name, Func<int[], Task> work)
    {
        var began = Stopwatch.GetTimestamp();
        var busy = MachineCpu.BusySeconds();
        var sent = mirror.PackageBytes;
        await work(ids);
        var phase = new Phase(Stopwatch.GetElapsedTime(began).TotalSeconds, mirror.PackageBytes - sent);
        var cpu = MachineCpu.BusySeconds() - busy;
        Figures.Say($"{name,-24}  wall {phase.Seconds,6:F2} s  cpu {cpu,6:F2} s  {phase.Bytes / 1e6,6:F1} MB from the mirror");
        return phase;
    }

    // A contender that had its packages from anywhere else would be measured without the line.
    private void MustHaveDownloadedAll(string contender, long bytes)
    {
        var all = updates.BytesOfOne * ids.Length;
        if (bytes < all)
        {
            throw new InvalidOperationException($"{contender} got {bytes} of {all} bytes from the mirror.");
        }
    }

    private sealed record Phase(double Seconds, long Bytes);
}
