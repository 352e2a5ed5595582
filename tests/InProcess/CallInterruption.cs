namespace NannyOrleans.Tests.InProcess;

/// <summary>Runs an action once, when the next call of a grain method arrives and before the grain sees it.</summary>
internal sealed class CallInterruption : IIncomingGrainCallFilter
{
    private Planned? planned;

    public void Plan(string method, Action action) => planned = new(method, action);

    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (context.MethodName == planned?.Method)
        {
            Interlocked.Exchange(ref planned, null)?.Action();
        }

        return context.Invoke();
    }

    private sealed record Planned(string Method, Action Action);
}
