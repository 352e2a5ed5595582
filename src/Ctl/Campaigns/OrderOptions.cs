using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Campaigns;

/// <summary>What a campaign is to do, as options. Each is a field of the request; what is not given is left to the server, and so is what is wrong with it.</summary>
internal sealed class OrderOptions : BodyOptions
{
    public OrderOptions()
    {
        Text("--mode", "apply (default) installs updates, dry-run only checks for them.", "MODE", nameof(CampaignRequest.Mode));
        List("--node", "A node; repeat for several, in their order. Default: all, in the order that disturbs least.",
            "HOST", nameof(CampaignRequest.Nodes));
        Text("--canary", "A node that goes first and is watched before the next.", "HOST", nameof(CampaignRequest.Canary));
        Seconds("--soak-seconds", "How long the canary, or the first node with a new kernel series, is watched; 3600 without it.",
            nameof(CampaignRequest.SoakSeconds));
        Text("--guests", "Guests that are updated before their host: none (default), tagged, all.",
            "WHICH", nameof(CampaignRequest.Guests));
        Text("--guest-tag", "The tag for --guests tagged.", "TAG", nameof(CampaignRequest.GuestTag));
        Text("--drain", "Running guests outside HA when their host reboots: migrate (default), shutdown, leave.",
            "HOW", nameof(CampaignRequest.Drain));
        Text(
            "--ha-pinned",
            "HA services that can't leave their host: refuse to reboot it (default), or stop them and start them afterwards.",
            "WHAT", nameof(CampaignRequest.HaPinned));
        Flag("--remove-snapshots", "Remove the snapshots of NannyOrleans that keep a guest from migrating, just before its migration.", true,
            nameof(CampaignRequest.RemoveSnapshots));
        Text("--reboot", "When nodes reboot: if-needed (default), always, never.", "WHEN", nameof(CampaignRequest.Reboot));
        Flag("--restart-ceph", "With --reboot never: restart Ceph's daemons that run an outdated version, one by one.", true,
            nameof(CampaignRequest.RestartCeph));
        Flag("--remove-old-kernels", "Remove the kernels that apt no longer needs and that are older than the running one.", true,
            nameof(CampaignRequest.RemoveOldKernels));
        Flag("--remove-bad-kernels", "Remove and hold a new kernel that can't be configured, or that fails its trial boot.", true,
            nameof(CampaignRequest.RemoveBadKernels));
        Flag("--debian-security", "Install only Debian's security fixes, without a reboot. One node gets them a day ahead.", true,
            nameof(CampaignRequest.DebianSecurity));
        Text("--on-failure", "When a node fails: stop (default), or skip-node.", "WHAT", nameof(CampaignRequest.OnFailure));
        Text("--without-quorum", "A node without which the rest would lose quorum: stop (default), or patch-only.", "WHAT",
            nameof(CampaignRequest.WithoutQuorum));
        Flag("--approve-reboots", "A user approves each reboot.", true, nameof(CampaignRequest.ApproveReboots));
        Flag("--by-hand", "Drain each node and wait while you upgrade and reboot it; then use approve. Installs nothing.", true,
            nameof(CampaignRequest.ByHand));
        Flag("--no-ceph-flags", "Do not tell Ceph to keep its data where it is while a node reboots.",
            false, nameof(CampaignRequest.CephFlags));
        Flag("--security", "Install only security updates, on nodes and guests.", true, nameof(CampaignRequest.SecurityOnly));
        Flag("--restart-services", "In the guests that are updated, restart the services that use outdated libraries.",
            true, nameof(CampaignRequest.RestartServices));
        Flag("--accept-repository-problems", "Update nodes even if their package repositories have problems.", true,
            nameof(CampaignRequest.AcceptRepositoryProblems));
        List("--accept", "A warning that stops nothing: a check or flag of Ceph, pool:NAME, boot-partitions or kernel; may be repeated.",
            "NAME", nameof(CampaignRequest.AcceptWarnings));
        WindowEnd = Time(new("--window-end", "When no further node may begin", MomentRole.Start), nameof(CampaignRequest.WindowEnd));
        List("--exclude", "A package or pattern to skip; may be repeated.", "PACKAGE", nameof(CampaignRequest.Exclusions));
        (string Option, string Description, string Field)[] limits =
        [
            ("--gate-seconds", "How long waiting for conditions may take.", nameof(StepLimitsRequest.GateSeconds)),
            ("--patch-seconds", "How long an update may take.", nameof(StepLimitsRequest.PatchSeconds)),
            ("--drain-seconds", "How long migrating guests may take.", nameof(StepLimitsRequest.DrainSeconds)),
            ("--reboot-seconds", "How long a reboot may take.", nameof(StepLimitsRequest.RebootSeconds)),
            ("--switch-seconds", "How long switching maintenance mode or Ceph's flags may take.", nameof(StepLimitsRequest.SwitchSeconds)),
            ("--settle-seconds", "How long a node is watched before the next.", nameof(StepLimitsRequest.SettleSeconds)),
        ];
        foreach (var (option, description, field) in limits)
        {
            Seconds(option, description, nameof(CampaignRequest.Limits), field);
        }
    }

    public TimeOption WindowEnd { get; }

    /// <summary>True when <c>--mode</c> was given.</summary>
    public bool HasMode(ParseResult parsed) => new Body<CampaignRequest>(Read(parsed))[request => request.Mode] is not null;

    /// <summary>The request. The API has no default for the mode.</summary>
    public JsonObject Request(ParseResult parsed) => Read(parsed, Body.Of(new CampaignRequest(Mode: "apply")));
}
