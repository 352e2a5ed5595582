using NannyOrleans.Tests.InProcess;

namespace NannyOrleans.Api.Tests.Support;

/// <summary>Gives each class a <see cref="SteppedServer"/>. They run alone, because it only settles in an idle process.</summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class Stepped : IClassFixture<SteppedServer>;

/// <summary>
/// The whole server in this process, on the scenarios' fixture. Each call of a <see cref="Caller"/> or <see cref="HostPeer"/> returns when
/// the server has settled. Its clock only moves when the test lets time pass, or waits for something that needs time.
/// </summary>
public sealed class SteppedServer : TestedServer, IAsyncLifetime
{
    private ApiFleet? fleet;

    public async ValueTask InitializeAsync()
    {
        if (TestSize.IsQuick) // its tests are marked [NotQuick]
        {
            return;
        }

        fleet = await ApiFleet.Start(Password);
        await Connect(fleet.Url, fleet.DataPath);
    }

    /// <inheritdoc cref="InProcessFleet.Pass"/>
    internal Task Pass(TimeSpan time) => fleet!.Pass(time);

    /// <inheritdoc cref="InProcessFleet.Until"/>
    internal Task<T> Until<T>(Func<Task<T>> ask, Func<T, bool> isThere, string waitedFor) => fleet!.Until(ask, isThere, waitedFor);

    public ValueTask DisposeAsync() => fleet?.DisposeAsync() ?? ValueTask.CompletedTask;
}
