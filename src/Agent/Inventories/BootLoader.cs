using System.Text;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Inventories;

/// <summary>Reads back what a node's boot loader will start. It changes nothing. Not for use from two places at once.</summary>
internal sealed class BootLoader(Host host, PveKernels kernels, TimeProvider clock)
{
    /// <summary>The partitions to which <c>proxmox-boot-tool</c> copies the kernels, if this file exists.</summary>
    public const string PartitionList = "/etc/kernel/proxmox-boot-uuids";

    private const int MostPartitions = 64;
    private const string ChosenInMenu = "/sys/firmware/efi/efivars/LoaderEntryDefault-4a67b082-0a4c-41cf-b6c7-440b29bb8c4f";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Lasts = TimeSpan.FromHours(1);

    // A repair with proxmox-boot-tool changes none of the files that are watched.
    private static readonly TimeSpan LastsWhileWrong = TimeSpan.FromSeconds(30);

    private static readonly string[] Watched = [PartitionList, "/boot", "/etc/kernel", "/var/lib/dpkg/status", BootTrialFiles.Pin];

    private readonly HostTexts texts = new(host);
    private readonly Programs programs = new(host);
    private (DateTime[] Stamps, long At, Menus Menus)? known;

    /// <summary>Reads the default entry, and checks that its kernel is complete.</summary>
    public async Task<BootSeen> Read(string? running, CancellationToken cancellationToken)
    {
        var installed = kernels.List();
        var seen = new BootSeen(installed) { OwnersPin = kernels.FindOwnersPin() };
        var menus = await ReadMenus(cancellationToken);
        if (menus.Entries is [])
        {
            return seen with { Unknown = PlainText.Of(menus.Problem ?? $"no partition of {PartitionList} exists", 300) };
        }

        // The firmware may boot from any partition, so the worst one counts.
        var expected = kernels.FindExpectedDefault();
        var entry = menus.Entries.OrderByDescending(one => FindFault(one) is not null)
            .ThenByDescending(one => one.Release != expected).First();
        var fault = FindFault(entry);
        if (fault is not null && await IsDpkgAtWork(cancellationToken))
        {
            return seen with { Unknown = "packages are being installed" };
        }

        return seen with { Kernel = PlainText.Of(entry.Release, 200), Fault = fault };

        string? FindFault(BootEntry one)
        {
            var isUnfinished = one.Release != running && installed.Any(kernel => kernel.Release == one.Release && !kernel.IsComplete);
            return one switch
            {
                { HasImage: false } => "its image is missing",
                { HasInitrd: false } when kernels.UsesInitrds() => "it has no initrd",
                _ when isUnfinished => "its installation has not finished",
                _ => null,
            };
        }
    }

    private async Task<Menus> ReadMenus(CancellationToken cancellationToken)
    {
        var problems = new List<string>();
        var list = texts.Read(PartitionList, problems);
        if (!string.IsNullOrWhiteSpace(list))
        {
            return await ReadPartitions(list, cancellationToken);
        }

        var config = texts.Read("/boot/grub/grub.cfg", problems);
        var environment = texts.Read("/boot/grub/grubenv", problems) ?? string.Empty;
        if (config is null || problems.Count > 0)
        {
            return new([], problems.FirstOrDefault() ?? $"there is neither /boot/grub/grub.cfg nor {PartitionList}");
        }

        var entry = GrubMenu.FindDefault(config, environment, name => File.Exists(host.At($"/boot/{name}")));
        return entry is null ? new([], "the default entry of /boot/grub/grub.cfg is not a Linux kernel") : new([entry], null);
    }

    private async Task<Menus> ReadPartitions(string list, CancellationToken cancellationToken)
    {
        var stamps = Array.ConvertAll(Watched, path => File.GetLastWriteTimeUtc(host.At(path)));
        if (known is { } last && last.Stamps.SequenceEqual(stamps))
        {
            var expected = new BootEntry(kernels.FindExpectedDefault() ?? string.Empty, HasImage: true, HasInitrd: true);
            var isRight = last.Menus.Entries is not [] && last.Menus.Entries.All(entry => entry == expected);
            if (clock.GetElapsedTime(last.At) < (isRight ? Lasts : LastsWhileWrong))
            {
                return last.Menus;
            }
        }

        var uuids = list.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Where(line => line.All(letter => char.IsAsciiHexDigit(letter) || letter is '-'));
        var menus = await MountAndRead(uuids.Take(MostPartitions), cancellationToken);
        known = (stamps, clock.GetTimestamp(), menus);
        return menus;
    }

    private async Task<Menus> MountAndRead(IEnumerable<string> uuids, CancellationToken cancellationToken)
    {
        var entries = new List<BootEntry>();
        foreach (var uuid in uuids)
        {
            string[] arguments = ["--mount", "sh", "-c", BootPartition.ListScript, "sh", host.At($"/dev/disk/by-uuid/{uuid}")];
            var end = await programs.RunApart("unshare", arguments, Limit, 1 << 20, cancellationToken, $"reading partition {uuid}");
            if (end.ExitCode is BootPartition.NotThere)
            {
                continue;
            }

            var isUefi = Directory.Exists(host.At("/sys/firmware/efi"));
            if (end.Problem is not null || new BootPartition(end.Output).FindDefault(isUefi, ReadChoiceInMenu()) is not { } entry)
            {
                return new([], end.Problem ?? $"partition {uuid} has no default entry with a Linux kernel");
            }

            entries.Add(entry);
        }

        return new([.. entries], null);
    }

    // An EFI variable has four bytes of attributes, and then UTF-16.
    private string? ReadChoiceInMenu()
    {
        var file = new FileBytes();
        return file.Read(host.At(ChosenInMenu)) is 0 && file.Content.Length > 4
            ? Encoding.Unicode.GetString(file.Content[4..]).TrimEnd('\0')
            : null;
    }

    // In the middle of an upgrade, a new kernel is in the menu before it has its initrd.
    private async Task<bool> IsDpkgAtWork(CancellationToken cancellationToken)
    {
        string[] arguments = ["-c", "%i", host.At("/var/lib/dpkg/lock-frontend"), host.At("/var/lib/dpkg/lock")];
        var inodes = (await programs.Run("stat", arguments, Limit, 4096, cancellationToken)).Output.Split('\n');
        return KernelLocks.Holders(texts.Read("/proc/locks", []) ?? string.Empty, inodes).Count > 0;
    }

    private sealed record Menus(BootEntry[] Entries, string? Problem);
}
