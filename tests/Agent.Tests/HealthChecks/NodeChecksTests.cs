using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Tests.Protections;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;

namespace NannyOrleans.Agent.Tests.HealthChecks;

/// <summary>What a node's own health checks notice, and what they ignore.</summary>
public sealed class NodeChecksTests : IDisposable
{
    private const string Setup = """
        mkdir -p dev/dri sys/class/net/enp5s0 sys/class/net/tap100i0 sys/bus/usb/devices/1-2 && touch dev/dri/renderD128
        touch dev/fb0 dev/apex_0
        for port in enp5s0 tap100i0; do ln -s ../vmbr1 sys/class/net/$port/master && echo up >sys/class/net/$port/operstate; done
        echo 051d >sys/bus/usb/devices/1-2/idVendor && echo 0002 >sys/bus/usb/devices/1-2/idProduct
        add_device() { mkdir -p $pci/0000:$1 && echo $2 >$pci/0000:$1/class && ln -s ../../drivers/$3 $pci/0000:$1/driver; }
        add_device 01:00.0 0x010400 megaraid_sas; add_device 02:00.0 0x030000 vfio-pci; add_device 00:1f.4 0x0c0500 i801_smbus
        echo '[{"storage":"nas","enabled":1,"active":1},{"storage":"usb","enabled":1,"active":0}]' >storages
        printf 'LINK ID %s udp\n\tstatus:\n\t\tnodeid: 1:\tlocalhost\n\t\tnodeid: 2:\tconnected\n' 0 1 >links
        echo 'hostpci0: 02:00,pcie=1' >etc/pve/nodes/pve1/qemu-server/200.conf
        echo 'usb0: host=051d:0002' >>etc/pve/nodes/pve1/qemu-server/200.conf
        """;

    private readonly StorageHost host = new();

    public void Dispose() => host.Dispose();

    [Theory]
    [InlineData(":", "")]
    [InlineData("rm -r sys/class/net/tap100i0 $pci/0000:02:00.0/driver $pci/0000:00:1f.4/driver", "")]
    [InlineData("ln -sfn ../../drivers/mpi3mr $pci/0000:01:00.0/driver", "")]
    [InlineData("rm dev/fb0", "")]
    [InlineData("rm dev/apex_0", "")] // its container is stopped
    [InlineData("rm dev/dri/renderD128", "device /dev/dri/renderD128 is gone")]
    [InlineData("rm -r sys/bus/usb/devices/1-2", "device USB 051d:0002 is gone")]
    [InlineData("rm -r $pci/0000:02:00.0", "device PCI 0000:02:00.0 is gone")]
    [InlineData("rm $pci/0000:01:00.0/driver", "PCI device 0000:01:00.0 has lost its driver")]
    [InlineData("cd sys/class/net && mv enp5s0 enp5s0np0 && rm enp5s0np0/master", "network port enp5s0 of vmbr1 is gone")]
    [InlineData("echo down >sys/class/net/enp5s0/operstate", "network port enp5s0 of vmbr1: it has no link")]
    [InlineData("sed -i '$s/connected/disconnected/' links", "corosync link 1: it reaches no other node")]
    [InlineData("sed -i 's/active\":1/active\":0/' storages", "storage nas: it is not active")]
    public async Task A_change_is_compared_with_what_worked_before(string change, string failure)
    {
        host.Container("dev0: /dev/dri/renderD128,gid=44\nlxc.mount.entry: /dev/fb0 dev/fb0 none bind,optional,create=file\n");
        host.Files.Container(101, "dev0: /dev/apex_0\n");
        host.Files.Runs(100);
        using var vm = host.Files.RunVm(200);
        host.Files.Command("pvesh", "cat $root/storages");
        host.Files.Command("corosync-cfgtool", "cat $root/links");
        await RunShell(Setup);
        var before = await new NodeChecks(host.Node).Run(null);

        await RunShell(change);

        Assert.Equal(failure, Describe(before, await new NodeChecks(host.Node).Run(before)));
    }

    [Fact]
    public async Task The_web_interface_must_answer_over_TLS()
    {
        host.Files.Write("usr/bin/pveproxy", string.Empty);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var checks = new NodeChecks(host.Node) { WebPort = ((IPEndPoint)listener.LocalEndpoint).Port };

        var answering = Answer(listener, "200 OK");
        var before = await checks.Run(null);
        await answering;
        answering = Answer(listener, "500 Internal Server Error");
        var after = await checks.Run(before);
        await answering;

        Assert.Equal("web interface: status 500", Describe(before, after));
    }

    private static string Describe(HealthResult[] before, HealthResult[] after)
    {
        var findings = new HealthComparison(before, new(after), hasBooted: false, TimeSpan.Zero).FindRegressions();
        return string.Join("; ", findings.Select(finding => CheckText.Describe(new(finding.Id, finding.Failure))));
    }

    private static async Task Answer(TcpListener listener, string status)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=pve1", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(90));
        using var client = await listener.AcceptTcpClientAsync();
        await using var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsServerAsync(certificate);
        await tls.ReadAtLeastAsync(new byte[4096], 1);
        await tls.WriteAsync(System.Text.Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"));
    }

    private Task<string> RunShell(string script) =>
        host.Node.Run("sh", "-ec", $"cd {host.Files.Directory}; pci=sys/bus/pci/devices\n{script}");
}
