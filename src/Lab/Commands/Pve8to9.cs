using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using NannyOrleans.Lab.Cluster;
using NannyOrleans.Lab.Hosts;

namespace NannyOrleans.Lab.Commands;

/// <summary>
/// A <c>pve8to9</c> with the real one's shape of output, and with a few findings that follow the lab's state. Like the real one it prints
/// colours into pipes, and ends with 0 whatever it finds.
/// </summary>
internal sealed class Pve8to9(LabHost host)
{
    private const string Reset = "\e[0m";

    private readonly StringBuilder text = new();
    private readonly List<string> levels = [];

    /// <summary>True for the releases that have the program.</summary>
    public static bool IsIn(PveRelease release) => release.Has("8.4");

    public Answer Run(string[] words)
    {
        if (words is not ([] or ["--full"]))
        {
            return Answer.Dies(255, "nanny-lab: `pve8to9` takes only --full in this lab");
        }

        Packages();
        Cluster();
        Guests(isFull: words.Length > 0);
        Summary();
        return Answer.Says(text.ToString());
    }

    private void Packages()
    {
        Heading("PACKAGES");
        text.Append("Looking for updates..\n");
        var updates = new HostUpdates(host.Directory, host.Plan, host.Name).Read().AsArray();
        if (updates.Count > 0)
        {
            Say("WARN", $"updates are pending:\n  {string.Join(", ", updates.OfType<JsonNode>().Select(row => (string?)row["Package"]))}");
        }
        else
        {
            Say("PASS", "no update is pending");
        }

        text.Append("\nLooking at the version..\n");
        Say("PASS", host.Release.Major is 8 ? "Proxmox VE 8.4 can be upgraded" : "this host runs Proxmox VE 9 already");
    }

    private void Cluster()
    {
        Heading("CLUSTER");
        if (host.All.Count is 1)
        {
            Say("SKIP", "this host is in no cluster");
            return;
        }

        Say(host.IsQuorate ? "PASS" : "FAIL", host.IsQuorate ? "the cluster has quorum" : "the cluster has no quorum");
        var offline = host.All.Count(other => !Membership.SeesOnline(host.State, other));
        if (offline > 0)
        {
            Say("FAIL", $"hosts that are offline: {offline}");
        }

        Say("INFO", $"hosts in the cluster: {host.All.Count}");
    }

    private void Guests(bool isFull)
    {
        Heading("GUESTS");
        var running = host.Status.Guests(host.EtcPve, host.Name).Count(guest => guest.Pid is not null);
        if (running > 0)
        {
            Say("WARN", $"guests that run here: {running}. Move or stop them before the upgrade.");
        }
        else
        {
            Say("PASS", "no guest runs here");
        }

        Say("SKIP", isFull ? "the lab does not look into containers" : "containers are only checked with --full");
    }

    private void Summary()
    {
        Heading("SUMMARY");
        text.Append(CultureInfo.InvariantCulture, $"TOTAL:    {levels.Count - Count("INFO")}\n");
        text.Append(CultureInfo.InvariantCulture, $"{ColourOf("PASS")}PASSED:   {Count("PASS")}\n{Reset}");
        text.Append(CultureInfo.InvariantCulture, $"SKIPPED:  {Count("SKIP")}\n");
        foreach (var (label, level) in new[] { ("WARNINGS", "WARN"), ("FAILURES", "FAIL") })
        {
            var line = $"{label}: {Count(level)}\n";
            text.Append(Count(level) > 0 ? ColourOf(level) + line + Reset : line);
        }
    }

    private int Count(string level) => levels.Count(said => said == level);

    private void Heading(string title) => text.Append(text.Length > 0 ? "\n= " : "= ").Append(title).Append(" =\n\n");

    // The reset comes after the line break, so it stands at the start of the next line.
    private void Say(string level, string finding)
    {
        levels.Add(level);
        text.Append(ColourOf(level)).Append(level).Append(": ").Append(finding).Append('\n').Append(Reset);
    }

    private static string ColourOf(string level) => level switch
    {
        "PASS" => "\e[32m",
        "WARN" => "\e[33m",
        "FAIL" => "\e[1;31m",
        _ => string.Empty,
    };
}
