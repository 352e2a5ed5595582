namespace NannyOrleans.Scripts.Tests;

/// <summary>The log has all that dpkg and the packages have printed.</summary>
public sealed class AptLogTests
{
    // apt-get gets no processor time until dpkg has ended, or for two seconds. It copies 1,024 bytes at a time.
    private const string WhileAptIsSlow = """
        read -r _ _ _ apt _ </proc/$PPID/stat
        kill -STOP $apt
        for number in $(seq 100); do echo "line $number of a package's own"; done
        echo 'the last line'
        (
            for _ in $(seq 20); do grep -q '^State:.Z' /proc/$PPID/status || sleep 0.1; done
            kill -CONT $apt
        ) </dev/null >/dev/null 2>&1 &

        """;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task The_last_lines_of_a_package_are_kept_when_apt_is_slower_than_dpkg(int exitCode)
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new Package("talker", "1"));
        await machine.Publish(new Package("talker", "2") { PostInstall = $"trap '' HUP\n{WhileAptIsSlow}exit {exitCode}" });

        var run = await machine.Patch();

        Assert.Contains("the last line", run.Log, StringComparison.Ordinal);
        Assert.Contains("the last line", machine.Read("/var/log/apt/term.log"), StringComparison.Ordinal);
        Assert.Equal(exitCode is 1, run.Document.Error?.Message.Contains("the last line", StringComparison.Ordinal) is true);
    }

    [Fact]
    public async Task A_damaged_database_is_named_when_dpkg_aborts_before_apt_has_read_why()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new Package("talker", "1"));
        await machine.Publish(new Package("talker", "2"));
        machine.Write("/var/lib/dpkg/info/talker.list", "/usr");
        machine.Write("/root/slow-apt", $"trap '' HUP\n{WhileAptIsSlow}");
        machine.Write("/etc/apt/apt.conf.d/95slow", "DPkg::Options:: \"--pre-invoke=. /root/slow-apt\";\n");

        var error = (await machine.Patch()).Failed("database-damaged").Error!;

        Assert.Contains("files list file for package 'talker' is missing final newline", error.Message, StringComparison.Ordinal);
    }
}
