using System.Text;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Inventories;

/// <summary>
/// Which kernel a Proxmox VE host would boot. Its kernels leave no <c>/run/reboot-required</c>, so they are compared by name. Not for use from
/// two places at once.
/// </summary>
internal sealed class PveKernels(Host host)
{
    private const string NextBootPin = "/etc/kernel/next-boot-pin";

    private readonly HostTexts texts = new(host);
    private (DateTime Changed, long Length)? known;
    private List<string> installed = [];

    /// <summary>
    /// The pinned kernel, else the newest that is installed and has its image in <c>/boot</c>. Our own pin after a failed trial boot only
    /// keeps the failed kernels from booting, so any other new kernel is next.
    /// </summary>
    /// <returns>Its release, and whether it is pinned; else null and why it cannot be told.</returns>
    public (string? Release, bool Pinned, string? Problem) Next(List<string> problems)
    {
        if (Installed() is { } problem)
        {
            return (null, false, problem);
        }

        var trial = new BootTrialFiles(host);
        var failed = trial.ReadFailures().Select(failure => failure.Release).ToArray();
        var newest = installed.Where(IsBootable).Except(failed).Max(DebianVersion.Order);
        var lasting = texts.Value(BootTrialFiles.Pin, problems);
        var isOutdated = trial.OwnsPin() && (lasting != newest || !failed.Any(IsBootable));

        // A pin for the next boot only goes before a lasting one.
        if ((texts.Value(NextBootPin, problems) ?? (isOutdated ? null : lasting)) is { } pin)
        {
            return IsBootable(pin) ? (pin, true, null) : (null, true, $"the kernel {pin} is pinned, but there is no /boot/vmlinuz-{pin}");
        }

        return newest is null ? (null, false, "dpkg knows no Proxmox VE kernel that is in /boot") : (newest, false, null);
    }

    /// <summary>The kernel that should be the boot loader's default. Unlike <see cref="Next"/>, it follows our own pin too.</summary>
    public string? FindExpectedDefault() => FindPinOfNextBoot() ?? texts.Value(BootTrialFiles.Pin, []) ?? Next([]).Release;

    /// <summary>The kernel that is pinned for the next boot alone; null for none.</summary>
    public string? FindPinOfNextBoot() => texts.Value(NextBootPin, []);

    /// <summary>The kernel that the owner has pinned for good; null for none.</summary>
    public string? FindOwnersPin() => new BootTrialFiles(host).OwnsPin() ? null : texts.Value(BootTrialFiles.Pin, []);

    /// <summary>Lists Proxmox's kernels in <c>/boot</c>, oldest first.</summary>
    public InstalledKernel[] List()
    {
        var configured = Installed() is null ? installed : [];
        var added = KernelList.OfAdded(host).Read();
        var usesInitrds = UsesInitrds();
        var releases = ListBootFiles("vmlinuz-*-pve").Select(name => PlainText.Of(name["vmlinuz-".Length..], 200));
        return
        [
            .. releases.Order(DebianVersion.Order).TakeLast(BootSeen.MaxKernels).Select(release => new InstalledKernel(
                release, IsComplete: configured.Contains(release) && (!usesInitrds || HasInitrd(release)), added.Contains(release))),
        ];
    }

    /// <summary>False for a node on which no kernel has an initrd, because that one boots in some other way.</summary>
    public bool UsesInitrds() => ListBootFiles("initrd.img-*").Length > 0;

    public bool HasInitrd(string release) => new FileInfo(host.At($"/boot/initrd.img-{release}")) is { Exists: true, Length: > 0 };

    /// <summary>Whether a kernel is pinned for the next boot alone; null when that can't be read.</summary>
    public bool? IsPinnedOnce()
    {
        var problems = new List<string>();
        var pin = texts.Value(NextBootPin, problems);
        return problems.Count > 0 ? null : pin is not null;
    }

    /// <summary>The releases of the kernel packages that a dpkg status file has as installed.</summary>
    internal static List<string> ReleasesIn(Stream status)
    {
        // The file has megabytes: nothing of it becomes a string but what is wanted.
        var found = new List<string>();
        var buffer = new byte[64 * 1024];
        var (length, skipping) = (0, false);
        string? release = null;
        while (status.Read(buffer, length, buffer.Length - length) is > 0 and var read)
        {
            length += read;
            var rest = buffer.AsSpan(0, length);
            while (rest.IndexOf((byte)'\n') is >= 0 and var end)
            {
                if (!skipping)
                {
                    Take(rest[..end]);
                }

                skipping = false;
                rest = rest[(end + 1)..];
            }

            skipping |= rest.Length == buffer.Length; // a line that long is none we want
            rest = skipping ? default : rest;
            rest.CopyTo(buffer);
            length = rest.Length;
        }

        return found;

        void Take(ReadOnlySpan<byte> line)
        {
            if (line.StartsWith("Package: "u8))
            {
                release = Release(line["Package: "u8.Length..].Trim(" \r"u8));
            }
            else if (line.StartsWith("Status: "u8) && release is not null && line.TrimEnd(" \r"u8).EndsWith(" installed"u8) && !found.Contains(release))
            {
                found.Add(release);
            }
        }
    }

    // Releases before 8 named them pve-kernel; signed ones have the same release. Meta packages name no release: they do not end in -pve.
    private static string? Release(ReadOnlySpan<byte> package)
    {
        package = package.EndsWith("-signed"u8) ? package[..^"-signed"u8.Length] : package;
        package = package.StartsWith("proxmox-kernel-"u8) ? package["proxmox-kernel-"u8.Length..]
            : package.StartsWith("pve-kernel-"u8) ? package["pve-kernel-"u8.Length..]
            : default;
        return package.Length is > 4 and < 100 && package.EndsWith("-pve"u8) ? PlainText.Of(Encoding.UTF8.GetString(package)) : null;
    }

    private string? Installed()
    {
        var path = host.At("/var/lib/dpkg/status");
        try
        {
            var file = new FileInfo(path);
            var now = (file.LastWriteTimeUtc, file.Length);
            if (known != now)
            {
                using var status = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
                installed = ReleasesIn(status);
                known = now;
            }

            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            known = null;
            return e.Message;
        }
    }

    private string[] ListBootFiles(string pattern)
    {
        try
        {
            return [.. Directory.EnumerateFiles(host.At("/boot"), pattern).Select(path => Path.GetFileName(path))];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return []; // the boot loader can't be read then either, which is reported
        }
    }

    private bool IsBootable(string release) => !release.Contains('/', StringComparison.Ordinal) && File.Exists(host.At($"/boot/vmlinuz-{release}"));
}
