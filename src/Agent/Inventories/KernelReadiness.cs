using NannyOrleans.Agent.Linux;
using NannyOrleans.Readers;

namespace NannyOrleans.Agent.Inventories;

/// <summary>
/// Finds out whether a kernel that is installed has what this host needs. Its installation may well have succeeded without that, because
/// DKMS skips a kernel that has no headers.
/// </summary>
internal sealed class KernelReadiness(Host host)
{
    private const int MostNamed = 8;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    /// <summary>Says why the next kernel would not work, in whole sentences; null when nothing is known against it.</summary>
    public async Task<string?> FindProblem(string? running, string? next, CancellationToken cancellationToken)
    {
        if (running is null || next is null)
        {
            return null;
        }

        var kernels = new PveKernels(host);
        if (!kernels.HasInitrd(next) && kernels.UsesInitrds())
        {
            return $"Kernel {next} has no initrd. Create it: update-initramfs -c -k {next}";
        }

        var loaded = ListOutOfTreeModules(new HostTexts(host).Read("/proc/modules", []) ?? string.Empty);
        if (running == next || loaded is [])
        {
            return null;
        }

        if (await FindModules(next, loaded, cancellationToken) is not { } built)
        {
            return $"The modules of kernel {next} can't be listed. Run: depmod {next}";
        }

        var before = await FindModules(running, loaded, cancellationToken) ?? [];
        string[] missing = [.. loaded.Where(name => IsMissing(name, built, before))];

        // DKMS may rename a module's file, as Debian does with NVIDIA's. Then all that it has built for the running kernel must be there.
        if (missing.Any(name => !before.ContainsKey(name)) && await HasAllDkmsModules(running, next, cancellationToken))
        {
            missing = Array.FindAll(missing, before.ContainsKey);
        }

        return missing is [] ? null
            : $"These modules are in use, but were not built for kernel {next}: {Wording.FirstOf(missing, MostNamed)}. "
                + $"Install proxmox-default-headers, then run: dkms autoinstall -k {next}";
    }

    // nvidia 54304768 0 - Live 0x0000000000000000 (POE)
    private static string[] ListOutOfTreeModules(string modules) =>
    [
        .. modules.Split('\n').Select(line => line.Split(' '))
            .Where(words => words is [_, _, .., ['(', .. var flags, ')']] && flags.Contains('O'))
            .Select(words => words[0]).Where(name => name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '_')),
    ];

    private static bool IsMissing(string name, Dictionary<string, string> built, Dictionary<string, string> before)
    {
        var old = before.GetValueOrDefault(name);
        if (built.TryGetValue(name, out var path))
        {
            // A module may replace one of the kernel's own with the same name, as i915-sriov does.
            return IsInKernelTree(path) && old is not null && !IsInKernelTree(old);
        }

        // Proxmox's kernels ship ZFS, which has merged its helper modules over time.
        return name is "zfs" || old?.StartsWith("zfs/", StringComparison.Ordinal) is not true;
    }

    private static bool IsInKernelTree(string path) => path.StartsWith("kernel/", StringComparison.Ordinal);

    private async Task<bool> HasAllDkmsModules(string running, string next, CancellationToken cancellationToken)
    {
        const string Built = "^updates/[^:]*[.]ko";
        var before = await FindFiles(running, Built, cancellationToken);
        var after = await FindFiles(next, Built, cancellationToken);
        return before?.Count > 0 && after is not null && before.Keys.All(after.ContainsKey);
    }

    private Task<Dictionary<string, string>?> FindModules(string kernel, string[] names, CancellationToken cancellationToken) =>
        FindFiles(kernel, $"^[^:]*/({string.Join('|', names).Replace("_", "[_-]", StringComparison.Ordinal)})[.]ko", cancellationToken);

    // Maps the names of modules to their paths. The agent's own unit hides the modules from it.
    private async Task<Dictionary<string, string>?> FindFiles(string kernel, string pattern, CancellationToken cancellationToken)
    {
        string[] arguments = ["-oE", pattern, host.At($"/lib/modules/{kernel}/modules.dep")];
        var end = await new Programs(host).RunApart("grep", arguments, Limit, 64 << 10, cancellationToken);
        if (end.ExitCode is not (0 or 1))
        {
            return null;
        }

        return end.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .DistinctBy(NameOf).ToDictionary(NameOf, path => path);

        static string NameOf(string path) => Path.GetFileNameWithoutExtension(path).Replace('-', '_');
    }
}
