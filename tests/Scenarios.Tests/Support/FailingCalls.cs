namespace NannyOrleans.Scenarios.Tests.Support;

/// <summary>Lets the grain calls fail that a test chooses.</summary>
internal sealed class FailingCalls : IIncomingGrainCallFilter
{
    /// <summary>The name of the method whose calls fail; null for none.</summary>
    public string? Method { get; set; }

    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (context.MethodName == Method)
        {
            throw new TimeoutException($"{Method} does not answer.");
        }

        return context.Invoke();
    }
}
