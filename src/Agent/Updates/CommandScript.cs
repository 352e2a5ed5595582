using System.Globalization;
using System.Text;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Updates;

/// <summary>
/// The script around a command before or after an update. It travels as an update script does, so the command is no argument of pct, qm
/// or a unit, and in no log of the host.
/// </summary>
internal static class CommandScript
{
    /// <summary>
    /// How much longer than its command the script may take: it waits for a guest that boots, and for what it has killed.
    /// </summary>
    public const int MoreSeconds = 90;

    // The command writes to a file of the guest, which is copied to the log. So a process that it leaves behind holds neither a pipe, whose
    // end would be waited for, nor a file of the host. It has a session of its own: a signal to the script's group must not end a parent
    // before its children are found.
    private const string Functions = $$"""
        seconds() { read -r now _ </proc/uptime; now=${now%.*}; }

        copy() { dd bs=65536 count=16 <&4 >&2 2>/dev/null; }

        # A unit can't be started while systemd is still coming up.
        wait_for_boot() {
            [ -d /run/systemd/system ] || { read -r init </proc/1/comm && [ "$init" = systemd ]; } || return 0
            seconds
            last=$((now + 60))
            while [ "$now" -lt "$last" ] && [ -z "$ending" ]; do
                case $(systemctl is-system-running 2>/dev/null) in '' | initializing | starting | offline | unknown) ;; *) return ;; esac
                sleep 1
                seconds
            done
        }

        # Copies the output until it is told to end, and tells the script when the time is over.
        follow() {
            over=
            trap 'over=1' TERM USR2
            while [ -z "$over" ] && kill -0 $$ 2>/dev/null; do
                copy
                seconds
                [ "$now" -le "$deadline" ] || kill -s USR1 $$
                sleep 1 >/dev/null 2>&1 &
                [ -n "$over" ] || wait $!
            done
        }

        # Adds to tree what lives below it or in the command's session, and sets alive.
        find_tree() {
            more=1
            while [ -n "$more" ]; do
                more='' alive=''
                for stat in /proc/[0-9]*/stat; do
                    read -r line 2>/dev/null <"$stat" || continue
                    one=${line%% *} rest=${line##*) }
                    case $rest in Z*) continue ;; esac
                    rest=${rest#* }
                    parent=${rest%% *} rest=${rest#* }
                    rest=${rest#* }
                    case $tree in
                        *" $one "*) alive="$alive $one" ;;
                        *" $parent "* | *" ${rest%% *} "*) tree="$tree$one " more=1 ;;
                    esac
                done
            done
        }

        # shellcheck disable=SC2086 # numbers
        end_tree() {
            tree=" $command "
            find_tree
            [ -z "$alive" ] || kill -s TERM $alive 2>/dev/null
            seconds
            last=$((now + 5))
            while find_tree && [ -n "$alive" ] && [ "$now" -lt "$((last + 3))" ]; do
                [ "$now" -lt "$last" ] || kill -s KILL $alive 2>/dev/null
                sleep 0.1 2>/dev/null || sleep 1
                seconds
            done
        }

        # Through a guest agent this script is a unit, and what stays in that is killed at its end: so the command gets a scope. It is no
        # argument of systemd-run, which would log it and replace its variables.
        start_command() {
            if grep -qs '/nanny-[0-9A-Za-z]*[.]service$' /proc/self/cgroup && systemd-run --quiet --scope true >/dev/null 2>&1; then
                NANNY_COMMAND=$1 setsid systemd-run --quiet --scope sh >&5 2>&5 4<&- 5>&- <<'END' &
        set -- "$NANNY_COMMAND"; unset NANNY_COMMAND; exec sh -c "$1" </dev/null
        END
            else
                $(command -v setsid) sh -c "$1" >&5 2>&5 4<&- 5>&- &
            fi
            command=$!
        }

        # main SECONDS BOOTS COMMAND
        main() {
            exec </dev/null >&2
            echo '{{PatchVerdict.Marker}}'
            cd /root 2>/dev/null || cd /
            ending=
            trap 'ending=stopped' TERM INT HUP
            trap 'ending=${ending:-late}' USR1
            [ "$2" = no ] || wait_for_boot
            if log=$(mktemp 2>/dev/null) && { echo >"$log"; } 2>/dev/null; then
                : >"$log"
                exec 4<"$log" 5>>"$log"
            else
                exec 4</dev/null 5>&2 # a full disk is no reason not to run it
            fi
            [ -z "$log" ] || rm -f "$log"
            [ -z "$ending" ] || exit 143
            seconds
            deadline=$((now + $1))
            start_command "$3"
            follow &
            follower=$!
            [ -n "$ending" ] || wait $command
            status=$?
            [ -z "$ending" ] || end_tree
            # Not TERM: a shell that has just been forked loses a signal for which its parent has a trap.
            { kill -s USR2 $follower; wait $follower; } 2>/dev/null
            copy
            case $ending in
                late) printf '\nIt did not end within %s s, and was killed.\n' "$1"; exit {{Late}} ;;
                stopped) exit 143 ;;
            esac
            exit $status
        }
        """;

    /// <summary>The exit code after the time limit.</summary>
    public const string Late = "124";

    /// <summary>Writes the script.</summary>
    /// <param name="command">The command.</param>
    /// <param name="update">The update that it belongs to.</param>
    /// <param name="source">That update's source; null for packages.</param>
    /// <param name="result">How the update has ended; null for the command before it.</param>
    /// <param name="boots">True when the guest has just been started.</param>
    public static byte[] Of(UpdateCommand command, JobId update, string? source, string? result, bool boots)
    {
        var variables = $"NANNY_JOB={update} NANNY_SOURCE={Quoted(source ?? "packages")}";
        if (result is not null)
        {
            variables += $" NANNY_RESULT={Quoted(result)}";
        }

        var seconds = SecondsOf(command).ToString(CultureInfo.InvariantCulture);
        var bootsWord = boots ? "yes" : "no";
        return Encoding.UTF8.GetBytes($"{Functions}\nexport {variables}\nmain {seconds} {bootsWord} {Quoted(command.Command)}\n");
    }

    /// <summary>How long a command may run.</summary>
    public static int SecondsOf(UpdateCommand command) => command.TimeoutSeconds ?? UpdateCommand.UsualSeconds;

    private static string Quoted(string? text) => $"'{text?.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
