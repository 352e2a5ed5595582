using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>
/// Finds the units that a container no longer has after its release upgrade, since their packages were replaced or removed. The
/// container is worse without one, unless it was a helper of the system or has a successor.
/// </summary>
internal static class DroppedUnits
{
    private const string Prefix = "unit ";

    // Releases add and drop these. Name resolution and the network of systemd are not among them.
    private static readonly string[] OfSystem =
    [
        "systemd-journald", "systemd-udevd", "systemd-initctl", "systemd-fsckd", "systemd-ask-password", "systemd-tmpfiles",
        "systemd-timesyncd", "systemd-rfkill", "getty@", "console-getty.", "container-getty@", "apt-daily", "dpkg-db-backup.",
        "e2scrub_", "fstrim.", "man-db.",
    ];

    // The removal of a package may leave its unit masked. systemd needs a moment after the start until it answers.
    private const string Script = """
        exec </dev/null 2>/dev/null
        export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
        state() { timeout 10 systemctl show -p LoadState --value -- "$1"; }
        tries=0
        while [ -z "$(state basic.target)" ] && [ $((tries += 1)) -lt 60 ]; do sleep 1; done
        for unit; do
            file=$(printf %s "$unit" | sed 's/@.*[.]/@./')
            case $(state "$unit") in
                not-found) printf '%s\n' "$unit" ;;
                masked) [ -e "/lib/systemd/system/$file" ] || [ -e "/usr/lib/systemd/system/$file" ] || printf '%s\n' "$unit" ;;
            esac
        done
        """;

    /// <summary>Names their probes, one a line. A container that does not answer has none.</summary>
    public static async Task<string> Find(PveGuest guest, IReadOnlyList<ProbeResult> before)
    {
        // No other unit is missed after a boot.
        var units = before
            .Where(probe => probe is { Problem: null, Kind: null } && probe.Name.StartsWith(Prefix, StringComparison.Ordinal))
            .Select(probe => probe.Name[Prefix.Length..])
            .ToArray();
        if (units is [])
        {
            return string.Empty;
        }

        string[] command = ["pct", "exec", $"{guest.Vmid}", "--", "sh", "-c", Script, "dropped", .. units];
        var end = await guest.Node.Try(command, CommandLimits.Question);
        var named = end.Problem is null ? end.Output.Split('\n') : [];
        return string.Join('\n', units.Where(named.Contains).Select(UnitSeen.NameOf));
    }

    /// <summary>The probes from before without those that <see cref="Find"/> has named.</summary>
    public static ProbeResult[] Without(IReadOnlyList<ProbeResult> before, string dropped)
    {
        var names = dropped.Split('\n');
        return [.. before.Where(probe => !names.Contains(probe.Name))];
    }

    /// <summary>Lists those of the named units that nothing has replaced.</summary>
    public static IEnumerable<Finding> Missed(IReadOnlyList<ProbeResult> before, string dropped, GuestLook look)
    {
        if (look.Probes is [{ Name: ProbeResult.Guest, Problem: not null }])
        {
            return [];
        }

        return dropped.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Where(name => !OfSystem.Any(start => name.StartsWith(Prefix + start, StringComparison.Ordinal)))
            .Where(name => !HasSuccessor(name, before, look))
            .Select(name => new Finding(new(name, "the upgrade has removed it, and nothing runs in its place"), Weight.Evidence));
    }

    /// <summary>The warning that names them; null when there are none.</summary>
    public static string? Warning(string dropped)
    {
        if (dropped is "")
        {
            return null;
        }

        var units = dropped.Split('\n').Select(name => name[Prefix.Length..]);
        return $"these units no longer exist in the new release: {PlainText.Of(string.Join(", ", units))}";
    }

    // A new unit with the same name apart from its version, or whatever has taken over all of its ports.
    private static bool HasSuccessor(string name, IReadOnlyList<ProbeResult> before, GuestLook look)
    {
        var ports = before.Where(probe => probe.Owner == name).ToArray();
        if (ports is not [] && ports.All(port => look.Probes.Any(probe => probe.Name == port.Name)))
        {
            return true;
        }

        return look.Units.Values.Any(unit =>
            unit.Runs && WithoutVersion(unit.Name) == WithoutVersion(name) && before.All(probe => probe.Name != unit.Name));
    }

    private static string WithoutVersion(string name) =>
        string.Concat(name.Where(letter => letter is not ('.' or '-' or (>= '0' and <= '9'))));
}
