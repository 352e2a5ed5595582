using System.Globalization;
using NannyOrleans.Health.Checks;
using static NannyOrleans.Health.Observations.FactSheet;

namespace NannyOrleans.Health.Observations;

/// <summary>A running process. Several services may have processes of the same name, such as node or java.</summary>
/// <param name="Name">Its name, as the owner of a port has it.</param>
/// <param name="Id">Its PID.</param>
/// <param name="Start">When it started, in clock ticks since the boot.</param>
public sealed record ProcessState(CheckId Name, long Id, long Start)
{
    /// <summary>Reads the fields of a <c>@process</c> row; null when it is incomplete.</summary>
    public static ProcessState? Parse(string[] fields)
    {
        if (fields is not [var program, var id, var start] || ReadNumber(id) is not { } pid || ReadNumber(start) is not { } ticks)
        {
            return null;
        }

        return new(CheckId.Process(program), pid, ticks);
    }

    /// <summary>
    /// Builds the <see cref="HealthResult.Run"/> of a port from its holder's PID and start, and the start of the newest process of that
    /// name. Returns null when the holder is not listed.
    /// </summary>
    public static string? IdentifyHolder(string holderId, List<ProcessState> processes)
    {
        var pid = ReadNumber(holderId);
        if (processes.Find(process => process.Id == pid) is not { } holder)
        {
            return null;
        }

        var newest = processes.Where(process => process.Name == holder.Name).Max(process => process.Start);
        return string.Create(CultureInfo.InvariantCulture, $"{holder.Id}/{holder.Start}/{newest}");
    }

    /// <summary>True when this process holds the port.</summary>
    public bool Holds(HealthResult port) =>
        port.Run?.Split('/') is [var id, var start, _] && ReadNumber(id) == Id && ReadNumber(start) == Start;

    /// <summary>True when this process started after the observation that found the port.</summary>
    public bool IsNewerThan(HealthResult port) => port.Run?.Split('/') is [_, _, var newest] && Start > ReadNumber(newest);
}
