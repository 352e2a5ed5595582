using System.Net;
using System.Text.Json;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>The health checks that only a Proxmox VE node has. Its services are checked like those of any machine.</summary>
internal sealed class NodeChecks(PveNode node)
{
    private const int MostOfEachKind = 200;
    private const int LongestDevice = 500;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    // Proxmox VE waits several seconds for each storage that doesn't answer.
    private static readonly TimeSpan StorageLimit = TimeSpan.FromMinutes(2);

    private readonly Host host = node.Host;

    /// <summary>The port of the web interface, which Proxmox VE doesn't let anybody change.</summary>
    public int WebPort { get; init; } = 8006;

    /// <summary>Runs them all.</summary>
    /// <param name="before">The results before the change; null for the first observation.</param>
    public async Task<HealthResult[]> Run(IReadOnlyList<HealthResult>? before) =>
    [
        new(CheckId.Boot) { Run = host.BootId() },
        new(CheckId.Packages, new UnfinishedPackages(host).Read() is false ? null : CheckFailure.Describe("dpkg has not finished")),
        .. await CheckWebInterface(),
        .. await CheckStorages(),
        .. ListEntries("/sys/class/net").Select(CheckNetworkPort).OfType<HealthResult>().Take(MostOfEachKind),
        .. await CheckCorosyncLinks(),
        .. ListEntries("/sys/bus/pci/devices").Select(device => CheckDriver(device, before is null)).OfType<HealthResult>()
            .Take(before is null ? MostOfEachKind : int.MaxValue),
        .. await CheckGuestDevices(before),
    ];

    private static string? ReadLinkName(string path) => Path.GetFileName(new FileInfo(path).LinkTarget);

    private string? ReadValue(string path) => new HostTexts(host).Value(path, []);

    private string[] ListEntries(string directory) => Directory.Exists(host.At(directory))
        ? [.. Directory.EnumerateFileSystemEntries(host.At(directory)).Select(entry => $"{directory}/{Path.GetFileName(entry)}").Order()]
        : [];

    private async Task<HealthResult[]> CheckWebInterface()
    {
        if (!File.Exists(host.At("/usr/bin/pveproxy")))
        {
            return [];
        }

        const string Setting = "LISTEN_IP=";
        var configured = (new HostTexts(host).Read("/etc/default/pveproxy", []) ?? string.Empty).Split('\n', StringSplitOptions.TrimEntries)
            .LastOrDefault(line => line.StartsWith(Setting, StringComparison.Ordinal))?[Setting.Length..].Trim('"', '\'');
        var isBound = IPAddress.TryParse(configured, out var bound) && !bound.Equals(IPAddress.Any) && !bound.Equals(IPAddress.IPv6Any);
        var network = new MachineNetwork(isBound ? [bound!] : [IPAddress.Loopback, IPAddress.IPv6Loopback], process: null);
        var answer = await SiteRequest.Send(network, new($"https://{SiteRequest.DefaultHost}:{WebPort}/"), Limit, node.Stopping);
        CheckFailure? failure = answer switch
        {
            { Reply: not SiteReply.Status } => new(FailureType.NoAnswer),
            { Status: >= 400 } => new(FailureType.HttpStatus, Code: answer.Status),
            _ => null,
        };
        return [new(new(CheckType.WebInterface), failure)];
    }

    // pvestatd's figures may be minutes old, and from before the update. A new process also loads the new storage plugins.
    private async Task<HealthResult[]> CheckStorages()
    {
        var listing = new CheckId(CheckType.Storage);
        var end = await node.Try(["pvesh", "get", $"/nodes/{node.Name}/storage", "--output-format", "json"], StorageLimit);
        try
        {
            var rows = JsonElement.Parse(PveNode.OutputOf(end).TrimEnd().Split('\n')[^1]);
            var storages = LenientJson.Items(rows).Where(row => LenientJson.Number(row, "enabled") is not 0).Select(row => new HealthResult(
                new(CheckType.Storage, PlainText.Of(LenientJson.Text(row, "storage") ?? "?", 80)),
                LenientJson.Number(row, "active") is 1 ? null : CheckFailure.Describe("it is not active")));
            return [new(listing), .. storages.OrderBy(result => result.Id.Name, StringComparer.Ordinal).Take(MostOfEachKind)];
        }
        catch (Exception e) when (e is StepException or JsonException)
        {
            return [new(listing, CheckFailure.Describe(PlainText.Of(e.Message, 200)))];
        }
    }

