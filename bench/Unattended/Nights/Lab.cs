namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>One node of the lab with its containers. Disposing it removes them.</summary>
internal sealed class Lab(string folder, IReadOnlyList<Guest> guests) : IAsyncDisposable
{
    public const string Node = "pve1";

    public string NodeRoot => $"{folder}/hosts/{Node}";

    /// <summary>The variable with which a program finds the node's commands, such as <c>pct</c>.</summary>
    public string NodePath => $"PATH={NodeRoot}/usr/sbin:{NodeRoot}/usr/bin:/usr/sbin:/usr/bin";

    /// <summary>Gets the directory with a container's layers: <c>upper</c> has its changes, and <c>base</c> lists the others.</summary>
    public string GetFolder(Guest guest) => $"{folder}/lxc/{guest.Vmid}";

    /// <summary>Builds the lab's plan, in which all guests are stopped and have these tools in a layer above their own packages.</summary>
    public static IEnumerable<string> BuildPlan(IEnumerable<Guest> guests, string tools)
    {
        yield return $"host 1 {Node} 10.99.0.11";
        foreach (var guest in guests)
        {
            string[] layers = ["ca-certificates", guest.Packages, tools];
            yield return $"guest {guest.Vmid} lxc {Node} off {guest.Name} packages={string.Join('+', layers.Except([""]))}";
        }
    }

    public async Task Create(IEnumerable<string> plan)
    {
        await File.WriteAllLinesAsync($"{folder}.plan", plan);
        await Run("up", "--plan", $"{folder}.plan");
        foreach (var guest in new[] { Guest.Server, Guest.Database, Guest.Home }.Intersect(guests))
        {
            await Configure(guest, "memory", "1024");
        }
    }

    /// <summary>Lays a directory over a stopped guest's system. Snapshots don't copy its files.</summary>
    public async Task AddLayer(Guest guest, string layer)
    {
        var layers = $"{GetFolder(guest)}/base";
        await File.WriteAllTextAsync(layers, $"{layer}:{await File.ReadAllTextAsync(layers)}");
    }

    /// <summary>Lists Debian's original files of the packages that a guest has installed.</summary>
    public IEnumerable<string> ListPackageFiles(Guest guest)
    {
        var layers = File.ReadAllText($"{GetFolder(guest)}/base").Split(':');
        return layers.Select(layer => $"{layer}/srv/debs").Where(Directory.Exists).SelectMany(Directory.GetFiles);
    }

    public Task<string> Run(params string[] words) => Command.Run([Programs.Lab, .. words, "--dir", folder]);

    public Task Configure(Guest guest, string key, string value) => Run("conf", $"{guest.Vmid}", key, value);

    public Task WriteClusterFile(string name, string content) =>
        Command.Run("/bin/sh", "-c", "printf %s \"$0\" | \"$@\"", content, Programs.Lab, "write", name, "--dir", folder);

    public Task RunPct(string verb, Guest guest) => Command.Run("env", NodePath, "pct", verb, $"{guest.Vmid}");

    public async Task<List<Guest>> ListRunning()
    {
        var list = await Command.Run("env", NodePath, "pct", "list");
        var rows = list.Split('\n').Select(row => row.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        return [.. guests.Where(guest => rows.Any(row => row is [var vmid, "running", ..] && vmid == $"{guest.Vmid}"))];
    }

    /// <summary>Gets the file with which <c>nsenter --net</c> joins a running guest's network.</summary>
    public async Task<string> FindNetwork(Guest guest)
    {
        var pid = await Command.Run("/usr/bin/lxc-info", "-P", $"{folder}/lxc", "-n", $"{guest.Vmid}", "--pid", "--no-humanize");
        return $"/proc/{pid.Trim()}/ns/net";
    }

    /// <summary>Builds a command that runs as root in a guest, past Proxmox VE.</summary>
    public string[] BuildCommand(Guest guest, params string[] words) =>
    [
        "/usr/bin/lxc-attach", "-P", $"{folder}/lxc", "-n", $"{guest.Vmid}", "--",
        "/usr/bin/env", "-i", "PATH=/usr/sbin:/usr/bin", "HOME=/root", .. words,
    ];

    /// <summary>Builds a command that runs in the node's own system, which has its packages.</summary>
    public string[] BuildNodeCommand(params string[] words) => ["env", NodePath, "env", "-i", "PATH=/usr/sbin:/usr/bin", .. words];

    /// <summary>Counts a guest's tasks of one type, such as <c>vzrollback</c>, in Proxmox VE's task log.</summary>
    public int CountTasks(Guest guest, string type)
    {
        var index = $"{NodeRoot}/var/log/pve/tasks/index";
        if (!File.Exists(index))
        {
            return 0;
        }

        return File.ReadLines(index).Count(line => line.Contains($":{type}:{guest.Vmid}:", StringComparison.Ordinal));
    }

    public async ValueTask DisposeAsync() => await Run("down");
}
