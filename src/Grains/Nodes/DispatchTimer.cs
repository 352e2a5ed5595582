namespace NannyOrleans.Grains.Nodes;

/// <summary>Retries sending a node's jobs, so that a brief obstacle doesn't delay them until the agent's next message.</summary>
internal sealed class DispatchTimer(IGrainBase activation, Func<Task> sendDue)
{
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(3);

    private IGrainTimer? timer;

    /// <summary>Schedules one retry, unless one is scheduled already.</summary>
    public void Schedule() => timer ??= activation.RegisterGrainTimer(Fire, Delay, Timeout.InfiniteTimeSpan);

    private Task Fire()
    {
        timer?.Dispose();
        timer = null;
        return sendDue();
    }
}
