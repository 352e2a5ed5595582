using NannyOrleans.Domain;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Silo.Notifications;

namespace NannyOrleans.Silo.FeatureLevels;

/// <summary>
/// The settings that a silo of the release before would drop or misread. The API process asks before it stores one: the grain that
/// stores it may be on such a silo.
/// </summary>
public static class NewerSettings
{
    /// <summary>Asks the gate for a protection with a field that an older silo would drop.</summary>
    public static async Task<Refusal?> RefusedByOlderRelease(this IGrainFactory grains, Protection? protection) => protection switch
    {
        { KeepBackups: not null } => await grains.RefusedByOlderRelease("Setting keep_backups"),
        { Revert: not null } => await grains.RefusedByOlderRelease("Setting revert"),
        { BlockBadVersions: not null } => await grains.RefusedByOlderRelease("Setting block_bad_versions"),
        { HoldBlacklisted: not null } => await grains.RefusedByOlderRelease("Setting hold_blacklisted"),
        { Isolate: not null } => await grains.RefusedByOlderRelease("Setting isolate"),
        _ => null,
    };

    /// <summary>Asks the gate for a rolling update with an option that an older silo would drop.</summary>
    public static async Task<Refusal?> RefusedByOlderRelease(this IGrainFactory grains, CampaignOrder? order) => order switch
    {
        { RemoveSnapshots: true } => await grains.RefusedByOlderRelease("Setting remove_snapshots"),
        { AcceptWarnings: not null } => await grains.RefusedByOlderRelease("Setting accept_warnings"),
        { RemoveOldKernels: true } => await grains.RefusedByOlderRelease("Setting remove_old_kernels"),
        { RemoveBadKernels: true } => await grains.RefusedByOlderRelease("Setting remove_bad_kernels"),
        { RemoveKernel: not null } => await grains.RefusedByOlderRelease("Reverting a kernel"),
        { DebianSecurity: true } => await grains.RefusedByOlderRelease("Setting debian_security"),
        { AcceptNewerVersions: true } => await grains.RefusedByOlderRelease("Setting accept_newer_versions"),
        { RestartCeph: true } => await grains.RefusedByOlderRelease("Setting restart_ceph"),
        _ => null,
    };

    /// <summary>Asks the gate for guest settings with <c>ask_registries</c> or <c>minimum_age_days</c>.</summary>
    public static async Task<Refusal?> RefusedByOlderRelease(this IGrainFactory grains, GuestSettings settings) => settings switch
    {
        { AskRegistries: not null } => await grains.RefusedByOlderRelease("Setting ask_registries"),
        { MinimumAgeDays: not null } => await grains.RefusedByOlderRelease("Setting minimum_age_days"),
        _ => null,
    };

    /// <summary>Asks the gate for a target whose template has <c>{{secret}}</c>.</summary>
    public static async Task<Refusal?> RefusedByOlderRelease(this IGrainFactory grains, NotificationTarget target) =>
        WebRequests.SendsSecret(target) ? await grains.RefusedByOlderRelease("A template with {{secret}}") : null;
}
