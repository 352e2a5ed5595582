namespace NannyOrleans.Agent.Proxmox;

/// <summary>A volume that a container's file names.</summary>
/// <param name="Key">Where: <c>rootfs</c>, <c>mp0</c>, <c>unused0</c>, …</param>
/// <param name="Storage">Its storage.</param>
/// <param name="Name">Its name there.</param>
/// <param name="SizeBytes">Its size; null when the file does not say.</param>
/// <param name="Snapshot">The snapshot that needs it; null for the container as it is.</param>
internal sealed record ContainerVolume(string Key, string Storage, string Name, long? SizeBytes, string? Snapshot)
{
    /// <summary>False when its line keeps it out of replication.</summary>
    public bool MayBeReplicated { get; private init; }

    /// <summary>Whether it is a clone that needs the volume it was made from.</summary>
    public bool IsLinkedClone => Name.Split('/')[..^1].Any(part => part.StartsWith("base-", StringComparison.Ordinal) || part.StartsWith("basevol-", StringComparison.Ordinal));

    /// <summary>All volumes of a container's file, those of its snapshots and of changes that wait for a restart among them.</summary>
    public static IReadOnlyList<ContainerVolume> Of(string conf)
    {
        var found = new List<ContainerVolume>();
        string? snapshot = null;
        foreach (var raw in conf.AsSpan().EnumerateLines())
        {
            var line = raw.TrimEnd();
            if (line is ['[', .. var section, ']'])
            {
                snapshot = section.IndexOf(':') < 0 ? section.ToString() : null; // [pve:pending] is no snapshot
            }
            else if (line is not ['#', ..] && line.IndexOf(':') is > 0 and var colon && IsVolume(line[..colon])
                && SubKeys.Get(line[(colon + 1)..].Trim(), "volume", bare: true) is not ['/', ..] and var volume && volume.IndexOf(':') is > 0 and var end
                && !volume[(end + 1)..].Trim("0123456789.").IsEmpty) // else one that is yet to be made: its size stands there
            {
                var options = line[(colon + 1)..];
                var size = SubKeys.Bytes(SubKeys.Get(options, "size"));
                found.Add(new(line[..colon].ToString(), volume[..end].ToString(), volume[(end + 1)..].ToString(), size, snapshot)
                {
                    MayBeReplicated = SubKeys.Get(options, "replicate") is not ("0" or "no" or "off" or "false"),
                });
            }
        }

        return found;
    }

    private static bool IsVolume(ReadOnlySpan<char> key) => key is "rootfs" || (key[^1] is >= '0' and <= '9' && key.TrimEnd("0123456789") is "mp" or "unused");
}
