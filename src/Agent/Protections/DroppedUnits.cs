using NannyOrleans.Agent.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Protections;

/// <summary>
/// Finds the units that a container no longer has after its release upgrade, since their packages were replaced or removed. They are
/// not missed by the probes. Their ports still are, and so is a unit that exists and does not run.
/// </summary>
internal static class DroppedUnits
{
    private const string Prefix = "unit ";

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
}
