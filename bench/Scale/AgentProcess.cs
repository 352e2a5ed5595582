using System.Diagnostics;
using System.Text.Json;

namespace NannyOrleans.Bench.Scale;

/// <summary>What a process of agents needs first.</summary>
/// <param name="Server">The Api process that they connect to.</param>
/// <param name="Keys">The directory of the installation's keys.</param>
/// <param name="ModelToken">A token that the installation has given to an agent.</param>
internal sealed record AgentStart(Uri Server, string Keys, string ModelToken);

/// <summary>What a process of agents is to do. Without any order it only counts.</summary>
internal sealed record AgentOrders
{
    /// <summary>The clusters whose hosts and VMs connect.</summary>
    public IReadOnlyList<int> Connect { get; init; } = [];

    /// <summary>A pool that loses a disk now.</summary>
    public DegradedPool? Degrade { get; init; }

    /// <summary>True when no more samples are to be sent.</summary>
    public bool EndSamples { get; init; }
}

/// <summary>A pool of a host.</summary>
internal sealed record DegradedPool(int Host, string Name);

/// <summary>Starts and directs one process of <see cref="ManyAgents"/>.</summary>
internal sealed class AgentProcess : IDisposable
{
    private readonly Process process;
    private readonly SemaphoreSlim turn = new(1, 1);

    public AgentProcess(AgentStart start)
    {
        string[] command = ["--pdeathsig", "KILL", "dotnet", typeof(AgentProcess).Assembly.Location, ManyAgents.Argument];
        process = Launcher.Start(new("setpriv", command) { RedirectStandardInput = true, RedirectStandardOutput = true });
        process.StandardInput.WriteLine(JsonSerializer.Serialize(start));
    }

    /// <summary>Gives orders, and waits until they are done.</summary>
    public async Task<AgentCounts> Do(AgentOrders orders)
    {
        await turn.WaitAsync();
        try
        {
            await process.StandardInput.WriteLineAsync(JsonSerializer.Serialize(orders));
            var line = await process.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException("The agents have ended.");
            return JsonSerializer.Deserialize<AgentCounts>(line)!;
        }
        finally
        {
            turn.Release();
        }
    }

    public void Dispose()
    {
        process.Kill();
        process.WaitForExit();
        process.Dispose();
        turn.Dispose();
    }
}
