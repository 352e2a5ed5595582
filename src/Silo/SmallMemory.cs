using System.Globalization;
using System.Runtime.InteropServices;

namespace NannyOrleans.Silo;

/// <summary>
/// Fits the server into a small container. .NET lets its heap take three quarters of a memory limit, and needs 110 to 170 MiB beside the
/// heap for types and code. Below about 400 MiB, the kernel would end the server before its garbage is collected.
/// </summary>
public static partial class SmallMemory
{
    private const long MiB = 1 << 20;
    private const long Largest = 400 * MiB;
    private const long BesideHeap = 130 * MiB;
    private const long SmallestHeap = 80 * MiB;

    // .NET tells the memory limit only as the part of it from which it calls the load high.
    private const double HighLoad = 0.9;

    // What MemoryMax in the server's unit and .NET would take of a limit that they could see.
    private const double ShareOfUnit = 0.9;
    private const double ShareOfHeap = 0.75;

    private const string MemTotal = "MemTotal";

    /// <summary>
    /// Replaces this process by one with settings that save memory, if it has little. .NET and libc read them only at a start. The
    /// process keeps its id and its arguments.
    /// </summary>
    public static void RestartIfNeeded()
    {
        var memory = (long)(GC.GetGCMemoryInfo().HighMemoryLoadThresholdBytes / HighLoad);
        var settings = SettingsFor(memory, Environment.GetEnvironmentVariables().Keys.Cast<string>(), ReadTotal());
        if (settings is [])
        {
            return;
        }

        var arguments = File.ReadAllText("/proc/self/cmdline").Split('\0')[..^1];
        if (settings.All(setting => SetVariable(setting.Name, setting.Value, overwrite: 0) is 0))
        {
            _ = Execute(Environment.ProcessPath!, [.. arguments, null]); // it returns only when it has failed
        }

        Console.Error.WriteLine($"Could not apply the settings for little memory: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Lists the variables to add. None when the collector has a setting: a person's, or ours after the restart.</summary>
    /// <param name="memory">The bytes that the process may use, as far as .NET can see.</param>
    /// <param name="variables">The names in its environment.</param>
    /// <param name="total">The bytes of <c>MemTotal</c>; null when not known.</param>
    internal static (string Name, string Value)[] SettingsFor(long memory, IEnumerable<string> variables, long? total = null)
    {
        if (variables.Any(name => name.StartsWith("DOTNET_GC", StringComparison.OrdinalIgnoreCase)))
        {
            return [];
        }

        // Proxmox VE sets a container's limit above the control group that the container sees, so only MemTotal reveals it.
        // The margin is needed because .NET's threshold makes the memory of a large machine look a few percent larger.
        var isLimitHidden = total < memory * HighLoad;
        if (isLimitHidden)
        {
            memory = (long)(total!.Value * ShareOfUnit);
        }

        if (memory > Largest)
        {
            return isLimitHidden ? [("DOTNET_GCHeapHardLimit", Hex((long)(memory * ShareOfHeap)))] : [];
        }

        return
        [
            ("DOTNET_GCHeapHardLimit", Hex(Math.Max(SmallestHeap, memory - BesideHeap))),
            ("DOTNET_GCgen0size", Hex(4 * MiB)),
            ("DOTNET_GCgen0MaxBudget", Hex(4 * MiB)),
            ("DOTNET_GCConserveMemory", "7"),
            ("DOTNET_gcConcurrent", "0"),

            // Code is not compiled a second time to be faster: that takes 20 MiB.
            ("DOTNET_TieredCompilation", "0"),

            // The compiler and libc give freed memory back: 30 MiB.
            ("DOTNET_JitHostMaxSlabCache", "0"),
            ("MALLOC_ARENA_MAX", "1"),
            ("MALLOC_MMAP_THRESHOLD_", "65536"),
        ];
    }

    // The unit passes the value on, because the /proc of a confined service can lack the container's own meminfo.
    private static long? ReadTotal()
    {
        var text = Environment.GetEnvironmentVariable(MemTotal);
        try
        {
            text ??= File.ReadLines("/proc/meminfo").Select(line => line.Split(':')).FirstOrDefault(line => line is [MemTotal, _])?[1];
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return null;
        }

        var number = text?.Trim().Split(' ')[0];
        return long.TryParse(number, CultureInfo.InvariantCulture, out var kibibytes) && kibibytes > 0 ? kibibytes * 1024 : null;
    }

    private static string Hex(long bytes) => bytes.ToString("x", CultureInfo.InvariantCulture);

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int SetVariable(string name, string value, int overwrite);

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Execute(string program, string?[] arguments);
}
