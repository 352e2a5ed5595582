using NannyOrleans.Agent.Proxmox;

namespace NannyOrleans.Agent.Tests.Proxmox;

public sealed class GuestExecTests
{
    [Theory]
    [InlineData("""{ "exitcode" : 0, "exited" : 1, "out-data" : "hello\n" }""", "hello\n")]
    [InlineData("""{ "exitcode" : "0", "exited" : "1", "out-data" : "hello" }""", "hello")]
    [InlineData("""{ "exitcode" : 0, "exited" : true }""", "")]
    [InlineData("""{ "exitcode" : 0, "exited" : 1, "out-data" : "a", "out-truncated" : 0 }""", "a")]
    [InlineData("""{ "exitcode" : 0, "exited" : 1, "out-data" : "h\u00c3\u00a4" }""", "h\u00e4")] // as qm encodes UTF-8
    [InlineData("""{ "exitcode" : 0, "exited" : 1, "out-data" : "h\u00e4" }""", "h\u00e4")]
    public void A_command_that_ended_well_has_its_output(string json, string output) => Assert.Equal((output, null), GuestExec.Read(json));

    [Theory]
    [InlineData("ended with 3: “no room left”", """{ "exitcode" : 3, "exited" : 1, "err-data" : "no room\nleft\n", "out-data" : "x" }""")]
    [InlineData("was killed", """{ "exited" : 1, "signal" : 9, "out-data" : "x" }""")]
    [InlineData("did not end in time", """{ "pid" : 812 }""")]
    [InlineData("no answer", """{ "exitcode" : 0, "out-data" : "x" }""")]
    [InlineData("no answer", """{ "exitcode" : 0, "exited" : 0, "out-data" : "x" }""")]
    [InlineData("cut off", """{ "exitcode" : 0, "exited" : 1, "out-data" : "x", "out-truncated" : 1 }""")]
    [InlineData("cut off", """{ "exitcode" : 0, "exited" : 1, "out-data" : "x", "out-truncated" : true }""")]
    [InlineData("cut off", """{ "exitcode" : 0, "exited" : 1, "out-data" : "x", "out-truncated" : "?" }""")]
    [InlineData("no answer", """{ "exitcode" : 0, "exited" : 1, "out-data" : "\ud800" }""")]
    [InlineData("no answer", "[]")]
    [InlineData("no answer", "")]
    public void Anything_else_is_no_output_but_a_reason(string reason, string json)
    {
        var (output, problem) = GuestExec.Read(json);
        Assert.Null(output);
        Assert.Contains(reason, problem?.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("agent: 1", "no-guest-agent", "No QEMU guest agent configured\n")]
    [InlineData("install and start qemu-guest-agent", "guest-agent-silent", "QEMU guest agent is not running\n")]
    [InlineData("does not answer", "guest-agent-silent", "VM 200 qga command 'guest-ping' failed - got timeout\n")]
    [InlineData("the VM is not running", "vm-not-running", "VM 200 is not running\n")]
    [InlineData("/etc/sysconfig/qemu-ga", "guest-exec-forbidden", "Agent error: Command guest-exec has been disabled: the command is not allowed\n")]
    [InlineData("/etc/sysconfig/qemu-ga", "guest-exec-forbidden", "Agent error: The command guest-exec has been disabled for this instance\n")]
    [InlineData("has restarted", "guest-agent-silent", "Agent error: PID ld does not exist\n")]
    [InlineData("is not on this host", "not-on-node", "Configuration file 'nodes/pve1/qemu-server/200.conf' does not exist\n")]
    [InlineData("run in the VM: “Agent error: \uFFFD[31m”", "command-failed", "Agent error: \u001b[31m\n")]
    [InlineData("did not say why", "command-failed", " \n")]
    public void Each_refusal_has_a_text_and_a_code_of_its_own(string reason, string code, string error)
    {
        var refusal = GuestExec.Refusal(error);
        Assert.Contains(reason, refusal.Text, StringComparison.Ordinal);
        Assert.Equal(code, refusal.Code);
    }
}
