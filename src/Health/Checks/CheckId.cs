using NannyOrleans.Readers;

namespace NannyOrleans.Health.Checks;

/// <summary>The kinds of health checks.</summary>
public enum CheckType
{
    /// <summary>A check that the owner has configured, or one from a newer agent.</summary>
    Other,

    /// <summary>The machine runs and accepts commands. When this check fails, there are no other results.</summary>
    Machine,

    /// <summary>The machine has finished booting. The result also identifies the boot.</summary>
    Boot,

    /// <summary>Only present on a machine that runs a NannyOrleans server.</summary>
    Server,

    /// <summary>No package is half installed.</summary>
    Packages,

    /// <summary>Stands for an update of an image or application that did not finish. No observation has it.</summary>
    Application,

    /// <summary>Stands for a release upgrade that did not finish. No observation has it.</summary>
    ReleaseUpgrade,

    /// <summary>The machine can resolve the name of its package repository.</summary>
    NameResolution,

    /// <summary>The machine has a default route.</summary>
    DefaultRoute,

    /// <summary>The machine forwards IPv4 or IPv6 packets. Only present while it does.</summary>
    Forwarding,

    /// <summary>The machine has a static address.</summary>
    Address,

    /// <summary>The machine has a static route.</summary>
    Route,

    /// <summary>A firewall chain has its rules.</summary>
    FirewallChain,

    /// <summary>The Docker engine runs and answers.</summary>
    Docker,

    /// <summary>Podman lists its containers. It has no daemon, so this check is only present while a container runs.</summary>
    Podman,

    /// <summary>A systemd unit is active.</summary>
    Unit,

    /// <summary>A Docker or Podman container runs and is healthy.</summary>
    Container,

    /// <summary>A process outside all units. It only appears as the owner of a port.</summary>
    Process,

    /// <summary>A service can start. This check fails from a failed restart until the service has started again.</summary>
    ServiceStart,

    /// <summary>The last reload of a running service succeeded. Only present when it didn't, so that it never hides a crash.</summary>
    ServiceReload,

    /// <summary>A TCP port is open.</summary>
    TcpPort,

    /// <summary>A UDP port is open.</summary>
    UdpPort,

    /// <summary>A site answers <c>GET /</c>. Without a name it is the default site of its port.</summary>
    Site,

    /// <summary>The machine's own DNS server answers a query that needs no other server.</summary>
    DnsServer,

    /// <summary>The machine's own DNS server resolves a real name for clients on the network.</summary>
    DnsLookup,

    /// <summary>A server completes the first step of the protocol in <see cref="CheckId.Name"/>, such as SMTP or MQTT.</summary>
    Greeting,

    /// <summary>The web interface of a Proxmox VE node answers.</summary>
    WebInterface,

    /// <summary>A node's storage is active. Without a name: Proxmox VE can list the storages at all.</summary>
    Storage,

    /// <summary>A network interface is a port of its bridge or bond, and has a link.</summary>
    NetworkPort,

    /// <summary>A corosync link reaches another node.</summary>
    CorosyncLink,

    /// <summary>A PCI device has a driver.</summary>
    PciDriver,

    /// <summary>A device that a guest is given exists.</summary>
    GuestDevice,

    /// <summary>An interface has a further static address. Programs add and remove these too, so only its loss at a boot counts.</summary>
    SecondAddress,

    /// <summary>An SQLite database has kept its rows during an update. Only the first observation lists the databases.</summary>
    DatabaseFile,

    /// <summary>Stands for a key with a pending change in Proxmox VE before a node's reboot. No observation has it.</summary>
    PendingChange,
}

/// <summary>Identifies one health check of a machine. <see cref="CheckText"/> converts it to and from its released name.</summary>
/// <param name="Type">The kind of check.</param>
/// <param name="Name">The unit, container, site or other subject; empty when the type needs none.</param>
/// <param name="Port">The port; 0 when the type needs none.</param>
public sealed record CheckId(CheckType Type, string Name = "", int Port = 0)
{
    /// <summary>The protocols of the databases that get a <see cref="CheckType.Greeting"/>. MariaDB speaks MySQL's.</summary>
    public const string PostgreSql = "PostgreSQL", MySql = "MySQL";

    /// <inheritdoc cref="CheckType.Machine"/>
    public static CheckId Machine { get; } = new(CheckType.Machine);

    /// <inheritdoc cref="CheckType.Boot"/>
    public static CheckId Boot { get; } = new(CheckType.Boot);

    /// <inheritdoc cref="CheckType.Packages"/>
    public static CheckId Packages { get; } = new(CheckType.Packages);

