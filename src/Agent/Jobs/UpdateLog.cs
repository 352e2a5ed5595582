using System.Text;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>
/// Joins what the runs of one job print into one log, live and at the end. A restarted agent builds it again from their files. The
/// positions are the same then, so the server drops what it has already.
/// </summary>
internal sealed class UpdateLog(JournalEntry job, JobProgress progress)
{
    // The report keeps the beginning and the end of a long log. No run beside the installation may take all of that.
    private const int KeptOfRun = 32 * 1024;
    private const int KeptOfInstallation = 160 * 1024;
    private const int LinesInPiece = JobOutput.MaxLength / 2048;

    private readonly List<string> texts = [];
    private long length;
    private long sentOfRun;
    private JournalEntry? firstRun;

    /// <summary>True while nothing is in it.</summary>
    public bool IsEmpty => texts is [];

    /// <summary>How many bytes were printed. Fewer may be kept.</summary>
    public long Length => length;

    /// <summary>Adds the line that says which run follows.</summary>
    public void Heading(string title) => AddLines([$"== {title}"]);

    /// <summary>Adds lines of up to 400 characters.</summary>
    public void AddLines(IEnumerable<string> lines)
    {
        foreach (var chunk in lines.Chunk(LinesInPiece))
        {
            if (IsEmpty && firstRun is not null)
            {
                Take(firstRun);
            }

            var lacksLineEnd = texts is [.., var last] && !last.EndsWith('\n');
            Add($"{(lacksLineEnd ? "\n" : "")}{string.Join('\n', chunk)}\n");
        }
    }

    /// <summary>Adds a text of up to <see cref="JobOutput.MaxLength"/> bytes.</summary>
    public void Add(string text)
    {
        var bytes = Encoding.UTF8.GetByteCount(text);
        if (bytes > 0)
        {
            progress.Output(new(job.Id, OutputChannel.StandardError, length, bytes, text));
            texts.Add(text);
            length += bytes;
        }
    }

    /// <summary>The progress for the next run, until <see cref="Take"/>.</summary>
    /// <param name="showsDocument">Whether its standard output is the job's.</param>
    public JobProgress Next(bool showsDocument)
    {
        sentOfRun = 0;
        return progress with
        {
            Output = piece =>
            {
                if (piece.Channel is OutputChannel.StandardError)
                {
                    sentOfRun = piece.Offset + piece.Length;
                    progress.Output(piece with { Id = job.Id, Offset = length + piece.Offset });
                }
                else if (showsDocument)
                {
                    progress.Output(piece);
                }
            },
        };
    }

    /// <summary>Notes a run whose own output is the job's. If lines follow, the log replaces that output and begins with it.</summary>
    public void TakeIfContinued(JournalEntry run) => firstRun = run;

    /// <summary>Adds a run that has ended, and sends what it has printed since the last look.</summary>
    public void Take(JournalEntry run)
    {
        var file = new FileInfo(run.Run.StandardError);
        if (file is not { Exists: true, Length: > 0 })
        {
            return;
        }

        var from = Math.Max(sentOfRun, file.Length - JobOutput.MaxLength);
        if (from < file.Length)
        {
            using var handle = File.OpenHandle(file.FullName, share: FileShare.ReadWrite);
            var rest = new byte[file.Length - from];
            var read = RandomAccess.Read(handle, rest, from);
            progress.Output(new(job.Id, OutputChannel.StandardError, length + from, read, Encoding.UTF8.GetString(rest, 0, read)));
        }

        var limit = run.Id == job.Id ? KeptOfInstallation : KeptOfRun;
        texts.Add(KeptOutput.Read(file.FullName, limit, encodedLimit: 3 * limit).Text);
        length += file.Length;
    }

    /// <summary>Adds the saved log of a part of the job, which has sent its pieces through <see cref="Next"/>.</summary>
    /// <param name="part">The part.</param>
    /// <param name="partLength">The <see cref="Length"/> of its log.</param>
    public void TakeLog(JournalEntry part, long partLength)
    {
        if (File.Exists(part.Log))
        {
            texts.Add(KeptOutput.Read(part.Log, KeptOfInstallation, encodedLimit: 3 * KeptOfInstallation).Text);
            length += partLength;
        }
    }

    /// <summary>Puts it where the job's report takes it from.</summary>
    public void Save()
    {
        if (!IsEmpty)
        {
            DurableFile.Write(job.Log, Encoding.UTF8.GetBytes(string.Concat(texts)));
        }
    }

    /// <summary>As much of the saved log as <see cref="Add"/> takes, also where each byte had to be replaced.</summary>
    public string Excerpt() => KeptOutput.Read(job.Log, JobOutput.MaxLength / 2, encodedLimit: JobOutput.MaxLength).Text;
}
