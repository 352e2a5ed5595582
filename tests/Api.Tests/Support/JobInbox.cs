using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Support;

/// <summary>The jobs that arrived on one connection and have not been taken.</summary>
/// <remarks>The server repeats a job until it has a report, so any job may arrive twice. Such repeats are only counted.</remarks>
internal sealed class JobInbox
{
    private readonly Lock gate = new();
    private readonly List<Job> waiting = [];
    private readonly HashSet<JobId> taken = [];
    private readonly HashSet<JobId> reported = [];
    private TaskCompletionSource arrival = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public int Repeats { get; private set; }

    public IReadOnlyList<Job> Waiting
    {
        get
        {
            lock (gate)
            {
                return [.. waiting];
            }
        }
    }

    public void Add(Job job)
    {
        lock (gate)
        {
            var isKnown = taken.Contains(job.Id) || waiting.Exists(other => other.Id == job.Id);
            if (isKnown && !reported.Contains(job.Id))
            {
                Repeats++;
                return;
            }

            waiting.Add(job);
            arrival.SetResult();
            arrival = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Notes that the server has accepted a report of a job.</summary>
    public void NoteReport(JobId job)
    {
        lock (gate)
        {
            reported.Add(job);
        }
    }

    /// <summary>Waits for a matching job, and leaves the others. No job is taken twice.</summary>
    public async Task<T> Take<T>(Func<T, bool> isWanted)
        where T : Job
    {
        while (true)
        {
            Task next;
            lock (gate)
            {
                if (waiting.OfType<T>().FirstOrDefault(job => !taken.Contains(job.Id) && isWanted(job)) is { } found)
                {
                    waiting.Remove(found);
                    taken.Add(found.Id);
                    return found;
                }

                next = arrival.Task;
            }

            await next;
        }
    }
}
