using Orleans.Runtime.Diagnostics;

namespace NannyOrleans.Grains;

/// <summary>
/// Lets a long poll end when its grain begins to deactivate. Orleans holds back all new calls until the running ones have ended, and only
/// calls <c>OnDeactivateAsync</c> after that.
/// </summary>
internal sealed class Deactivation
{
    private readonly TaskCompletionSource begun = new(TaskCreationOptions.RunContinuationsAsynchronously);

    static Deactivation() => GrainLifecycleEvents.AllEvents.Subscribe(new Observer());

    /// <summary>Starts watching an activation.</summary>
    public Deactivation(IGrainContext activation) => activation.SetComponent(this);

    public bool HasBegun => begun.Task.IsCompleted;

    /// <summary>Waits for news, the timeout or the deactivation, whichever comes first.</summary>
    public async Task WaitFor(Task news, TimeSpan timeout, TimeProvider clock)
    {
        Task first = Task.WhenAny(news, begun.Task).WaitAsync(timeout, clock);
        await first.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private sealed class Observer : IObserver<GrainLifecycleEvents.LifecycleEvent>
    {
        public void OnNext(GrainLifecycleEvents.LifecycleEvent value)
        {
            if (value is GrainLifecycleEvents.Deactivating)
            {
                value.GrainContext.GetComponent<Deactivation>()?.begun.TrySetResult();
            }
        }

        public void OnError(Exception error)
        {
        }

        public void OnCompleted()
        {
        }
    }
}
