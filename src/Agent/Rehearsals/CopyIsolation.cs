using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Snapshots;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Rehearsals;

/// <summary>Decides what makes a copy harmless, and whether it is. A clone has all settings of its original. It does no I/O.</summary>
internal static class CopyIsolation
{
    /// <summary>The options of <c>pct set</c> that make a copy harmless.</summary>
    public static string[] Options(string text)
    {
        List<string> options = ["--onboot", "0", "--protection", "0"];
        var dropped = new List<string>();
        foreach (var (key, value) in Settings(text))
        {
            if (IsNumbered(key, "net"))
            {
                var others = value.Split(',').Where(part => !part.StartsWith("link_down=", StringComparison.Ordinal));
                options.AddRange([$"--{key}", string.Join(',', others.Append("link_down=1"))]);
            }
            else if (IsDropped(key))
            {
                dropped.Add(key);
            }
        }

        if (dropped is not [])
        {
            options.AddRange(["--delete", string.Join(',', dropped)]);
        }

        return [.. options];
    }

    /// <summary>Says why a copy must not be started, by its file; null when it may be.</summary>
    public static string? Danger(Vmid copy, string text)
    {
        if (text.Contains("\n[pve:pending]", StringComparison.OrdinalIgnoreCase))
        {
            return "it has changes that wait for its start";
        }

        foreach (var (key, value) in Settings(text))
        {
            if (IsNumbered(key, "net") && SubKeys.Get(value, "link_down") is not "1")
            {
                return $"{key} is connected";
            }

            if (IsDropped(key) || (key is "onboot" or "protection" && value is not "0"))
            {
                return $"it has the setting {key}";
            }
        }

        if (CopyRules.RawLineToHost(text) is { } raw)
        {
            return $"it has the line {raw}";
        }

        var disks = GuestConf.Parse(GuestType.Lxc, text).Disks;
        if (disks.FirstOrDefault(disk => !IsOwn(disk, copy)) is { } foreign)
        {
            return $"{foreign.Key} is not a volume of its own";
        }

        return disks.Any(disk => disk.Key is "rootfs") ? null : "it has no root disk";
    }

    // Proxmox VE names a volume after its owner: vm-101-disk-0, subvol-101-disk-0.
    private static bool IsOwn(GuestDisk disk, Vmid copy)
    {
        var words = disk.Volume.Split(':', '/')[^1].Split('-');
        return GuestSnapshots.StorageOf(disk) is not null && words is [_, var owner, ..] && owner == $"{copy}";
    }

    private static bool IsDropped(string key) => key is "hookscript" or "tags" or "startup" || IsNumbered(key, "dev");

    private static bool IsNumbered(string key, string kind) =>
        key.Length > kind.Length && key.StartsWith(kind, StringComparison.Ordinal) && key[kind.Length..].All(char.IsAsciiDigit);

    private static List<(string Key, string Value)> Settings(string text)
    {
        var settings = new List<(string, string)>();
        foreach (var line in CopyMark.Sections(text)[0])
        {
            if (!line.StartsWith('#') && line.Split(':', 2, StringSplitOptions.TrimEntries) is [var key, var value])
            {
                settings.Add((key, value));
            }
        }

        return settings;
    }
}
