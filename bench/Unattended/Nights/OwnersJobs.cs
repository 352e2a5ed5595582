using System.Collections.Concurrent;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>Runs each of the owner's jobs once, beside the first schedule that installs a package in its guest.</summary>
internal sealed class OwnersJobs(IReadOnlyList<OwnersJob> jobs, Lab lab, CancellationToken cancellationToken)
{
    private readonly List<OwnersJob> started = [];
    private readonly ConcurrentDictionary<OwnersJob, string> errors = [];

    public IEnumerable<string> ListErrors() => errors.Select(error => $"{error.Key} has failed: {error.Value}");

    public async Task Prepare()
    {
        foreach (var job in jobs)
        {
            await Command.Run(job.BuildCommand(lab, "prepare"));
        }
    }

    /// <summary>Returns the jobs that have started during a schedule's run, once they have ended.</summary>
    public async Task<List<OwnersJob>> RunBeside(Task schedule)
    {
        var since = DateTime.UtcNow;
        Dictionary<OwnersJob, Task> running = [];
        while (!schedule.IsCompleted)
        {
            foreach (var job in jobs.Except(started).Where(job => HasInstalledSince(job.Guest, since)).ToList())
            {
                started.Add(job);
                running[job] = Run(job);
            }

            await Task.Delay(TimeSpan.FromMilliseconds(200), cancellationToken);
        }

        await Task.WhenAll(running.Values);
        return [.. running.Keys];
    }

    /// <summary>Says for each job that has started whether its result is still there.</summary>
    public async Task<Dictionary<OwnersJob, bool>> Verify()
    {
        Dictionary<OwnersJob, bool> results = [];
        foreach (var job in started)
        {
            results[job] = !errors.ContainsKey(job) && (await Command.Try(job.BuildCommand(lab, "verify"))).Output.Trim() is "intact";
        }

        return results;
    }

    private async Task Run(OwnersJob job)
    {
        var ended = await Command.Try(job.BuildCommand(lab, "run"));
        if (ended.ExitCode is not 0)
        {
            errors[job] = $"exit code {ended.ExitCode}. {ended.Errors.Trim()}";
        }
    }

    private bool HasInstalledSince(Guest guest, DateTime since) =>
        File.GetLastWriteTimeUtc($"{lab.GetFolder(guest)}/upper/var/log/dpkg.log") > since;
}
