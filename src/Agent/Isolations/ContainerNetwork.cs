using Microsoft.Win32.SafeHandles;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Isolations;

/// <summary>
/// An open network namespace that belongs to one container alone. LXC lets a container share the namespace of its node or of another
/// container, where a filter would cut those off too.
/// </summary>
internal sealed class ContainerNetwork : IDisposable
{
    private readonly SafeFileHandle handle;

    private ContainerNetwork(SafeFileHandle handle) => this.handle = handle;

    /// <summary>The path for <c>nsenter</c>. It leads to the checked namespace even if the container's pid has been reused.</summary>
    public string Path => GetPath(handle);

    /// <summary>Opens the network namespace of a container's process, and checks that the container doesn't share it.</summary>
    /// <exception cref="StepException">The namespace is shared or could not be checked.</exception>
    public static ContainerNetwork Open(Vmid vmid, int pid, string proc = "/proc")
    {
        try
        {
            var handle = File.OpenHandle($"{proc}/{pid}/ns/net");
            try
            {
                CheckOwner(ReadName(handle), vmid, pid, proc);
                return new(handle);
            }
            catch
            {
                handle.Dispose();
                throw;
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new StepException($"its network namespace could not be checked: {PlainText.Of(failure.Message, 200)}");
        }
    }

    public void Dispose() => handle.Dispose();

    private static void CheckOwner(string network, Vmid vmid, int pid, string proc)
    {
        // The agent stands for the node, because even root can't always read the namespace of pid 1.
        if (network == ReadNetwork($"{proc}/self"))
        {
            throw new StepException("it shares the network of its node");
        }

        // Reading the namespace again shows that the control group is not that of a later process with the same pid.
        var container = ReadContainer($"{proc}/{pid}");
        if (container is null || !container.EndsWith($"/lxc/{vmid}", StringComparison.Ordinal) || network != ReadNetwork($"{proc}/{pid}"))
        {
            throw new StepException($"process {pid} does not belong to container {vmid}");
        }

        var processes = Directory.EnumerateDirectories(proc).Where(path => System.IO.Path.GetFileName(path).All(char.IsAsciiDigit));
        if (processes.Any(process => IsOtherContainerIn(network, process, container)))
        {
            throw new StepException("it shares its network with another container");
        }
    }

    private static bool IsOtherContainerIn(string network, string process, string ownContainer)
    {
        try
        {
            var container = ReadContainer(process);
            return container is not null && container != ownContainer && ReadNetwork(process) == network;
        }
        catch (Exception failure) when (failure is FileNotFoundException || !Directory.Exists(process))
        {
            return false; // a zombie has no namespace, and a process that has just exited can cause any error
        }
    }

    private static string? ReadContainer(string process) =>
        ProcessGroups.ContainerOf(ProcessGroups.Of(File.ReadAllBytes($"{process}/cgroup")));

    private static string ReadNetwork(string process)
    {
        using var network = File.OpenHandle($"{process}/ns/net");
        return ReadName(network);
    }

    private static string ReadName(SafeFileHandle network) =>
        new FileInfo(GetPath(network)).LinkTarget ?? throw new IOException($"{GetPath(network)} can't be read.");

    private static string GetPath(SafeFileHandle file) => $"/proc/{Environment.ProcessId}/fd/{file.DangerousGetHandle()}";
}
