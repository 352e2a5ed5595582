using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Operations;

/// <summary>What a task does. <see cref="WorkKinds"/> has what follows from that.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<WorkKind>))]
public enum WorkKind
{
    /// <summary>Lists updates.</summary>
    [JsonStringEnumMemberName("check")]
    Check,

    /// <summary>Downloads updates for a later installation.</summary>
    [JsonStringEnumMemberName("download")]
    Download,

    /// <summary>Tries updates on a copy of a container.</summary>
    [JsonStringEnumMemberName("rehearsal")]
    Rehearsal,

    /// <summary>Installs updates.</summary>
    [JsonStringEnumMemberName("install")]
    Install,

    /// <summary>Lists what the upgrade to the distribution's next release would do, and what is in its way.</summary>
    [JsonStringEnumMemberName("release-plan")]
    ReleasePlan,

    /// <summary>Tries that upgrade on a copy.</summary>
    [JsonStringEnumMemberName("release-rehearsal")]
    ReleaseRehearsal,

    /// <summary>Installs the distribution's next release.</summary>
    [JsonStringEnumMemberName("release-upgrade")]
    ReleaseUpgrade,

    /// <summary>Restarts the services that run old code, and installs nothing.</summary>
    [JsonStringEnumMemberName("service-restart")]
    ServiceRestart,

    /// <summary>Restarts the machine.</summary>
    [JsonStringEnumMemberName("restart")]
    Reboot,

    /// <summary>Takes a guest back to a snapshot or backup.</summary>
    [JsonStringEnumMemberName("rollback")]
    Rollback,

    /// <summary>Takes packages back to their versions from before an update, or repairs a machine whose update has failed late.</summary>
    [JsonStringEnumMemberName("revert")]
    Revert,

    /// <summary>Runs the probes again, some time after an update.</summary>
    [JsonStringEnumMemberName("probe")]
    Probe,

    /// <summary>Records that a person accepts a machine as an update has left it.</summary>
    [JsonStringEnumMemberName("acceptance")]
    Acceptance,

    /// <summary>Makes, keeps or removes a snapshot, or does another part of a protected update.</summary>
    [JsonStringEnumMemberName("protection-step")]
    ProtectionStep,

    /// <summary>Looks why a machine can't be updated.</summary>
    [JsonStringEnumMemberName("diagnosis")]
    Diagnosis,

    /// <summary>Runs Proxmox's own check before the upgrade of a host.</summary>
    [JsonStringEnumMemberName("upgrade-check")]
    UpgradeCheck,

    /// <summary>Does another part of a rolling update: maintenance mode, Ceph's flags, a guest moved, shut down or started.</summary>
    [JsonStringEnumMemberName("campaign-step")]
    CampaignStep,

    /// <summary>Upgrades an agent.</summary>
    [JsonStringEnumMemberName("agent-upgrade")]
    AgentUpgrade,

    /// <summary>Mails a notification to a host's root.</summary>
    [JsonStringEnumMemberName("notification")]
    Notification,
}
