namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>
/// Sums machines in chunks, and reuses the sum of each chunk that is the same as in the previous call. A sum can't be stale, because
/// every call compares all names and findings, and <see cref="MachineFindings"/> are immutable. Calls may run concurrently.
/// </summary>
public sealed class FindingSumCache
{
    /// <summary>The machines in a chunk. Smaller chunks would repeat more of the work that similar machines share.</summary>
    public const int ChunkSize = 2500;

    private volatile Chunk[] latest = [];

    /// <summary>Returns the sum of each chunk.</summary>
    public ClusterHoles[] Sum(IEnumerable<(MachineName Name, MachineFindings Holes)> machines)
    {
        var previous = latest;
        var chunks = new List<Chunk>();
        foreach (var current in machines.Chunk(ChunkSize))
        {
            var chunk = previous.ElementAtOrDefault(chunks.Count);
            if (chunk is null || !chunk.Machines.SequenceEqual(current))
            {
                chunk = new(current, FindingSums.Of(current));
            }

            chunks.Add(chunk);
        }

        latest = [.. chunks];
        return [.. chunks.Select(chunk => chunk.Sum)];
    }

    private sealed record Chunk((MachineName Name, MachineFindings Holes)[] Machines, ClusterHoles Sum);
}
