using System.IO.Enumeration;
using NannyOrleans.Protocol;

namespace NannyOrleans.Agent.Inventories;

/// <summary>One of the partitions of <c>proxmox-boot-tool</c>, which has systemd-boot or GRUB with copies of the kernels.</summary>
internal sealed class BootPartition
{
    /// <summary>The exit code of <see cref="ListScript"/> for the partition of a disk that was replaced.</summary>
    public const int NotThere = 3;

    /// <summary>
    /// Lists the partition whose device is its argument, and must run with mounts of its own. The loop device keeps this read-only mount
    /// from making a mount by <c>proxmox-boot-tool</c> fail.
    /// </summary>
    public const string ListScript = """
        [ -e "$1" ] || exit 3
        mount -t vfat -o ro,loop "$1" /mnt && cd /mnt || exit 1
        find . -maxdepth 4 -type f -size +0 ! -name '*.mod' -printf 'file:%P\n' || exit 1
        grep -aHs '' loader/loader.conf loader/entries/*.conf grub/grub.cfg grub/grubenv
        exit 0
        """;

    private const string Entries = "loader/entries/";

    private readonly ILookup<string, string> lines;
    private readonly HashSet<string> files;

    /// <summary>Reads the output of <see cref="ListScript"/>.</summary>
    public BootPartition(string listing)
    {
        lines = listing.Split('\n').Select(line => line.Split(':', 2)).Where(parts => parts.Length is 2)
            .ToLookup(parts => parts[0], parts => parts[1]);
        files = new(lines["file"], StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Finds the entry that its loader boots by itself; null when there is none with a Linux kernel.</summary>
    /// <param name="isUefi">True when the node has booted through UEFI.</param>
    /// <param name="chosenInMenu">The default that systemd-boot has stored in the firmware; null for none.</param>
    public BootEntry? FindDefault(bool isUefi, string? chosenInMenu)
    {
        if (!isUefi || files.Contains("EFI/proxmox/grubx64.efi"))
        {
            var config = string.Join('\n', lines["grub/grub.cfg"]);
            return GrubMenu.FindDefault(config, string.Join('\n', lines["grub/grubenv"]), files.Contains);
        }

        var entries = lines.Select(file => file.Key).Where(path => path.StartsWith(Entries, StringComparison.Ordinal))
            .OrderByDescending(path => ReadSetting(path, "version") ?? string.Empty, DebianVersion.Order).ToArray();
        string?[] patterns = [chosenInMenu, ReadSetting("loader/loader.conf", "default"), "*"];
        var entry = patterns.OfType<string>().SelectMany(pattern => entries.Where(path => Matches(pattern, path))).FirstOrDefault();
        var image = entry is null ? null : ReadSetting(entry, "linux");
        if (Path.GetFileName(image)?.Split('-', 2) is not ["vmlinuz", var release])
        {
            return null;
        }

        return new(release, HasFile(image), HasFile(ReadSetting(entry!, "initrd")));
    }

    private static bool Matches(string pattern, string path) =>
        FileSystemName.MatchesSimpleExpression(pattern, Path.GetFileName(path))
        || FileSystemName.MatchesSimpleExpression($"{pattern}.conf", Path.GetFileName(path));

    private bool HasFile(string? path) => path is not null && files.Contains(path.TrimStart('/'));

    private string? ReadSetting(string file, string key) => lines[file]
        .Select(line => line.Split([' ', '\t'], 2, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        .LastOrDefault(words => words.Length is 2 && words[0] == key)?[1];
}
