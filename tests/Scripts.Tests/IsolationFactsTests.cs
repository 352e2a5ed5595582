namespace NannyOrleans.Scripts.Tests;

public sealed class IsolationFactsTests
{
    // The shell lists 1204 before 931, but only the server itself still runs when its addresses are read.
    [Fact]
    public async Task A_network_namespace_is_read_through_its_first_process()
    {
        const string Script = """
            . "$1"
            ls() { printf 'lrwxrwxrwx 1 root root 0 Jan 4 13:48 /proc/%s/ns/net -> net:[%s]\n' 1 10 1204 20 23 10 931 20; }
            list_network_namespaces | sort -n
            """;

        var output = await Command.Succeed("sh", "-c", Script, "sh", $"{AppContext.BaseDirectory}/Scripts/observe-isolation.sh");

        Assert.Equal("1\n931\n", output);
    }

    [Theory]
    [InlineData("net.ipv4.ip_forward=1", true)]
    [InlineData("  net.ipv6.conf.all.forwarding = 1\r", true)]
    [InlineData("net/ipv4/ip_forward=1", true)] // ufw
    [InlineData("    post-up echo 1 > /proc/sys/net/ipv4/ip_forward", true)]
    [InlineData("IPv4Forwarding=yes", true)] // systemd-networkd
    [InlineData("#net.ipv4.ip_forward=1", false)]
    [InlineData("net.ipv4.ip_forward = 0", false)]
    public async Task The_owners_setting_for_forwarding_is_found(string line, bool isFound)
    {
        const string Script = """. "$1"; printf 'vm.swappiness = 1\n%s\n' "$2" | observe_forwarding_setting /missing/sysctl.conf -""";

        var output = await Command.Succeed("sh", "-c", Script, "sh", $"{AppContext.BaseDirectory}/Scripts/observe-isolation.sh", line);

        Assert.Equal(isFound ? "@forwarding-configured\n" : "", output);
    }
}
