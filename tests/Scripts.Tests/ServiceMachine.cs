using System.Text.Json.Nodes;

namespace NannyOrleans.Scripts.Tests;

/// <summary>
/// A <see cref="DebianMachine"/> with real processes that have a library loaded, and an update that replaces it. Its init is played:
/// <c>/units/NAME</c> has what <c>systemctl show</c> prints, and <c>/calls</c> what was restarted. The seconds after a restart pass
/// at once, and <c>/at/N</c> is what happens in second N.
/// </summary>
internal static class ServiceMachine
{
    // run NAME GROUP [LIBRARY] starts a process in a control group. unit NAME [PROPERTY...] does so for a service.
    private const string Functions = """
        replace() { cp /usr/lib/*/libm.so.6 "$1.new"; mv "$1.new" "$1"; }
        run() {
            library=${3:-/usr/lib/libtls.so}; [ -e "$library" ] || replace "$library"; ln -sf /usr/bin/sleep "/srv/$1"
            LD_PRELOAD=$library setsid "/srv/$1" infinity </dev/null >/dev/null 2>&1 &
            pid=$!; echo $pid >"/run/$1.pid"; echo "0::$2" >"/run/$1.group"
            until grep -q /usr/bin/sleep /proc/$pid/maps && grep -q "$library" /proc/$pid/maps; do :; done # setsid loads it too
            mount --bind "/run/$1.group" /proc/$pid/cgroup
        }
        unit() {
            name=$1; shift; run "$name" "/system.slice/$name.service"
            printf '%s\n' ActiveState=active LoadState=loaded Result=success WantedBy=multi-user.target "MainPID=$pid" "$@" \
                >"/units/$name.service"
            : >"/run/systemd/units/invocation:$name.service"
        }
        restart() {
            echo "$1" >>/calls; kill -KILL "$(cat "/run/$1.pid")"
            if [ -e "/fails/$1" ]; then ends "$1"; cat "/fails/$1"; return 1; fi
            run "$1" "$2"; echo ActiveState=active >>"/units/$1.service"; [ ! -e "/after/$1" ] || . "/after/$1"
        }
        ends() { printf 'ActiveState=failed\nResult=exit-code\n' >>"/units/$1.service"; }

        """;

    private const string Systemctl = """
        for last; do :; done
        case $1:$last in
            show:'*.service')
                for file in /units/*; do
                    case $* in *--state=active*) ! grep -qx ActiveState=inactive "$file" || continue ;; esac
                    echo "Id=${file##*/}"; cat "$file"; echo
                done ;;
            show:*) cat "/units/$last" ;;
            try-restart:*) grep -q =failed "/units/$last" || restart "${last%.service}" "/system.slice/$last" ;;
            restart:*) restart "${last%.service}" "/system.slice/$last" ;;
        esac
        """;

    private const string Sleep = """
        [ "$1" = 1 ] && [ -s /calls ] || exec /usr/bin/sleep "$@"
        read -r second </second; second=$((second + 1)); echo $second >/second; [ ! -e /at/$second ] || . /at/$second
        """;

    /// <summary>Starts one, and runs <paramref name="setUp"/> in it.</summary>
    public static async Task<DebianMachine> Start(string setUp, string postInstall = "")
    {
        var machine = await DebianMachine.Start();
        machine.Write("/functions", Functions);
        machine.Write("/usr/local/bin/systemctl", $"#!/bin/sh\n. /functions\n{Systemctl}\n");
        machine.Write("/usr/local/bin/journalctl", "#!/bin/sh\nfor last; do :; done; cat \"/fails/${last%.service}\"\n");
        machine.Write("/usr/local/bin/sleep", $"#!/bin/sh\n. /functions\n{Sleep}\n");
        machine.Write("/second", "0\n");
        machine.Write("/calls", "");
        await machine.Install(new Package("libtls", "1"));
        await machine.Publish(new Package("libtls", "2") { PostInstall = $". /functions; replace /usr/lib/libtls.so; {postInstall}" });
        await machine.Succeed($"""
            set -e; . /functions; mkdir -p /units /fails /after /at /run/systemd/system /run/systemd/units
            {setUp}
            chmod +x /usr/local/bin/*
            """);
        return machine;
    }

    /// <summary>Runs the patch script with variables, and reads its document.</summary>
    public static async Task<ServiceRun> PatchWith(this DebianMachine machine, string variables, params string[] arguments)
    {
        await using var command = machine.StartScript($"set -f; export UNUSED=1 {variables}\n{DebianMachine.Script}", arguments);
        var result = await command.End();
        Assert.True(result.Output.StartsWith('{'), result.Errors);
        return new(result.ExitCode, JsonNode.Parse(result.Output)!);
    }
}

/// <summary>What a run says of services.</summary>
internal sealed record ServiceRun(int ExitCode, JsonNode Document)
{
    /// <summary>The error's code; null without one.</summary>
    public string? Code => (string?)Document["error"]?["code"];

    /// <summary>The error's message.</summary>
    public string Message => $"{Document["error"]?["message"]}";

    /// <summary>True when the document has the list of all installed packages.</summary>
    public bool HasList => Document["installed"] is not null;

    /// <summary>The codes of the notices for the run's report.</summary>
    public string[] NoticeCodes => [.. (Document["notices"]?.AsArray() ?? []).Select(notice => $"{notice!["code"]}")];

    /// <summary>A list's items with blanks between them; null when the document does not have it.</summary>
    public string? this[string list] => Document[list] is JsonArray items ? string.Join(' ', items.Select(item => $"{item}")) : null;
}
