using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Support;

/// <summary>The jobs that arrived on one connection and have not been taken.</summary>
internal sealed class JobInbox
{
    private readonly Lock gate = new();
    private readonly List<Job> waiting = [];
    private readonly HashSet<JobId> taken = [];
    private TaskCompletionSource arrival = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Includes repeats of jobs that were taken.</summary>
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
            waiting.Add(job);
            arrival.SetResult();
            arrival = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Waits for a matching job, and leaves the others. No job is taken twice, although the server repeats unanswered ones.</summary>
    public async Task<T> Take<T>(Func<T, bool> isWanted)
        where T : Job
    {
        while (true)
        {
            Task next;
            lock (gate)
            {
                waiting.RemoveAll(job => taken.Contains(job.Id));
                if (waiting.OfType<T>().FirstOrDefault(isWanted) is { } found)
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
