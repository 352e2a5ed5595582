using System.Globalization;

namespace NannyOrleans.Agent.Isolations;

/// <summary>The control group into which LXC puts every command that the host runs in a container, including our updates.</summary>
/// <param name="Path">Its path in the unified hierarchy, as the host sees it.</param>
internal sealed record ControlGroup(string Path)
{
    private const string Root = "/sys/fs/cgroup";

    public int Level => Path.Count(letter => letter is '/');

    /// <summary>
    /// Its path below <c>/sys/fs/cgroup</c>, where a host that still has version 1 mounts the unified hierarchy one level down.
    /// </summary>
    public string PathForNft => File.Exists($"{Root}/cgroup.controllers") ? Path[1..] : $"unified{Path}";

    /// <summary>Works it out from the two views of the container's init; null when they don't fit. A guest may say anything.</summary>
    public static ControlGroup? Locate(string? initOnHost, string? initInside, string? updateInside)
    {
        if (initOnHost is null || initInside is null || updateInside is not ['/', _, ..])
        {
            return null;
        }

        var suffix = initInside.TrimEnd('/');
        if (!initOnHost.EndsWith(suffix, StringComparison.Ordinal) || initOnHost.Length == suffix.Length)
        {
            return null;
        }

        var path = initOnHost[..^suffix.Length] + updateInside;
        var isPlain = path.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '/' or '.' or '-' or '_' or '@');
        return isPlain && !path.Split('/').Skip(1).Any(part => part is "" or "." or "..") ? new(path) : null;
    }

    /// <summary>Reads the group of a process of this host; null when it has none.</summary>
    public static string? ReadGroupOf(int pid) =>
        File.ReadLines($"/proc/{pid}/cgroup").FirstOrDefault(line => line.StartsWith("0::", StringComparison.Ordinal))?[3..];

    /// <summary>Lists its processes now.</summary>
    /// <exception cref="IOException">The group can't be read.</exception>
    public GroupMember[] ListMembers() => [.. File.ReadLines($"{Root}/{PathForNft}/cgroup.procs").Select(ReadMember).OfType<GroupMember>()];

    private static GroupMember? ReadMember(string pid)
    {
        try
        {
            var line = File.ReadAllText($"/proc/{pid}/stat");
            var end = line.LastIndexOf(')');
            var fields = line[(end + 2)..].Split(' ');
            var program = PlainText.Of(line[(line.IndexOf('(') + 1)..end], 20);
            return fields[0] is "Z" ? null : new(ParseId(pid), ParseId(fields[1]), program, HasTerminal: fields[4] is not "0");
        }
        catch (IOException)
        {
            return null; // it has exited
        }
    }

    private static int ParseId(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}

/// <summary>A process in a <see cref="ControlGroup"/>.</summary>
internal sealed record GroupMember(int Pid, int Parent, string Program, bool HasTerminal);
