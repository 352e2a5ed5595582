using System.Globalization;

namespace NannyOrleans.Agent.Tests.Support;

/// <summary>Processes as the kernel shows them, in the <c>proc</c> of a <see cref="LabHost"/>.</summary>
public sealed class ProcessFiles(LabHost host)
{
    public const string Library = "7f10a0000000-7f10a0060000 r-xp 0001f000 fc:01 4242       /usr/lib/x86_64-linux-gnu/libssl.so.3";
    public const string OldLibrary = Library + " (deleted)";

    private int next = 100;

    public string Proc => $"{host.Directory}/proc";

    /// <summary>Adds one. It started as many seconds after the boot as its number says.</summary>
    /// <param name="group">Its control group of version 2, or the whole file.</param>
    /// <param name="name">What it calls itself.</param>
    /// <param name="mapping">The last line of its maps.</param>
    /// <param name="program">Its <c>exe</c>; null for a thread of the kernel.</param>
    /// <param name="pid">Its number; the next free one when null.</param>
    public int Add(string group, string name, string mapping = Library, string? program = "/usr/bin/program", int? pid = null)
    {
        var number = pid ?? next++;
        host.Write($"proc/{number}/cgroup", group.StartsWith('/') ? $"0::{group}\n" : group);
        host.Write(
            $"proc/{number}/stat",
            string.Create(CultureInfo.InvariantCulture, $"{number} ({name}) S 1 1 1 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 {number * 100} 0 0\n"));
        host.Write($"proc/{number}/comm", $"{name}\n");
        Map(number, mapping);
        if (program is not null)
        {
            File.CreateSymbolicLink($"{Proc}/{number}/exe", program);
        }

        return number;
    }

    /// <summary>Gives one another last line of its maps.</summary>
    public void Map(int pid, string mapping) =>
        host.Write($"proc/{pid}/maps", $"55d0a0000000-55d0a0021000 rw-p 00000000 00:00 0  [heap]\n{mapping}\n");

    /// <summary>Has the reading of its maps fail.</summary>
    public void Spoil(int pid)
    {
        File.Delete($"{Proc}/{pid}/maps");
        Directory.CreateDirectory($"{Proc}/{pid}/maps");
    }
}
