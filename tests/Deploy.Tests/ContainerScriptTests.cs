namespace NannyOrleans.Deploy.Tests;

/// <summary>
/// What <c>proxmox/create.sh</c> asks of Proxmox VE. Its commands are stand-ins that take notes.
/// </summary>
public sealed class ContainerScriptTests : IDisposable
{
    private const string Commands = """
        dpkg-deb() { echo nannyorleans; }
        dpkg() { echo amd64; }
        pvesh() { echo 117; }
        pvesm() { printf 'Name Type Status\nnas nfs inactive\nlocal dir active\ntank zfspool active\n'; }
        pveam() { [ "$1" != available ] || printf 'system debian-12-standard_%s-1_amd64.tar.zst\n' 12.12 12.7; }
        pct() { echo "pct $*" >>"$CALLS"; [ "${4:-}" != hostname ] || echo 192.0.2.7; }
        CALLS=$1; shift; . "$0" "$@" </dev/null
        """;

    private readonly DataDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task It_makes_an_unprivileged_container_that_starts_at_boot_and_warns_of_its_own_node()
    {
        var (code, said) = await Create("--storage", "tank", "--memory", "512", "--bridge", "vmbr1");
        Assert.True(code is 0, said);
        Assert.Matches("(?s)https://192.0.2.7:8443.*takes the server down with it", said);
        Assert.Matches(
            "(?s)^pct create 117 local:vztmpl/debian-12-standard_12.12-1.* --unprivileged 1 .* --onboot 1 .* --memory 512 --rootfs tank:8 "
            + "--net0 name=eth0,bridge=vmbr1,ip=dhcp\npct start 117.*pct push 117 server.deb.*apt-get -qq -y install",
            await File.ReadAllTextAsync(directory.PathOf("calls")));
    }

    [Theory]
    [InlineData("--storage", "nas")]
    [InlineData("--memory", "128")]
    [InlineData("--bridge", "vmbr0,tag=5")]
    [InlineData("--id", "7")]
    public async Task A_wrong_value_is_named_and_nothing_is_made(string option, string value)
    {
        var (code, said) = await Create(option, value);
        Assert.Equal((2, false), (code, File.Exists(directory.PathOf("calls"))));
        Assert.Contains($"{option} must be", said);
    }

    private Task<(int, string)> Create(params string[] options) =>
        Deployment.Run(
            "bash", ["-c", Commands, Deployment.PathOf("proxmox/create.sh"), directory.PathOf("calls"), .. options, "server.deb"]);
}
