using System.Text.Json;
using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Guests;

/// <summary>
/// This node as protection asks and commands it. Whatever fails throws a <see cref="StepException"/> with Proxmox VE's message.
/// </summary>
internal sealed record PveNode(Host Host, NodeName Name, BoundedReads Reads, TimeProvider Clock, CancellationToken Stopping)
{
    public ProtectionNotes Notes => new(Host, Clock);

    public BackupLedger Backups => new(Host);

    /// <summary>The owner's backup jobs. Copies of this record share them, so that Proxmox VE isn't asked again for each guest.</summary>
    public BackupJobs BackupJobs { get; } = new(Host, Name, Reads, Clock);

    /// <summary>How health checks enter containers.</summary>
    public ContainerEntry Entry { get; init; } = ContainerEntry.Pct;

    public Task<T> Read<T>(Func<T> read) => Reads.Read(Host.At("/etc/pve"), read, Stopping);

    public async Task<IReadOnlyList<StorageCfg>> Storages() =>
        StorageCfg.Parse(await Text("/etc/pve/storage.cfg"), Name);

    /// <summary>A file of the cluster; empty when it is not there.</summary>
    public async Task<string> Text(string path) => await Read(() => HaFiles.Text(Host, path)) ?? string.Empty;

    /// <summary>Runs a command that may be repeated. An agent that ends leaves it running.</summary>
    public async Task<string> Run(string program, params string[] arguments)
    {
        string[] command = [program, .. arguments];
        return OutputOf(await Try(command, CommandLimits.Of(command)));
    }

    /// <summary>The same with a time limit of its own, and without an exception when it fails.</summary>
    public Task<ProgramEnd> Try(string[] command, TimeSpan limit) =>
        new Programs(Host).RunApart(command[0], command[1..], limit, 4 << 20, CancellationToken.None).WaitAsync(Stopping);

    /// <summary>What a command printed; throws when it has failed.</summary>
    public static string OutputOf(ProgramEnd end)
    {
        if (end.Problem is { } problem)
        {
            throw new StepException(PlainText.Of(problem, 600));
        }

        return end.Output;
    }

    /// <summary>Asks the API, below this node unless the path begins with a slash.</summary>
    public async Task<JsonElement> Ask(string path, params string[] options)
    {
        try
        {
            if (!path.StartsWith('/'))
            {
                path = $"/nodes/{Name}/{path}";
            }

            var output = await Run("pvesh", ["get", path, .. options, "--output-format", "json"]);

            // Storage plugins print their warnings before the answer.
            var lastLine = output.TrimEnd().Split('\n')[^1];
            return JsonElement.Parse(lastLine);
        }
        catch (JsonException)
        {
            throw new StepException($"the answer of pvesh get {path} cannot be read");
        }
    }

    /// <summary>Waits until something holds; false when it does not in time.</summary>
    public async Task<bool> Until(Func<Task<bool>> holds, TimeSpan limit)
    {
        var began = Clock.GetTimestamp();
        while (!await holds())
        {
            if (Clock.GetElapsedTime(began) > limit)
            {
                return false;
            }

            await Task.Delay(TimeSpan.FromSeconds(1), Clock, Stopping);
        }

        return true;
    }
}
