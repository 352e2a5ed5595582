using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Tests;

public sealed class CommandOutputTests
{
    [Fact]
    public void The_summary_of_a_failed_command_has_its_exit_code_but_not_its_output()
    {
        ProbeResult[] failed = [new("check-billing", "exit code 2 cannot connect to postgres://billing:secret@localhost/billing")];

        Assert.Equal("check-billing: exit code 2", CheckText.Summarize(failed));
    }
}
