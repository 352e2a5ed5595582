using YamlDotNet.RepresentationModel;

namespace NannyOrleans.Deploy.Tests;

/// <summary>compose.yaml: that Compose takes it, and that what it says fits together. <c>ComposeFileTests</c> runs it.</summary>
public sealed class ComposeTests
{
    private readonly YamlMappingNode compose = Assert.Single(Deployment.Yaml("compose.yaml"));

    [Fact]
    public async Task Compose_takes_it_and_not_without_a_password()
    {
        var (code, said) = await Check(password: "secret");
        Assert.Equal((0, ""), (code, said));
        (code, said) = await Check(password: "");
        Assert.NotEqual(0, code);
        Assert.Contains("Write POSTGRES_PASSWORD into .env first", said, StringComparison.Ordinal);
    }

    [Fact]
    public void Its_servers_know_their_settings_and_each_its_own_name()
    {
        foreach (var (name, service) in Services())
        {
            Assert.All(service.Names("environment").Where(one => one.StartsWith("NANNY_", StringComparison.Ordinal) && one is not "NANNY_TLS"), one => Assert.True(Deployment.Knows(one), $"{name}: {one}"));
            if (service.Text("image")!.StartsWith("nannyorleans:", StringComparison.Ordinal))
            {
                Assert.True(service.Text("read_only") is "true", name);
                Assert.Contains("Host=db;", service.Text("environment.NANNY_Silo__Postgres"), StringComparison.Ordinal);
            }
        }

        Assert.Equal(["server1", "server2", "server3"], Servers().Select(server => server.Text("environment.NANNY_Silo__Address")));
    }

    [Fact]
    public void The_servers_trust_the_balancers_network_and_the_database_is_not_in_it()
    {
        // By IPv6, too, or Docker would stand for everybody who comes that way.
        Assert.Equal("true", compose.Text("networks.front.enable_ipv6"));
        var front = compose.Items("networks.front.ipam.config").Select(network => network.Text("subnet")).ToArray();
        Assert.Equal([false, true], front.Select(subnet => subnet!.Contains(':', StringComparison.Ordinal)));
        Assert.All(Servers(), one => Assert.Equal(string.Join(", ", front), one.Text("environment.NANNY_Api__TrustedProxies")));
        Assert.Equal("true", compose.Text("networks.inside.internal"));
        Assert.Equal(["inside"], compose.Names("services.db.networks"));
        Assert.All(Servers(), one => Assert.Contains("front", one.Names("networks"))); // or they could send no notification
        Assert.Equal(["front"], compose.Names("services.balancer.networks"));
    }

    private static Task<(int, string)> Check(string password) => Deployment.Run(
        "docker-compose", ["-f", Deployment.PathOf("compose.yaml"), "config", "--quiet"],
        ("POSTGRES_PASSWORD", password), ("NANNY_VERSION", "0.1.0-1"));

    private IEnumerable<YamlNode> Servers() =>
        Services().Where(one => one.Name.StartsWith("server", StringComparison.Ordinal)).Select(one => one.Service);

    private IEnumerable<(string Name, YamlNode Service)> Services() => compose.Names("services").Select(name => (name, compose.At($"services.{name}")!));
}
