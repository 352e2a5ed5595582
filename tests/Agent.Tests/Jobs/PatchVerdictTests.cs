using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Jobs;

public sealed class PatchVerdictTests
{
    private const string Started = "nanny-patch: started\n";

    [Theory]
    [InlineData(0, 5, Started, null, null)]
    [InlineData(0, 5, "perl: warning: locale\n" + Started + "done\n", null, null)] // pct may speak first
    [InlineData(0, 5, "", "not-started", "could not start in the container: exit code 0, no message")]
    [InlineData(0, 5, "echo nanny-patch: started\n", "not-started", "could not start in the container: “echo nanny-patch: started”")] // the line, not the words
    [InlineData(255, 5, "container '100' not running!\n", "container-not-running", "container not running")]
    [InlineData(255, 5, "container '1000' not running!\n", "not-started", "could not start in the container: “container '1000' not running!”")]
    [InlineData(2, 5, "Configuration file 'nodes/pve1/lxc/100.conf' does not exist\n", "not-on-node", "container 100 is not on this host")] // it left after the look
    [InlineData(2, 5, "Configuration file 'nodes/pve1/lxc/1100.conf' does not exist\n", "not-started", "could not start in the container: “Configuration file 'nodes/pve1/lxc/1100.conf' does not exist”")]
    [InlineData(1, 5, "the script has changed since it was checked; nothing was run\n", "script-refused", "could not start in the container: the script has changed since it was checked; nothing was run")]
    [InlineData(2, 5, "a\nb\nc\nd\n", "not-started", "could not start in the container: “b; c; d”")]
    [InlineData(124, 60, Started, "timeout", "timed out after 60 s")]
    [InlineData(137, 70, Started, "timeout", "timed out after 60 s")]
    [InlineData(143, 61, Started, "timeout", "timed out after 60 s")] // BusyBox
    [InlineData(124, 59, Started, "script-failed", "exit code 124")] // the script's own
    [InlineData(137, 3, Started, "killed", "exit code 137: killed, perhaps because memory ran out")]
    [InlineData(1, 5, Started + "E: broken\n", "script-failed", "exit code 1: “E: broken”")]
    [InlineData(1, 5, "perl: warning\n" + Started + "E: broken\n  by another one\n", "script-failed", "exit code 1: “E: broken; by another one”")]
    public void The_end_is_judged_by_marker_code_and_time(int code, int seconds, string stderr, string? expected, string? detail) => Assert.Equal(
        expected is null ? null : new Cause(expected, detail!),
        PatchVerdict.Of(RunningAgent.Job(new("apt-update.sh", new('a', 64)), timeoutSeconds: 60), code, TimeSpan.FromSeconds(seconds), stderr));

    [Fact]
    public void What_did_not_start_in_a_VM_says_so()
    {
        var like = RunningAgent.Job(new("apt-update.sh", new('a', 64)));
        var vm = new PatchVm(like.Id, 60, new(201), PatchMode.Apply, [], like.Script);
        Assert.Equal(new Cause(JobCode.NotStarted, "could not start in the VM: “sh: not found”"), PatchVerdict.Of(vm, 127, TimeSpan.FromSeconds(1), "sh: not found\n"));
    }
}