    private HealthResult? CheckNetworkPort(string path) => ReadLinkName(host.At($"{path}/master")) is { } master
        ? NodeReader.ReadNetworkPort(Path.GetFileName(path), master, ReadValue($"{path}/operstate"))
        : null;

    private HealthResult? CheckDriver(string path, bool isFirst) => NodeReader.ReadPciDevice(
        Path.GetFileName(path), ReadValue($"{path}/class") ?? string.Empty, ReadLinkName(host.At($"{path}/driver")), isFirst);

    // Without a cluster the command fails and prints no link.
    private async Task<IEnumerable<HealthResult>> CheckCorosyncLinks() =>
        NodeReader.ReadCorosyncLinks((await node.Try(["corosync-cfgtool", "-s"], Limit)).Output).Take(MostOfEachKind);

    // Afterwards the same devices count, even if their guest has migrated.
    private async Task<IEnumerable<HealthResult>> CheckGuestDevices(IReadOnlyList<HealthResult>? before)
    {
        string[] devices = before is null
            ? await ListGuestDevices()
            : [.. before.Where(old => old.Id.Type is CheckType.GuestDevice).Select(old => old.Id.Name)];
        var existing = ListEntries("/sys/bus/pci/devices").Select(path => GuestDevices.Pci + Path.GetFileName(path)).ToHashSet();
        foreach (var path in ListEntries("/sys/bus/usb/devices"))
        {
            existing.Add(GuestDevices.Usb + Path.GetFileName(path));
            existing.Add($"{GuestDevices.Usb}{ReadValue($"{path}/idVendor")}:{ReadValue($"{path}/idProduct")}");
        }

        if (Array.FindAll(devices, device => device is ['/', ..]) is [_, ..] files)
        {
            var found = PveNode.OutputOf(await node.Try(HealthScripts.ListExisting(files.Select(host.At)), Limit)).Split('\n');
            existing.UnionWith(files.Where(file => found.Contains(host.At(file))));
        }

        return devices.Select(device => new HealthResult(
            new(CheckType.GuestDevice, device), existing.Contains(device) ? null : new CheckFailure(FailureType.Gone)));
    }

    private async Task<string[]> ListGuestDevices()
    {
        var devices = new List<string>();
        foreach (var (type, vmid, ofGuest) in await node.Read(ListConfiguredDevices))
        {
            if (ofGuest is not [] && (await new GuestProcesses(host).Find(type, vmid, node.Stopping)).Status is not GuestStatus.Stopped)
            {
                devices.AddRange(ofGuest.Select(device => PlainText.Of(device, LongestDevice)));
            }
        }

        return [.. devices.Distinct().Order(StringComparer.Ordinal).Take(MostOfEachKind)];
    }

    private List<(GuestType Type, Vmid Vmid, string[] Devices)> ListConfiguredDevices()
    {
        var files = PveFiles.Read(host, node.Name);
        var guests = new List<(GuestType, Vmid, string[])>();
        foreach (var (type, confs) in new[] { (GuestType.Lxc, files.Lxc), (GuestType.Qemu, files.Qemu) })
        {
            foreach (var (name, conf) in confs ?? new Dictionary<string, string?>())
            {
                if (conf is not null && Vmid.TryParse(Path.GetFileNameWithoutExtension(name), null, out var vmid))
                {
                    guests.Add((type, vmid, [.. GuestDevices.List(conf, FindMapped)]));
                }
            }
        }

        return guests;
    }

    // A mapping has one "map" line for each node, which a ConfigSection would reduce to the last.
    private IEnumerable<string> FindMapped(string key, string name)
    {
        var text = HaFiles.Text(host, key is "usb" ? "/etc/pve/mapping/usb.cfg" : "/etc/pve/mapping/pci.cfg") ?? string.Empty;
        var section = text.Split('\n').SkipWhile(line => line.TrimEnd() != name).Skip(1).TakeWhile(line => line is [' ' or '\t', ..]);
        foreach (var line in section.Select(line => line.Trim()).Where(line => line.StartsWith("map ", StringComparison.Ordinal)))
        {
            var map = line["map ".Length..].Trim();
            if (SubKeys.Get(map, "node").ToString() == node.Name.Value)
            {
                var path = SubKeys.Get(map, "path").ToString();
                return (path is "" ? SubKeys.Get(map, "id").ToString() : path).Split(';');
            }
        }

        return [];
    }
}
