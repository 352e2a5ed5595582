using NannyOrleans.Agent.Journal;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>What the server gets of a job that has ended.</summary>
internal static class EndReport
{
    /// <summary>The report of a job that has ended, its output read from the files.</summary>
    public static JobReport Of(JournalEntry entry, JobEnd end)
    {
        var stdout = Kept(entry.Run.StandardOutput, StdoutLimit, StdoutEncodedLimit);
        var stderr = Kept(File.Exists(entry.Log) ? entry.Log : entry.Run.StandardError, StderrLimit, StderrEncodedLimit);
        return new(entry.Id, end.Outcome, end.Detail)
        {
            ExitCode = end.ExitCode,
            StandardOutput = stdout.Text,
            StandardError = stderr.Text,
            StandardOutputCut = stdout.Cut,
            StandardErrorCut = stderr.Cut,
            StartedAt = end.StartedAt,
            CompletedAt = end.CompletedAt,
            Warning = end.Warning,
            Code = end.Code,
            Evidence = end.Evidence,
            Commands = end.Commands,
            Obstacles = end.Obstacles,
            Rehearsal = end.Rehearsal,
            Steps = entry.Progress,
        };
    }

    /// <summary>Standard error as it is kept: what a verdict is made of.</summary>
    public static string Errors(JournalEntry entry) => Kept(entry.Run.StandardError, StderrLimit, StderrEncodedLimit).Text;

    private static KeptOutput Kept(string path, int limit, int encodedLimit) => KeptOutput.Read(path, limit, encodedLimit);

    private const int StdoutLimit = 1024 * 1024;
    private const int StderrLimit = 256 * 1024;

    // Together below the 4 MiB the server takes in one message.
    private const int StdoutEncodedLimit = 2816 * 1024;
    private const int StderrEncodedLimit = 768 * 1024;
}
