using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>A command can end before the shell that copies its output is ready for a signal.</summary>
public sealed class CommandScriptTests : IDisposable
{
    private readonly LabHost files = LabHost.Machine();

    public CommandScriptTests()
    {
        var command = new UpdateCommand("echo done") { TimeoutSeconds = 30 };
        var update = JobId.Parse(RunningAgent.AgentUlid);
        File.WriteAllBytes(Script, CommandScript.Of(command, update, source: null, result: null, boots: false));
    }

    private string Script => Path.Combine(files.Directory, "command.sh");

    public void Dispose() => files.Dispose();

    [Fact]
    public Task A_short_command_succeeds_though_TERM_is_lost() => AssertSucceeds("env", "--ignore-signal=TERM", "sh");

    [Long]
    [Fact]
    public Task Short_commands_all_succeed_on_a_busy_machine() =>
        Parallel.ForAsync(0, 2000, new ParallelOptions { MaxDegreeOfParallelism = 12 }, async (_, _) => await AssertSucceeds("sh"));

    private async Task AssertSucceeds(string program, params string[] arguments)
    {
        var end = await new Programs(files.Host)
            .Run(program, arguments, Eventually.Limit, outputLimit: 4096, CancellationToken.None, input: Script);

        Assert.Null(end.Problem);
        Assert.Equal("nanny-patch: started\ndone\n", end.Error);
    }
}
