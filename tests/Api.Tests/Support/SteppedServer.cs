using NannyOrleans.Tests.InProcess;
using Xunit.v3;

namespace NannyOrleans.Api.Tests.Support;

/// <summary>Gives each class a <see cref="SteppedServer"/>. They run alone, because it only settles in an idle process.</summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class Stepped : IClassFixture<SteppedServer>;

/// <summary>
/// The whole server in this process, on the scenarios' fixture. Each call of a <see cref="Caller"/> or <see cref="HostPeer"/> returns when
/// the server has settled. Its clock only moves when the test lets time pass, or waits for something that needs time.
/// </summary>
public sealed class SteppedServer : TestedServer, IAsyncLifetime, INotifyTestLifecycleAsync
{
    private ApiFleet? fleet;
    private DateTimeOffset signedInAt;

    public async ValueTask InitializeAsync()
    {
        if (TestSize.IsQuick) // its tests are marked [NotQuick]
        {
            return;
        }

        fleet = await ApiFleet.Start(Password);
        signedInAt = fleet.Now;
        await Connect(fleet.Url, fleet.DataPath);
    }

    public async ValueTask OnTestStartingAsync(IXunitTest test)
    {
        if (fleet is null)
        {
            return;
        }

        // Whatever came before is then in the past, whether or not an earlier test has moved the clock.
        await fleet.Pass(InProcessFleet.Step);

        // A token lasts an hour, and a test that fails may use up much of that.
        if (fleet.Now - signedInAt > TimeSpan.FromMinutes(10))
        {
            signedInAt = fleet.Now;
            await Connect(fleet.Url, fleet.DataPath);
        }
    }

    public ValueTask OnTestFinishedAsync(IXunitTest test) => ValueTask.CompletedTask;

    /// <inheritdoc cref="InProcessFleet.Pass"/>
    internal Task Pass(TimeSpan time) => fleet!.Pass(time);

    /// <inheritdoc cref="InProcessFleet.Until"/>
    internal Task<T> Until<T>(Func<Task<T>> ask, Func<T, bool> isThere, string waitedFor) => fleet!.Until(ask, isThere, waitedFor);

    public ValueTask DisposeAsync() => fleet?.DisposeAsync() ?? ValueTask.CompletedTask;
}
