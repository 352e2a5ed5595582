using NannyOrleans.Contracts.Patches;

namespace NannyOrleans.Api.Dashboard.Pages.Operations;

/// <summary>The end of what an operation has printed, line by line: as much as a person reads and a server can keep for each open page.</summary>
public sealed class OutputTail
{
    /// <summary>Lines kept.</summary>
    public const int MostLines = 2000;

    /// <summary>Characters kept.</summary>
    public const int MostCharacters = 256 * 1024;

    /// <summary>Characters of a line; what comes after them is counted.</summary>
    public const int LongestLine = 4000;

    private readonly LinkedList<OutputLine> lines = [];
    private readonly OutputLine?[] open = [null, null];
    private long characters;
    private long number;

    /// <summary>The lines, oldest first.</summary>
    public IReadOnlyCollection<OutputLine> Lines => lines;

    /// <summary>The lines for people. A script prints its result as JSON, which the page shows as a table.</summary>
    public IEnumerable<OutputLine> Shown => lines.Where(line => line.IsError || !line.Text.StartsWith("{\"", StringComparison.Ordinal));

    /// <summary>Earlier lines that are not kept.</summary>
    public long LeftOut { get; private set; }

    /// <summary>Bytes at the beginning that were never here: the server itself had dropped them.</summary>
    public long MissedBytes { get; private set; }

    /// <summary>How far it has been read, as the API says it; null before.</summary>
    public string? Position { get; private set; }

    /// <summary>Output that has come whole.</summary>
    internal static OutputTail Of(string? standardOutput, string? standardError)
    {
        var whole = new OutputTail();
        whole.Add(0, standardOutput ?? string.Empty);
        whole.Add(1, standardError ?? string.Empty);
        return whole;
    }

    /// <summary>Takes what the API gave from <see cref="Position"/> on.</summary>
    /// <returns>Whether there was something new.</returns>
    internal bool Take(OutputView page)
    {
        if (page.Next == Position)
        {
            return false;
        }

        var (output, error) = Offsets(Position);
        MissedBytes += Math.Max(0, page.StdoutOffset - output) + Math.Max(0, page.StderrOffset - error);
        Position = page.Next;
        Add(0, page.Stdout);
        Add(1, page.Stderr);
        return true;
    }

    // A line that has begun goes on where it is, also when the other channel has printed since.
    private void Add(int channel, string text)
    {
        var parts = text.Split('\n');
        for (var at = 0; at < parts.Length; at++)
        {
            if (at > 0)
            {
                open[channel] = null;
            }

            if (parts[at].Length is 0 && (at == parts.Length - 1 || open[channel] is not null))
            {
                continue; // the end of a line begins no other one until something is in it
            }

            if (open[channel] is not { } line)
            {
                line = new(number++, channel is 1);
                open[channel] = line;
                lines.AddLast(line);
            }

            characters += line.Append(parts[at]);
        }

        while (lines.Count > MostLines || (characters > MostCharacters && lines.Count > 1))
        {
            var oldest = lines.First!.Value;
            lines.RemoveFirst();
            characters -= oldest.Text.Length;
            LeftOut++;
            open[oldest.IsError ? 1 : 0] = ReferenceEquals(open[oldest.IsError ? 1 : 0], oldest) ? null : open[oldest.IsError ? 1 : 0];
        }
    }

    private static (long Output, long Error) Offsets(string? position) =>
        Domain.Operations.OutputPosition.TryParse(position, out var at) ? (at.StandardOutput, at.StandardError) : (0, 0);
}
