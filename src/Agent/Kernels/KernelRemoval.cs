using NannyOrleans.Agent.Linux;

namespace NannyOrleans.Agent.Kernels;

/// <summary>Removes kernels with apt, and nothing that is not in its plan. It goes by dpkg's state, so it may be repeated.</summary>
/// <param name="run">Runs a command as root on the node.</param>
internal sealed class KernelRemoval(Func<string[], Task<ProgramEnd>> run)
{
    private const string ReadSaved = """
        for file in /var/cache/nannyorleans/previous/*/packages/"$1"_*.deb; do [ ! -f "$file" ] || echo "$file"; done
        """;

    private static readonly string[] Install =
    [
        "apt-get", "-q", "-y", "--allow-downgrades", "--no-install-recommends", "-o", "APT::Get::AutomaticRemove=false",
        "-o", "APT::Get::AutoRemove=false", "-o", "DPkg::Lock::Timeout=600", "-o", "Dpkg::Options::=--force-confold", "install",
    ];

    /// <summary>Lists the kernel packages that dpkg has, in whatever state; empty when it can't be asked.</summary>
    public async Task<KernelPackage[]> ListInstalled()
    {
        const string Format = "Package: ${Package}\\nVersion: ${Version}\\nStatus: ${Status}\\nDepends: ${Depends}\\n\\n";
        var end = await run(["dpkg-query", "-W", "-f", Format, "proxmox-*", "pve-*"]);
        return [.. KernelPackage.Parse(end.Output).Where(package => package.State is not ("not-installed" or "config-files"))];
    }

    /// <summary>Says why kernels can't be removed without losing a metapackage; null when they can.</summary>
    public async Task<string?> FindObstacle(IReadOnlyCollection<string> releases)
    {
        var installed = await ListInstalled();
        return KernelRemovalPlan.Create(releases, installed, await ListAvailable(installed)).Obstacle;
    }

    /// <summary>Removes them. Returns why that has failed; null when they are gone.</summary>
    public async Task<string?> Remove(IReadOnlyCollection<string> releases, string running)
    {
        if (releases.Contains(running))
        {
            return $"kernel {running} is running";
        }

        var installed = await ListInstalled();
        var plan = KernelRemovalPlan.Create(releases, installed, await ListAvailable(installed));
        if (plan.Obstacle is not null || plan.Removals.Count is 0)
        {
            return plan.Obstacle;
        }

        var simulation = await run([.. Install, "-s", .. plan.Arguments]);
        if (simulation.Problem is not null)
        {
            return DescribeFailure(simulation);
        }

        if (plan.FindUnplanned(simulation.Output) is { } other)
        {
            return $"apt would also change {other}";
        }

        var automatic = (await run(["apt-mark", "showauto"])).Output.Split('\n');
        var end = await run([.. Install, .. plan.Arguments]);
        if (end.Error.Contains("dpkg was interrupted", StringComparison.Ordinal))
        {
            await run(["dpkg", "--force-confold", "--configure", "-a"]); // it fails at the bad kernel, but empties dpkg's journal
            end = await run([.. Install, .. plan.Arguments]);
        }

        // GRUB doesn't read the file system's journal, so only the second sync keeps a power cut from bringing back the old menu.
        await run(["sh", "-c", "sync -f /boot && sync -f /boot"]);

        // apt marks what it is asked to install as wanted by hand, and an old series would then never be removed.
        if (plan.Downgrades.Select(package => package.Name).Intersect(automatic).ToArray() is [_, ..] marked)
        {
            await run(["apt-mark", "auto", .. marked]);
        }

        return (await ListInstalled()).Any(package => releases.Contains(package.Release)) ? DescribeFailure(end) : null;
    }

    private static string DescribeFailure(ProgramEnd end)
    {
        var ofApt = end.Error.Split('\n').FirstOrDefault(line => line.StartsWith("E: ", StringComparison.Ordinal));
        return ofApt is null ? PlainText.Of(end.Problem ?? "it is still installed", 400).TrimEnd('.') : QuotedOutput.Of(ofApt);
    }

    private async Task<List<KernelPackage>> ListAvailable(KernelPackage[] installed)
    {
        var available = new List<KernelPackage>();
        foreach (var meta in installed.Where(package => package.Release is null))
        {
            available.AddRange(KernelPackage.Parse((await run(["apt-cache", "show", meta.Name])).Output));
            var files = await run(["sh", "-c", ReadSaved, "sh", meta.Name]);
            foreach (var file in files.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                var saved = KernelPackage.Parse((await run(["dpkg-deb", "-f", file])).Output);
                available.AddRange(saved.Select(package => package with { File = file }));
            }
        }

        return available;
    }
}
