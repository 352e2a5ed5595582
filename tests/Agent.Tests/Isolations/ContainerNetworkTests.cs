using System.Diagnostics;
using NannyOrleans.Agent.Isolations;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Tests.Support;

namespace NannyOrleans.Agent.Tests.Isolations;

/// <summary>Checks the guard with a <c>/proc</c> of the test's own, in which plain files stand for most namespaces.</summary>
public sealed class ContainerNetworkTests : IDisposable
{
    private const int Init = 500;
    private const string InitGroup = "/lxc/101/ns/init.scope";

    private readonly LabHost host = new();

    public ContainerNetworkTests()
    {
        AddProcess("self", "/system.slice/nannyagent.service", CreateNetwork("node"));
        AddProcess("600", "/lxc/102/ns/init.scope", CreateNetwork("neighbour"));
    }

    public void Dispose() => host.Dispose();

    [Fact]
    public void A_namespace_that_only_the_container_uses_is_opened()
    {
        var own = CreateNetwork("own");
        AddProcess($"{Init}", InitGroup, own);
        AddProcess("501", "/lxc/101/ns/system.slice/nginx.service", own);
        AddProcess("601", "/lxc/102/ns/system.slice/zombie.service", host.Host.At("/gone"));
        AddProcess("1", "/init.scope", CreateUnreadableNetwork());

        using var network = Open();

        Assert.Equal("own", File.ReadAllText(network.Path));
    }

    [Theory]
    [InlineData(InitGroup, "node", "the network of its node")]
    [InlineData(InitGroup, "neighbour", "with another container")]
    [InlineData("/user.slice", "own", "does not belong to container 101")]
    [InlineData("/lxc/1010/ns/init.scope", "own", "does not belong to container 101")]
    [InlineData("/lxc/102/ns/lxc/101", "own", "does not belong to container 101")]
    public void A_shared_or_foreign_namespace_is_refused(string group, string network, string reason)
    {
        AddProcess($"{Init}", group, CreateNetwork(network));

        Assert.Contains(reason, Assert.Throws<StepException>(Open).Message);
    }

    [Theory]
    [InlineData("self/ns/net")]
    [InlineData("500/ns/net")]
    [InlineData("500/cgroup")]
    [InlineData("600/ns/net")]
    [InlineData("600/cgroup")]
    public void A_file_that_cannot_be_read_is_a_refusal(string file)
    {
        AddProcess($"{Init}", InitGroup, CreateNetwork("own"));
        File.Delete(host.Host.At($"/proc/{file}"));
        Directory.CreateDirectory(host.Host.At($"/proc/{file}"));

        Assert.Contains("could not be checked", Assert.Throws<StepException>(Open).Message);
    }

    [Fact]
    public void A_real_process_in_the_agents_network_is_refused()
    {
        var refusal = Assert.Throws<StepException>(() => ContainerNetwork.Open(new(101), Environment.ProcessId));

        Assert.Contains("the network of its node", refusal.Message);
    }

    [Fact]
    [NotQuick]
    public async Task The_filter_enters_the_checked_namespace_even_after_its_process_has_exited()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "A network namespace needs root.");
        var start = new ProcessStartInfo("unshare", ["--net", "sh", "-c", "readlink /proc/self/ns/net; read line"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        using var container = Process.Start(start)!;
        var name = await container.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken);
        AddProcess($"{Init}", InitGroup, $"/proc/{container.Id}/ns/net");
        using var network = Open();
        container.StandardInput.Close();
        await container.WaitForExitAsync(TestContext.Current.CancellationToken);

        var filter = new NetworkFilter(host.Host, TimeProvider.System, NetworkFilter.CreateName());
        var failure = await Assert.ThrowsAsync<StepException>(() => filter.Install("", network, GuestIsolation.Limit));

        Assert.Equal($"stub of nft in {name}", failure.Message);
    }

    private ContainerNetwork Open() => ContainerNetwork.Open(new(101), Init, host.Host.At("/proc"));

    private string CreateNetwork(string name)
    {
        host.Write($"networks/{name}", name);
        return host.Host.At($"/networks/{name}");
    }

    // Even root can't open a directory as a file.
    private string CreateUnreadableNetwork() => Directory.CreateDirectory(host.Host.At("/networks/unreadable")).FullName;

    private void AddProcess(string pid, string group, string network)
    {
        host.Write($"proc/{pid}/cgroup", $"0::{group}\n");
        Directory.CreateDirectory(host.Host.At($"/proc/{pid}/ns"));
        File.CreateSymbolicLink(host.Host.At($"/proc/{pid}/ns/net"), network);
    }
}
