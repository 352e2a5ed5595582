using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace NannyOrleans.Silo.Tests;

/// <summary>What an API process makes of a call that waits while a silo dies.</summary>
public sealed class LostCallsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_server_is_unavailable_also_if_the_answer_comes_just_after_the_death(bool isAnswered)
    {
        using var departures = new SiloDepartures();
        var answer = new TaskCompletionSource();
        var context = DispatchProxy.Create<IOutgoingGrainCallContext, PlayedCall>();
        ((PlayedCall)context).Answer = answer.Task;

        // This scheduler runs one task at a time. So the filter goes on only after the death and the answer, as on a busy machine.
        var oneAtATime = new TaskFactory(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);
        var call = await oneAtATime.StartNew(() => new LostCalls(departures).Invoke(context));
        await oneAtATime.StartNew(() =>
        {
            var dying = new Thread(() => departures.Tell(isDeath: true));
            dying.Start();
            dying.Join();
            if (isAnswered)
            {
                answer.SetResult();
            }
        });

        await Assert.ThrowsAsync<SiloUnavailableException>(() => call);
    }

    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
    internal class PlayedCall : DispatchProxy
    {
        public Task Answer { get; set; } = Task.CompletedTask;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod?.Name is nameof(IOutgoingGrainCallContext.Invoke) ? Answer : null;
    }
}
