namespace NannyOrleans.Tests.InProcess;

/// <summary>Lets the grain calls fail that a test chooses.</summary>
internal sealed class FailingCalls : IIncomingGrainCallFilter, IOutgoingGrainCallFilter
{
    /// <summary>The name of the method whose calls fail; null for none.</summary>
    public string? Method { get; set; }

    /// <summary>The key of the one grain at which they fail; null for all grains.</summary>
    public string? Key { get; set; }

    /// <summary>The type of grain that begins to deactivate whenever it calls another, as when its silo stops; null for none.</summary>
    public string? DeactivatedCaller { get; set; }

    public Task Invoke(IOutgoingGrainCallContext context)
    {
        if (DeactivatedCaller is not null && context.SourceId?.Type.ToString() == DeactivatedCaller)
        {
            context.SourceContext!.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "A test has ended it."));
        }

        return context.Invoke();
    }

    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (context.MethodName == Method && (Key is null || Key == context.TargetId.Key.ToString()))
        {
            throw new TimeoutException($"{Method} does not answer.");
        }

        return context.Invoke();
    }
}
