namespace NannyOrleans.Scripts.Tests;

/// <summary>What all families share, tried with apt: killed commands, the machine's proxy, and an init that runs old code.</summary>
public sealed class CommonTests
{
    [Theory]
    [InlineData("apt-get", "*update", "kill -KILL $$", "killed")]
    [InlineData("apt-get", "*' -s '*", "kill -KILL $$", "killed", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("apt-get", "*update", "kill -TERM $$", "killed", Traits = [TestSize.Trait, TestSize.Long])] // as earlyoom does
    [InlineData("apt-get", "*update", "kill -SEGV $$", "apt-failed", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("apt-get", "*update", "exit 1", "apt-failed", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("apt-config", "dump*", "kill -KILL $$", "killed", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("dpkg-query", "*", "kill -KILL $$", "killed", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("dpkg", "*--unpack*", "kill -KILL $$", "killed", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_command_that_ends_without_a_word_has_a_cause_and_a_message(string command, string call, string end, string code)
    {
        await using var machine = await WithUpdate(new("web", "2"));
        await machine.Succeed($"mv /usr/bin/{command} /usr/bin/{command}.real");
        machine.Write($"/usr/bin/{command}", $"#!/bin/sh\ncase $* in {call}) {end} ;; esac\nexec {command}.real \"$@\"\n");
        await machine.Succeed($"chmod 755 /usr/bin/{command}");

        var message = (await machine.Patch()).Failed(code).Error!.Message;

        Assert.NotEmpty(message);
        Assert.Equal(code is "killed", message.Contains("too little memory", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("echo 'awk: internal error' >&2; exit 2", "apt-failed", "awk: internal error")]
    [InlineData("exit 2", "apt-failed", "exit code 2", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("kill -KILL $$", "killed", "too little memory", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("cat /dev/zero >/tmp/fill; exit 2", "no-space", "Free some space", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("rm -r /tmp/tmp.*; exit 2", "no-temporary-directory", "/tmp/tmp.", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_failed_helper_program_is_reported_as_a_full_disk_only_if_the_disk_is_full(string fault, string code, string text)
    {
        await using var machine = await WithUpdate(new("web", "2"));
        machine.Write("/usr/local/sbin/awk", $"#!/bin/sh\ncase $* in *reboot_required*) {fault} ;; esac\nexec /usr/bin/awk \"$@\"\n");
        await machine.Succeed("chmod 755 /usr/local/sbin/awk; mount -t tmpfs -o size=20m small /tmp");

        Assert.Contains(text, (await machine.Patch("--dry-run")).Failed(code).Error!.Message, StringComparison.Ordinal);
    }

    [Long]
    [Theory]
    [InlineData("touch nannyorleans", "apt-failed")]
    [InlineData("mkdir nannyorleans; mount -t tmpfs -o size=1g,ro small nannyorleans", "read-only")]
    [InlineData("mkdir nannyorleans; mount -t tmpfs -o size=1g,nr_inodes=1 small nannyorleans", "no-space")]
    public async Task A_download_directory_that_cannot_be_created_is_reported_with_its_cause(string fault, string code)
    {
        await using var machine = await WithUpdate(new("web", "2"));
        await machine.Succeed($"cd /var/cache; {fault}");

        await using var run = machine.StartScript($"NANNY_FETCH=1\n{DebianMachine.Script}", "--dry-run");

        Assert.Contains("mkdir: ", PatchRun.Of(await run.End()).Failed(code).Error!.Message, StringComparison.Ordinal);
    }

    [Long]
    [Theory]
    [InlineData("kill -KILL $$")]
    [InlineData("sh -c 'kill -KILL $$' || exit")]
    public async Task A_packages_script_that_is_killed_has_not_failed_by_itself(string script)
    {
        await using var machine = await WithUpdate(new("web", "2") { PostInstall = script });

        (await machine.Patch()).Failed("killed");
    }

    [Long]
    [Fact]
    public async Task A_download_that_is_killed_is_no_repository_that_does_not_answer()
    {
        await using var machine = await WithUpdate(new("web", "2"));
        machine.Write("/usr/lib/apt/methods/file", "#!/bin/sh\nkill -KILL $$\n");

        (await machine.Patch("--dry-run")).Failed("killed");
    }

    [Fact]
    public async Task The_document_names_the_system_and_a_Backup_Server_on_it()
    {
        await using var machine = await WithUpdate(new("web", "2"));
        await machine.Install(new Package("proxmox-backup-server", "3.4.1-1"));
        machine.Write("/usr/lib/os-release", "#ID=no\nID=odd\r\nVERSION_ID=\"7.1\"\nPRETTY_NAME='Odd \"7\"'\nSUPPORT_END=2031-05-01");

        var system = (await machine.Patch("--dry-run")).Succeeded().System!;

        Assert.Equal(
            ["backup_server 3.4.1-1", "id odd", "pretty_name Odd \"7\"", "support_end 2031-05-01", "version_id 7.1"],
            system.Select(fact => $"{fact.Key} {fact.Value}").Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task The_proxy_variables_are_read_and_never_run_and_no_password_is_printed()
    {
        await using var machine = await WithUpdate(new("web", "2"));
        machine.Write("/etc/environment", string.Join('\n', [
            "PATH=/nowhere",
            "touch /ran",
            "#all_proxy=http://127.0.0.1:1",
            "  export  HTTP_PROXY=\"http://me:s3c*r@t@127.0.0.1:3128/\" # ours",
            "https_proxy='http://me:$(touch /ran)@127.0.0.1:3129'",
            "HTTPS_PROXY=$https_proxy",
            "ftp_proxy=http://127.0.0.1:3130\r",
            "no_proxy=localhost,*.lan # without a line end"]));
        machine.Write("/etc/apt/apt.conf.d/95tell", "APT::Update::Pre-Invoke { \"env | grep -i _proxy= | sort | tee /seen; false\"; };\n");

        var run = await machine.Patch("--dry-run");

        Assert.Equal(
            [
                "HTTP_PROXY=http://me:s3c*r@t@127.0.0.1:3128/", "ftp_proxy=http://127.0.0.1:3130",
                "http_proxy=http://me:s3c*r@t@127.0.0.1:3128/",
                "https_proxy=http://me:$(touch /ran)@127.0.0.1:3129", "no_proxy=localhost,*.lan", "",
            ],
            machine.Read("/seen").Split('\n'));
        Assert.False(File.Exists(machine.Outside("/ran")));
        Assert.Contains("http_proxy=http://me:***@127.0.0.1:3128/", run.Log, StringComparison.Ordinal);
        Assert.DoesNotMatch("s3c|touch", run.Log + run.Text);
    }

    [Long]
    [Fact]
    public async Task Apt_asks_the_proxy_of_the_machine()
    {
        await using var machine = await WithUpdate(new("web", "2"));
        machine.Write("/etc/apt/sources.list", "deb [trusted=yes] http://127.0.0.1:8000/ ./\n");
        machine.Write("/etc/apt/apt.conf.d/95once", "Acquire::Retries \"0\";\n");
        machine.Write("/etc/environment", "HTTP_PROXY=http://127.0.0.1:3128\n");

        var message = (await machine.Patch("--dry-run")).Failed("repository-unreachable").Error!.Message;

        Assert.Contains("127.0.0.1:3128", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_init_with_an_old_library_wants_a_restart_unless_it_is_systemd()
    {
        await using var machine = await WithUpdate(new("web", "2"));
        await machine.Succeed("cd /usr/lib/*-linux-gnu && cp libc.so.6 new && mv new libc.so.6");
        Assert.True((await machine.Patch("--dry-run")).Succeeded().RebootRequired);

        await machine.Succeed("mkdir -p /run/systemd/system");
        Assert.False((await machine.Patch("--dry-run")).Succeeded().RebootRequired);
    }

    private static async Task<DebianMachine> WithUpdate(Package update)
    {
        var machine = await DebianMachine.Start();
        await machine.Install(new Package(update.Name, "1"));
        await machine.Publish(update);
        return machine;
    }
}
