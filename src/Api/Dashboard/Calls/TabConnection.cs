using Microsoft.AspNetCore.Components.Server.Circuits;

namespace NannyOrleans.Api.Dashboard.Calls;

/// <summary>
/// Whether a browser's tab is connected. The pages of a tab that has gone are kept for some minutes, in case it comes back. Until then
/// nobody sees them, so their news waits.
/// </summary>
internal sealed class TabConnection : CircuitHandler
{
    private readonly HashSet<Action> missed = [];
    private bool isDown;

    /// <summary>Tells a page of news now, or once when the tab is back.</summary>
    public void Tell(Action news)
    {
        lock (missed)
        {
            if (isDown)
            {
                missed.Add(news);
                return;
            }
        }

        news();
    }

    public override Task OnConnectionDownAsync(Circuit circuit, CancellationToken cancellationToken)
    {
        lock (missed)
        {
            isDown = true;
        }

        return Task.CompletedTask;
    }

    public override Task OnConnectionUpAsync(Circuit circuit, CancellationToken cancellationToken)
    {
        Action[] waiting;
        lock (missed)
        {
            isDown = false;
            waiting = [.. missed];
            missed.Clear();
        }

        Array.ForEach(waiting, news => news());
        return Task.CompletedTask;
    }
}
