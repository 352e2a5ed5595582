namespace NannyOrleans.Api.Tests.Support;

/// <summary>A server that tests kill and start again over the same data. A test begins with the process that the last one left.</summary>
public sealed class RestartedServer : IAsyncDisposable
{
    public const string Password = "a password of its own";

    private readonly DataDirectory data = new();
    private ServerProcess? server;

    /// <summary>The number of its starts so far.</summary>
    internal int Starts { get; private set; }

    /// <summary>The database of its history.</summary>
    internal string History => data.PathOf("history.db");

    /// <summary>Gives the running process, or starts one at a new address.</summary>
    internal async Task<ServerProcess> EnsureRunning()
    {
        if (server is not null && !server.Program.HasExited)
        {
            return server;
        }

        await End();
        server = await ServerProcess.Start(data.Path, Password);
        Starts++;
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        await End();
        data.Dispose();
    }

    private async Task End()
    {
        if (server is not null)
        {
            await server.DisposeAsync();
            server = null;
        }
    }
}
