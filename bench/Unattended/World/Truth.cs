using System.Globalization;
using System.Text.RegularExpressions;

namespace NannyOrleans.Bench.Unattended.World;

/// <summary>How a machine really is, read from its users' side, from dpkg and from /proc.</summary>
/// <param name="Trouble">What its users or dpkg find broken; null when nothing is.</param>
/// <param name="Installed">The number of the installed release of each source that it has; 0 for the version from before the year.</param>
/// <param name="OldCode">The replaced files that still run.</param>
/// <param name="Rollbacks">How often Proxmox VE has rolled it back.</param>
internal sealed partial record Truth(
    string? Trouble, IReadOnlyDictionary<string, int> Installed, IReadOnlyList<string> OldCode, int Rollbacks)
{
    /// <summary>What its service has answered.</summary>
    public string Answer { get; init; } = "";

    /// <summary>The boot id of a host; empty for a guest.</summary>
    public string BootId { get; init; } = "";

    public static async Task<Truth> Of(Machine machine, Homelab homelab)
    {
        if (machine == Machine.Vm)
        {
            await homelab.WakeVm();
        }

        var used = machine.IsHost ? new Command(0, "", "") : await Use(machine, homelab);
        var rollbacks = homelab.CountTasks(machine, "vzrollback") + homelab.CountTasks(machine, "qmrollback");
        var inside = await Command.Try(homelab.Inside(machine, Command.Script("look")));
        if (inside.ExitCode is not 0)
        {
            throw new InvalidOperationException($"{machine} does not run: {inside.Errors}");
        }

        var rows = inside.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(' ')).ToLookup(row => row[0]);
        var installed = rows["package"].GroupBy(row => row[1], row => NumberOf(row[2])).ToDictionary(source => source.Key, Enumerable.Min);
        var trouble = used.ExitCode is 0 ? null : $"{used.Output}{used.Errors}".Trim().Split('\n')[0];
        if (rows["package"].FirstOrDefault(row => row[3] is not "installed") is { } broken)
        {
            trouble ??= $"{broken[1]} is {broken[3]}";
        }

        return new(trouble, installed, [.. rows["old"].Select(row => row[1])], rollbacks)
        {
            Answer = used.Output.Trim(),
            BootId = machine.IsHost ? homelab.ReadBootId(machine) : "",
        };
    }

    /// <summary>True when it has the source of a release, in an earlier version.</summary>
    public bool Lacks(Release release) => Installed.TryGetValue(release.Source, out var number) && number < release.Number;

    public bool Has(Release release) => Installed.GetValueOrDefault(release.Source) == release.Number;

    // A guest that is still booting, or a request that times out on a busy machine, is no broken morning.
    private static async Task<Command> Use(Machine guest, Homelab homelab)
    {
        var used = await homelab.Use(guest);
        if (used.ExitCode is 0)
        {
            return used;
        }

        await homelab.UntilBooted(guest);
        await Task.Delay(TimeSpan.FromSeconds(5));
        return await homelab.Use(guest);
    }

    private static int NumberOf(string version) =>
        YearSuffix().Match(version) is { Success: true } suffix ? int.Parse(suffix.Groups[1].Value, CultureInfo.InvariantCulture) : 0;

    [GeneratedRegex(@"\+year(\d+)$")]
    private static partial Regex YearSuffix();
}
