namespace NannyOrleans.Scripts.Tests;

/// <summary>A database of dpkg, or a place for our own lists, that cannot be relied on is an error and never "no updates".</summary>
public sealed class AptDatabaseTests
{
    private const string Status = "/var/lib/dpkg/status";

    [Theory]
    [InlineData($": >{Status}")]
    [InlineData($"rm {Status}")]
    [InlineData($"head -c 40000 {Status} >/root/half; cp /root/half {Status}")] // in the middle of a package
    [InlineData($"sed '/^Package: g/,$d' {Status} >/root/half; cp /root/half {Status}")] // between two
    [InlineData("rm /var/lib/dpkg/info/*.list")]
    public async Task A_lost_database_is_an_error_that_names_the_copies_there_are(string loss)
    {
        await using var machine = await OneUpdate();
        await machine.Succeed($"rm -f {Status}-old; cp {Status} /var/backups/dpkg.status.0; {loss}");

        foreach (var arguments in (string[][])[["--dry-run"], []])
        {
            var error = (await machine.Patch(arguments)).Failed("database-damaged").Error!;
            Assert.Contains("/var/backups/dpkg.status.0", error.Message, StringComparison.Ordinal);
            Assert.DoesNotContain("status-old", error.Message, StringComparison.Ordinal);
        }

        await machine.Succeed("test ! -e /var/lib/apt/lists/_srv_repo_._Packages"); // nothing else was begun
    }

    [Fact]
    public async Task A_lost_database_without_a_copy_names_none()
    {
        await using var machine = await OneUpdate();
        await machine.Succeed($"rm {Status}*; : >{Status}-old");

        var error = (await machine.Patch("--dry-run")).Failed("database-damaged").Error!;

        Assert.DoesNotContain("copies", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("mount -t tmpfs -o size=64k small /tmp; head -c 100000 /dev/zero >/tmp/full || true", "no-space")]
    [InlineData("mount -t tmpfs -o size=1g,nr_inodes=1 small /tmp", "no-space")]
    [InlineData("mount -t tmpfs -o size=1g,ro small /tmp", "read-only")]
    [InlineData("rmdir /tmp", "no-temporary-directory")]
    public async Task Without_a_place_for_its_own_lists_nothing_is_known(string trouble, string code)
    {
        await using var machine = await OneUpdate();
        await machine.Succeed(trouble);

        foreach (var arguments in (string[][])[["--dry-run"], []])
        {
            Assert.Contains("/tmp", (await machine.Patch(arguments)).Failed(code).Error!.Message, StringComparison.Ordinal);
        }

        Assert.Equal("1.0 installed", await machine.Version("lab-web"));
    }

    [Fact] // As when the disk fills up while apt-get writes: it ends well all the same.
    public async Task A_plan_that_was_cut_short_is_no_smaller_plan()
    {
        await using var machine = await OneUpdate();
        machine.Write("/usr/local/bin/apt-get", "#!/bin/sh\ncase \"$*\" in *' -s '*) /usr/bin/apt-get \"$@\" | sed '/^Inst/,$d' ;; *) exec /usr/bin/apt-get \"$@\" ;; esac\n");
        await machine.Succeed("chmod +x /usr/local/bin/apt-get");

        (await machine.Patch("--dry-run")).Failed("apt-failed");
    }

    private static async Task<DebianMachine> OneUpdate()
    {
        var machine = await DebianMachine.Start();
        await machine.Install(new Package("lab-web", "1.0"));
        await machine.Publish(new Package("lab-web", "2.0"));
        return machine;
    }
}
