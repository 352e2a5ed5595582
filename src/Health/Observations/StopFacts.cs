using System.Globalization;
using NannyOrleans.Health.Checks;

namespace NannyOrleans.Health.Observations;

/// <summary>What <c>observe-failure.sh</c> says about a stopped unit. Times are Unix times of its machine, and null when unknown.</summary>
/// <param name="BeganAt">When it began to stop.</param>
/// <param name="EndedAt">When it had stopped.</param>
/// <param name="ProgramChangedAt">When its unit file or a file on its command line last changed.</param>
/// <param name="Needs">Its own unit, and the services whose stop also stops it.</param>
/// <param name="Packages">The packages that own their unit files and programs.</param>
public sealed record StopFacts(
    decimal? BeganAt, decimal? EndedAt, decimal? ProgramChangedAt, IReadOnlyList<string> Needs, IReadOnlyList<string> Packages)
{
    /// <summary>When its main process exited.</summary>
    public decimal? ExitedAt { get; init; }

    /// <summary>Reads the facts about one unit or container.</summary>
    public static StopFacts Read(FactSheet facts, CheckId id)
    {
        return new(
            ReadTime(ReadColumn("@stopped", 1).FirstOrDefault()),
            ReadTime(ReadColumn("@stopped", 2).FirstOrDefault()),
            ReadColumn("@program", 1).Select(ReadTime).Max(),
            ReadColumn("@needs", 1),
            ReadColumn("@package", 1))
        {
            ExitedAt = ReadTime(ReadColumn("@exited", 1).FirstOrDefault()),
        };

        string[] ReadColumn(string mark, int column) =>
            [.. facts.Find(mark).Where(fields => fields.Length > column && fields[0] == id.ToString()).Select(fields => fields[column])];
    }

    /// <summary>Reads the machine's time when the script began.</summary>
    public static decimal? ReadClock(FactSheet facts) => ReadTime(facts.FindNames("@now").FirstOrDefault());

    private static decimal? ReadTime(string? field) =>
        decimal.TryParse(field, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var time) && time < long.MaxValue
            ? time
            : null;
}
