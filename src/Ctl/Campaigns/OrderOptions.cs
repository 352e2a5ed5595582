using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Campaigns;

/// <summary>What a campaign is to do, as options. Each is a field of the request; what is not given is left to the server, and so is what is wrong with it.</summary>
internal sealed class OrderOptions : BodyOptions
{
    /// <param name="needsMode">False for a plan, which changes nothing.</param>
    public OrderOptions(bool needsMode)
    {
        var modes = "apply installs updates, dry-run only checks for them.";
        Text("--mode", needsMode ? modes : $"{modes} Default: apply.", "MODE", "mode").Required = needsMode;
        List("--node", "A host; repeat for several, in their order. Default: all, in the order that disturbs least.", "HOST", "nodes");
        Text("--canary", "A host that goes first and is watched before the next.", "HOST", "canary");
        Seconds("--soak-seconds", "How long the canary is watched; 3600 without it.", "soak_seconds");
        Text("--guests", "Guests that are updated before their host: none (default), tagged, all.", "WHICH", "guests");
        Text("--guest-tag", "The tag for --guests tagged.", "TAG", "guest_tag");
        Text("--drain", "Running guests outside HA when their host restarts: migrate (default), shutdown, leave.", "HOW", "drain");
        Text(
            "--ha-pinned",
            "HA services that can't leave their host: refuse to restart it (default), or stop them and start them afterwards.",
            "WHAT", "ha_pinned");
        Text("--reboot", "When hosts restart: if-needed (default), always, never.", "WHEN", "reboot");
        Text("--on-failure", "When a host fails: stop (default), or skip-node.", "WHAT", "on_failure");
        Text("--without-quorum", "A host without which the rest would lose quorum: stop (default), or patch-only.", "WHAT",
            "without_quorum");
        Flag("--approve-reboots", "A person approves each restart.", true, "approve_reboots");
        Flag("--by-hand", "Empty each host and wait while you upgrade and restart it; then use approve. Installs nothing.", true,
            "by_hand");
        Flag("--no-ceph-flags", "Do not tell Ceph to keep its data where it is while a host restarts.", false, "ceph_flags");
        Flag("--security", "Install only security updates, on hosts and guests.", true, "security_only");
        Flag("--restart-services", "In the guests that are updated, restart the services that run old code.", true, "restart_services");
        Flag("--accept-repository-problems", "Update hosts even if their package repositories have problems.", true,
            "accept_repository_problems");
        WindowEnd = Time(new("--window-end", "When no further host may begin", MomentRole.Start), "window_end");
        List("--exclude", "A package or pattern to skip; may be repeated.", "PACKAGE", "exclusions");
        foreach (var (step, what) in new[]
        {
            ("gate", "waiting for conditions"), ("patch", "an update"), ("drain", "moving guests"), ("reboot", "a restart"),
            ("switch", "switching maintenance mode or Ceph's flags"),
        })
        {
            Seconds($"--{step}-seconds", $"How long {what} may take.", "limits", $"{step}_seconds");
        }

        Seconds("--settle-seconds", "How long a host is watched before the next.", "limits", "settle_seconds");
    }

    public TimeOption WindowEnd { get; }
}
