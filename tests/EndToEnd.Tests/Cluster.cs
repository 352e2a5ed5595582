using System.Text.Json.Nodes;
using Xunit.v3;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>One server, one lab of three hosts with six real containers, three registered agents. Each test has containers of its own.</summary>
public sealed class Cluster : IAsyncLifetime, INotifyTestLifecycleAsync
{
    private static readonly string[] Hosts = ["pve1", "pve2", "pve3"];

    private readonly DataDirectory directory = new();

    /// <summary>False to start without the recommended setup.</summary>
    internal bool IsSetUp { get; init; } = true;

    internal Server Server { get; private set; } = null!;

    internal LabCluster Lab { get; private set; } = null!;

    /// <summary>The line between the agent of pve2 and the server.</summary>
    internal Link Link { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        if (Missing() is not null)
        {
            return;
        }

        Lab = new(directory.PathOf("lab"));
        await Lab.Verb("up");
        Server = await (IsSetUp ? Server.Start(directory.PathOf("data")) : Server.StartWithoutSetup(directory.PathOf("data")));
        Link = new(Server.Url);
        await Task.WhenAll(Hosts.Select(host => Lab.Register(host, Server, host is "pve2" ? Link.Url : Server.Url))); // each asks every few seconds whether it was approved
        foreach (var host in Hosts)
        {
            Lab.StartAgent(host);
        }

        await Server.Knows(hosts: 3, containers: 6);
    }

    /// <summary>Waits for the hosts, because the test before may have restarted the server or an agent.</summary>
    public async ValueTask OnTestStartingAsync(IXunitTest test)
    {
        if (Missing() is null)
        {
            await Task.WhenAll(Hosts.Select(Server.Ready));
        }
    }

    public ValueTask OnTestFinishedAsync(IXunitTest test) => ValueTask.CompletedTask;

    /// <summary>Skips the test where there can be no real containers. In CI that is a failure.</summary>
    internal static void NeedContainers()
    {
        if (Missing() is { } missing)
        {
            Assert.False(Environment.GetEnvironmentVariable("CI") is { Length: > 0 }, $"In CI this must run: {missing}");
            Assert.Skip(missing);
        }
    }

    /// <summary>The row of one host or guest.</summary>
    internal Task<JsonNode> Agent(string id) => Server.Get($"/api/agents/{id}");

    public async ValueTask DisposeAsync()
    {
        if (Lab is not null)
        {
            await Lab.DisposeAsync();
        }

        if (Link is not null)
        {
            await Link.DisposeAsync();
        }

        if (Server is not null)
        {
            await Server.DisposeAsync();
        }

        directory.Dispose();
    }

    /// <summary>Why there can be no real containers here; null when there can.</summary>
    internal static string? Missing() => !Environment.IsPrivilegedProcess ? "Real containers need root."
        : !File.Exists("/usr/bin/lxc-start") ? "Real containers need the Debian package lxc."
        : null;
}
