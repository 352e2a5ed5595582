using System.Globalization;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>Reports which step of a job runs, and how far its script says that it is.</summary>
/// <param name="job">The job's progress.</param>
/// <param name="titles">All its steps, in order.</param>
internal sealed class StepReporter(JobProgress job, IReadOnlyList<string> titles)
{
    /// <summary>Begins a script's line of the form <c>nanny-progress: PERCENT TEXT</c>.</summary>
    public const string Marker = "nanny-progress: ";

    private const int LongestDetail = 120;
    private const int LongestLine = 1000;

    private StepProgress? current;
    private string unfinishedLine = string.Empty;
    private long nextOffset;

    /// <summary>The progress to run scripts with: their lines count for the step that runs.</summary>
    public JobProgress Progress => field ??= job with { Output = Read };

    /// <summary>Begins a step. One that is not among the titles, such as a rollback, takes the place of the steps that are left.</summary>
    public void Begin(string title)
    {
        List<string> all = [.. current?.Titles ?? titles];
        if (!all.Contains(title))
        {
            var done = current is null ? 0 : current.Current + 1;
            all = [.. all.Take(done), title];
        }

        current = new(all, all.IndexOf(title));
        unfinishedLine = string.Empty;
        job.Steps(current);
    }

    private void Read(JobOutput piece)
    {
        job.Output(piece);
        if (piece.Channel is not OutputChannel.StandardError || current is null)
        {
            return;
        }

        var text = piece.Offset == nextOffset ? unfinishedLine + piece.Text : piece.Text;
        nextOffset = piece.Offset + piece.Length;
        var end = text.LastIndexOf('\n') + 1;
        unfinishedLine = text[end..Math.Min(text.Length, end + LongestLine)];

        var latest = current;
        foreach (var line in text.AsSpan(0, end).EnumerateLines())
        {
            latest = WithLine(latest, line);
        }

        if (latest != current)
        {
            current = latest;
            job.Steps(current);
        }
    }

    // The line comes out of a guest, which may say anything.
    private static StepProgress WithLine(StepProgress step, ReadOnlySpan<char> line)
    {
        if (!line.StartsWith(Marker, StringComparison.Ordinal))
        {
            return step;
        }

        var words = line[Marker.Length..].ToString().Split(' ', 2, StringSplitOptions.TrimEntries);
        if (!int.TryParse(words[0], NumberStyles.None, CultureInfo.InvariantCulture, out var percent) || percent > 100)
        {
            return step;
        }

        var detail = words is [_, { Length: > 0 } said] ? PlainText.Of(said, LongestDetail) : null;
        return step with { Percent = percent, Detail = detail };
    }
}
