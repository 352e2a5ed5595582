using System.Text.RegularExpressions;
using CliWrap;
using CliWrap.Buffered;

namespace NannyOrleans.Chaos.Tests;

/// <summary>A lab and the agents on its hosts.</summary>
internal sealed partial class Fleet(string name, string[] hosts, string[] more) : IAsyncDisposable
{
    private readonly DataDirectory directory = new();
    private readonly Dictionary<string, Supervised> agents = [];

    public IReadOnlyCollection<Supervised> Agents => agents.Values;

    public IReadOnlyList<string> Hosts => hosts;

    /// <summary>The agent of the last host; null for this build's.</summary>
    public string? LastHostsAgent { get; init; }

    public async Task Up(string plan)
    {
        // The lab of root runs simulated guests as nobody, who has to get to them.
        File.SetUnixFileMode(directory.Path, File.GetUnixFileMode(directory.Path) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        await File.WriteAllTextAsync(directory.PathOf("plan"), plan);
        await Verb(["up", "--plan", directory.PathOf("plan"), .. more]);
    }

    /// <summary>Registers the agents and starts them.</summary>
    public async Task Connect(ControlPlane plane)
    {
        await Parallel.ForEachAsync(hosts, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (host, _) =>
        {
            Directory.CreateDirectory($"{RootOf(host)}/etc/nannyagent");
            await File.WriteAllTextAsync(
                $"{RootOf(host)}/etc/nannyagent/config.yml",
                $"""
                 api_url: {plane.Url}
                 proxmox_mode: true
                 guest_discovery_interval: 10
                 metrics_interval: 10
                 custom_scripts: true
                 update_commands: true

                 """,
                CancellationToken.None);
            await using var register = Agent(host, "register", "--api-url", plane.Url);
            await plane.Approve(Code().Match(await register.Line("  code:")).Value);
            Assert.True(await register.Exit() is 0, register.Log);
        });
        foreach (var host in hosts)
        {
            agents[host] = await new Supervised($"{name} {host}", () => Agent(host, "run")).Start();
        }
    }

    /// <summary>Runs a verb of the lab; gives all it said.</summary>
    public async Task<string> Verb(params string[] arguments)
    {
        var result = await Cli.Wrap(BuiltProgram.Of("Lab")).WithArguments([.. arguments, "--dir", Lab]).WithValidation(CommandResultValidation.None).ExecuteBufferedAsync();
        Assert.True(result.ExitCode is 0 || arguments is ["referee"], $"nanny-lab {string.Join(' ', arguments)} exited with {result.ExitCode}: {result.StandardError}{result.StandardOutput}");
        return result.StandardOutput;
    }

    /// <summary>What a container's file has in it; empty when it is not there.</summary>
    public async Task<string> Read(int vmid, string file) => (await Inside(vmid, "cat", file)).StandardOutput;

    /// <summary>Runs a command in a container, beside the agent.</summary>
    public async Task<BufferedCommandResult> Inside(int vmid, params string[] command) => await Cli.Wrap("lxc-attach")
        .WithArguments(["-P", Path.Combine(Lab, "lxc"), "-n", $"{vmid}", "--", .. command])
        .WithEnvironmentVariables(variables => variables.Set("TMPDIR", null)) // this machine's is not in there
        .WithValidation(CommandResultValidation.None).ExecuteBufferedAsync();

    /// <summary>The numbers of the containers that run on a host.</summary>
    public async Task<HashSet<string>> Running(string host)
    {
        var list = await Cli.Wrap($"{RootOf(host)}/usr/sbin/pct").WithArguments("list").ExecuteBufferedAsync();
        var rows = list.StandardOutput.Split('\n').Select(row => row.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        return [.. rows.Where(row => row is [_, "running", ..]).Select(row => row[0])];
    }

    /// <summary>Puts a script before a host's command, for its agent.</summary>
    public void Replace(string host, string command, string script)
    {
        var path = Path.Combine(Directory.CreateDirectory(ReplacedOf(host)).FullName, command);
        File.WriteAllText(path, script);
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var agent in agents.Values)
        {
            await agent.DisposeAsync();
        }

        if (Directory.Exists(Lab))
        {
            await Verb("down");
        }

        directory.Dispose();
    }

    public string Lab => directory.PathOf("lab");

    public string RootOf(string host) => Path.Combine(Lab, "hosts", host);

    private string ReplacedOf(string host) => directory.PathOf($"bin-{host}");

    private string SearchPath(string host) =>
        $"{ReplacedOf(host)}:{RootOf(host)}/usr/sbin:{RootOf(host)}/usr/bin:{Environment.GetEnvironmentVariable("PATH")}";

    private RunningProgram Agent(string host, params string[] arguments) => new(
        [(host == hosts[^1] ? LastHostsAgent : null) ?? BuiltProgram.Of("Agent"), "--root", RootOf(host), .. arguments],
        new Dictionary<string, string> { ["PATH"] = SearchPath(host) });

    [GeneratedRegex("[A-Z]{4}-[A-Z]{4}")]
    private static partial Regex Code();
}