    /// <inheritdoc cref="CheckType.Application"/>
    public static CheckId Application { get; } = new(CheckType.Application);

    /// <inheritdoc cref="CheckType.ReleaseUpgrade"/>
    public static CheckId ReleaseUpgrade { get; } = new(CheckType.ReleaseUpgrade);

    /// <summary>The unit of systemd-resolved.</summary>
    public static CheckId Resolver { get; } = Unit("systemd-resolved.service");

    /// <inheritdoc cref="CheckType.NameResolution"/>
    public static CheckId NameResolution { get; } = new(CheckType.NameResolution);

    /// <inheritdoc cref="CheckType.DefaultRoute"/>
    public static CheckId DefaultRoute { get; } = new(CheckType.DefaultRoute);

    /// <inheritdoc cref="CheckType.Docker"/>
    public static CheckId Docker { get; } = new(CheckType.Docker);

    /// <inheritdoc cref="CheckType.DnsServer"/>
    public static CheckId DnsServer { get; } = new(CheckType.DnsServer);

    /// <summary>True for a TCP or UDP port.</summary>
    public bool IsPort => Type is CheckType.TcpPort or CheckType.UdpPort;

    /// <summary>True for a systemd unit or a container, which follow the same rules.</summary>
    public bool IsUnitOrContainer => Type is CheckType.Unit or CheckType.Container;

    /// <summary>True for a unit of a user's own systemd instance, whose name is <c>USER/UNIT</c>.</summary>
    public bool IsUserUnit => Type is CheckType.Unit && Name.Contains('/');

    /// <summary>True for a check that sends a request as a client would.</summary>
    public bool IsRequest => Type is CheckType.Site or CheckType.DnsServer or CheckType.DnsLookup or CheckType.Greeting;

    /// <summary>True for the check that an SQL database accepts connections.</summary>
    public bool IsDatabase => Type is CheckType.Greeting && Name is PostgreSql or MySql;

    /// <summary>True for a check of the machine's network configuration.</summary>
    public bool IsNetworkState =>
        Type is CheckType.DefaultRoute or CheckType.Forwarding or CheckType.Address or CheckType.Route or CheckType.FirewallChain
            or CheckType.SecondAddress;

    /// <summary>True for a check that only a Proxmox VE node has.</summary>
    public bool IsOfNode => Type is CheckType.WebInterface or CheckType.Storage or CheckType.NetworkPort or CheckType.CorosyncLink
        or CheckType.PciDriver or CheckType.GuestDevice;

    /// <summary>The port that a request goes to.</summary>
    public CheckId RequestPort => Type is CheckType.DnsServer or CheckType.DnsLookup ? UdpPort(53) : TcpPort(Port);

    /// <summary>The name of a systemd service without <c>.service</c>; null for any other check.</summary>
    public string? Service => Type is CheckType.Unit && Name.EndsWith(".service", StringComparison.Ordinal) ? Name[..^8] : null;

    /// <summary>The unit that a start or reload is about; any other check is about itself.</summary>
    public CheckId Subject => Type is CheckType.ServiceStart or CheckType.ServiceReload ? Unit($"{Name}.service") : this;

    /// <summary>Identifies a unit by its full name. Names are cut so that the printed name has at most 100 characters.</summary>
    public static CheckId Unit(string name) => new(CheckType.Unit, PlainText.Of(name, 95));

    /// <summary>Identifies a Docker or Podman container.</summary>
    public static CheckId Container(string name) => new(CheckType.Container, PlainText.Of(name, 90));

    /// <summary>Identifies the processes of one name.</summary>
    public static CheckId Process(string name) => new(CheckType.Process, PlainText.Of(name, 92));

    /// <summary>Identifies the start of a service, named without <c>.service</c>.</summary>
    public static CheckId ServiceStart(string service) => new(CheckType.ServiceStart, service);

    /// <summary>Identifies an SQLite database by the path at which its program sees it.</summary>
    public static CheckId DatabaseFile(string path) => new(CheckType.DatabaseFile, PlainText.Of(path, 300));

    /// <summary>Identifies a TCP port.</summary>
    public static CheckId TcpPort(int port) => new(CheckType.TcpPort, Port: port);

    /// <summary>Identifies a UDP port.</summary>
    public static CheckId UdpPort(int port) => new(CheckType.UdpPort, Port: port);

    /// <summary>Identifies a named site, or without a name the default site of the port.</summary>
    public static CheckId Site(int port, string name = "") => new(CheckType.Site, name, port);

    /// <summary>Returns the released name, such as <c>unit nginx.service</c>.</summary>
    public override string ToString() => CheckText.Print(this);
}
