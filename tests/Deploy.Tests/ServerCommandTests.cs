namespace NannyOrleans.Deploy.Tests;

/// <summary>What the package's <c>nanny-api</c> script leaves behind when it fails. systemd and the server are stand-ins.</summary>
public sealed class ServerCommandTests : IDisposable
{
    private const string Restore = "nanny-api restore /backup --replace";
    private const string Move = "echo Host=db | nanny-api move-to-postgres --address 127.0.0.1";
    private const string Join = "nanny-api join --address 127.0.0.1 <join.tar";

    // The first call that matches $FAULT fails, after sending $SIGNAL to the script.
    private const string StandIn = """
        #!/bin/sh
        call="${0##*/} $*"
        echo "$call" >>calls
        case $call in $FAULT)
            if mkdir failed 2>/dev/null; then
                [ -z "$SIGNAL" ] || kill -s "$SIGNAL" "$(cat pid)"
                exit "$CODE"
            fi ;;
        esac
        case $call in
            'id -u') echo 0 ;;
            install*) shift 6; cp "$@" ;;
            'systemctl show --property ActiveState'*) cat state ;;
            'systemctl stop nanny-api') echo inactive >state ;;
            'systemctl start'*nanny-api) echo active >state ;;
            systemd-run*--replace)
                mkdir data/replaced-now
                mv data/grains.db data/replaced-now
                echo restored | tee data/grains.db >data/grains.db-wal ;;
            systemd-run*/usr/bin/env) echo "NANNY_Silo__DataDirectory=$PWD/data"; tr -d '"' <etc/nannyorleans.env ;;
        esac
        """;

    private const string Prepare = """
        mkdir bin data etc run join
        chmod +x stand-in
        for name in systemctl systemd-run journalctl settings.sh id chown install getent; do ln -s ../stand-in "bin/$name"; done
        sed "s|/usr/lib/nannyorleans|$PWD/bin|g; s| /run/| $PWD/run/|g; s|/etc/nannyorleans|$PWD/etc|g; 2i echo \$\$ >pid" \
            "$SCRIPT" >bin/nanny-api
        chmod +x bin/nanny-api
        echo "$STATE" >state
        echo NANNY_own=yes | tee etc/nannyorleans.env data/grains.db >data/audit.key
        for name in $(sed -n "s/^keys='\(.*\)'/\1/p" "$SCRIPT") settings added; do echo NANNY_other=yes >"join/$name"; done
        tar -C join -cf join.tar .
        grep -r . data etc | sort >before
        PATH=$PWD/bin:$PATH
        """;

    private readonly DataDirectory machine = new();

    public void Dispose() => machine.Dispose();

    [Theory]
    [InlineData(Restore, "systemd-run*--replace", "activating", "")]
    [InlineData(Restore, "systemd-run*--replace", "inactive", "")]
    [InlineData(Restore, "systemctl start nanny-api", "active", "")]
    [InlineData(Restore, "systemctl start nanny-api", "active", "TERM")]
    [InlineData(Move, "systemd-run*move-to-postgres", "activating", "")]
    [InlineData(Move, "systemd-run*move-to-postgres", "activating", "TERM")]
    [InlineData(Move, "systemctl start nanny-api", "active", "")]
    [InlineData(Join, "install*", "active", "")]
    [InlineData(Join, "systemctl start nanny-api", "activating", "")]
    [InlineData(Join, "systemctl start nanny-api", "active", "TERM")]
    public async Task After_a_failure_a_server_that_ran_runs_again_on_its_data(string command, string fault, string state, string signal)
    {
        await Run(1, command, fault, state, signal);

        Assert.True(Directory.Exists(machine.PathOf("failed")), Read("calls"));
        Assert.Equal(state is "inactive" ? "inactive" : "active", Read("state"));
        Assert.Equal(Read("before"), Read("after"));
        Assert.Contains("systemctl stop nanny-api-command-", Read("calls"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData($"echo NANNY_Silo__Postgres=Host=db >etc/nannyorleans.env; {Restore}", "The backup stays restored")]
    [InlineData(Move, "needs a new, empty database")]
    public async Task A_failed_start_says_what_remains_in_PostgreSQL(string command, string words)
    {
        await Run(1, $"{command} 2>errors", "systemctl start nanny-api");

        Assert.Contains(words, Read("errors"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Restore)]
    [InlineData($"echo NANNY_Silo__Postgres=Host=db >etc/nannyorleans.env; {Restore}")]
    [InlineData(Move)]
    [InlineData($"truncate -s 8200 join.tar; {Join}")] // within its last file
    public async Task Wrong_input_does_not_stop_the_server(string command)
    {
        await Run(1, command, "systemd-run*current/nanny-api*");

        Assert.DoesNotContain("systemctl stop nanny-api", Read("calls").Split('\n'));
    }

    [Theory]
    [InlineData(Restore, "restored\ndata/replaced-now/grains.db:NANNY_own=yes\netc/")]
    [InlineData(Move, "NANNY_Silo__Postgres=\"Host=db\"")]
    [InlineData(Join, "(?s)data/audit.key:NANNY_other.*data/replaced-\\w+/audit.key:NANNY_own.*etc/nannyorleans.env:NANNY_other")]
    public async Task A_success_is_kept_even_with_an_older_program_that_cannot_check_its_input(string command, string expected)
    {
        await Run(0, command, "systemd-run*--check", faultCode: 2);

        Assert.Equal("active", Read("state"));
        Assert.Matches(expected, Read("after"));
    }

    private string Read(string file) => File.ReadAllText(machine.PathOf(file)).Trim();

    private async Task Run(int code, string command, string fault, string state = "active", string signal = "", int faultCode = 1)
    {
        await File.WriteAllTextAsync(machine.PathOf("stand-in"), StandIn);
        var settings = new Dictionary<string, string>
        {
            ["SCRIPT"] = $"{BuiltProgram.Repository}/deploy/debian/nannyorleans/nanny-api.sh",
            ["FAULT"] = fault,
            ["CODE"] = $"{faultCode}",
            ["STATE"] = state,
            ["SIGNAL"] = signal,
        };
        var script = $"cd {machine.Path}\n{Prepare}\ntrap 'grep -r . data etc | sort >after' EXIT\n{command}";
        await using var shell = new RunningProgram(["sh", "-ec", script], settings);
        Assert.True(code == await shell.Exit(), shell.Log);
    }
}
