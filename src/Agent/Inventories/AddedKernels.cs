using System.Text;
using NannyOrleans.Agent.Linux;

namespace NannyOrleans.Agent.Inventories;

/// <summary>Remembers the kernels that our own updates have added, because only those are ever removed without being asked for.</summary>
internal sealed class AddedKernels(Host host)
{
    private const string FileName = "/var/lib/nannyagent/added-kernels";

    public string[] Read() => (new HostTexts(host).Read(FileName, []) ?? string.Empty).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Adds kernels, and forgets those that are no longer installed.</summary>
    public void Add(IEnumerable<string> releases)
    {
        var present = Read().Union(releases).Where(release => File.Exists(host.At($"/boot/vmlinuz-{release}")));
        DurableFile.MakeDirectory(host.State);
        DurableFile.Write(host.At(FileName), Encoding.UTF8.GetBytes(string.Concat(present.Select(release => $"{release}\n"))));
    }
}
