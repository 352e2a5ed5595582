using System.Globalization;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>A process, as the probes' script lists it. Several services may have processes of one name, such as node or java.</summary>
/// <param name="Name">As <see cref="ProbeResult.Owner"/> names it.</param>
/// <param name="Id">Its pid.</param>
/// <param name="Start">When it began, in clock ticks since the boot.</param>
internal sealed record ProcessSeen(string Name, long Id, long Start)
{
    /// <summary>Reads the fields of a line after its mark; null when they are not all there.</summary>
    public static ProcessSeen? Parse(string[] fields)
    {
        if (fields is not [var command, var id, var start] || Number(id) is not { } pid || Number(start) is not { } ticks)
        {
            return null;
        }

        return new(NameOf(command), pid, ticks);
    }

    public static string NameOf(string command) => PlainText.Of($"process {command}", 100);

    /// <summary>
    /// The <see cref="ProbeResult.Run"/> of a port: its holder's pid and start, and the start of the newest process of that name.
    /// Null when the holder is not listed.
    /// </summary>
    public static string? RunOfPort(string holderId, List<ProcessSeen> processes)
    {
        var pid = Number(holderId);
        if (processes.Find(process => process.Id == pid) is not { } holder)
        {
            return null;
        }

        var newest = holder.Start;
        foreach (var namesake in processes.Where(process => process.Name == holder.Name))
        {
            newest = Math.Max(newest, namesake.Start);
        }

        return string.Create(CultureInfo.InvariantCulture, $"{holder.Id}/{holder.Start}/{newest}");
    }

    /// <summary>True when it is the holder of that port.</summary>
    public bool Holds(ProbeResult port) => port.Run?.Split('/') is [var id, var start, _] && Number(id) == Id && Number(start) == Start;

    /// <summary>True when it began after the look that has found that port.</summary>
    public bool IsNewerThan(ProbeResult port) => port.Run?.Split('/') is [_, _, var newest] && Start > Number(newest);

    private static long? Number(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
