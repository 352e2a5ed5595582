using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Protocol.Protections;

/// <summary>What keeps an update of a guest from breaking it for good. A field that is left out comes from the next wider scope.</summary>
public sealed record Protection
{
    /// <summary>The most configured probes of one update.</summary>
    public const int MaxProbes = 50;

    /// <summary>The most services that one scope keeps from being restarted.</summary>
    public const int MaxNeverRestart = 50;

    /// <summary>What is made before the update; <c>none</c> where no scope says.</summary>
    public ProtectionMethod? Method { get; init; }

    /// <summary>Whether the update may run when that can't be made; <c>required</c> where no scope says.</summary>
    public ProtectionNeed? Need { get; init; }

    /// <summary>Which guests are rolled back automatically. The default, <c>without-data</c>, means only while isolated.</summary>
    public RollbackRule? Rollback { get; init; }

    /// <summary>Whether updates save the versions that they replace, and a bad one is reverted in place; off where no scope says.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Revert { get; init; }

    /// <summary>Whether apt pins keep a guest's unattended-upgrades from reinstalling a bad version; off where no scope says.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? BlockBadVersions { get; init; }

    /// <summary>Whether the packages in a guest's Package-Blacklist for unattended-upgrades are held; off where no scope says.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? HoldBlacklisted { get; init; }

    /// <summary>Whether a guest is cut off from its clients while an application gets a new version; off where no scope says.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Isolate { get; init; }

    /// <summary>The most minutes of the guest's work, beside update and probes, that it loses by itself: 1 to 1440, else 15.</summary>
    public int? RollbackMinutes { get; init; }

    /// <summary>
    /// Days until the snapshot is removed: 0 (once the probes pass) to 365, else 3, or 7 for an application with isolate.
    /// </summary>
    public int? KeepDays { get; init; }

    /// <summary>Whether a VM's snapshot includes its memory.</summary>
    public bool? Memory { get; init; }

    /// <summary>The storage for backups; else that of the guest's backup job, else a local one.</summary>
    public string? Storage { get; init; }

    /// <summary>A verified backup younger than this is used instead of a new one: 0 to 720, else 24.</summary>
    public int? BackupHours { get; init; }

    /// <summary>How many of the backups before updates stay: 1 to 1000, else 3.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? KeepBackups { get; init; }

    /// <summary>Seconds between the update and the probes: 0 to 3600, else 2.</summary>
    public int? SettleSeconds { get; init; }

    /// <summary>How often failing probes are tried, three seconds apart: 1 to 200, else 20.</summary>
    public int? Tries { get; init; }

    /// <summary>Seconds until the units that an update has started again are looked at once more: 0 (never) to 3600, else 120.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? LookAgainSeconds { get; init; }

    /// <summary>Probes beside the automatic ones. Those of all scopes run.</summary>
    public IReadOnlyList<Probe>? Probes { get; init; }

    /// <summary>Probes that never count, by name, such as <c>unit fwupd.service</c>.</summary>
    public IReadOnlyList<string>? Ignore { get; init; }

    /// <summary>
    /// Services that are not restarted when they run old code, beside the fixed list: names, or globs with <c>*</c>. Those of all
    /// scopes count.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? NeverRestart { get; init; }

    /// <summary>True when a snapshot or backup is wanted.</summary>
    public bool Saves() => Method is not (null or ProtectionMethod.None);

    /// <summary>True when the update must not run without its snapshot or backup.</summary>
    public bool IsRequired() => Saves() && Need is not ProtectionNeed.IfPossible;

    /// <summary>The number of our backups that stay.</summary>
    public int BackupsToKeep() => KeepBackups ?? 3;

    /// <summary>True for a probe that never counts.</summary>
    public bool Ignores(string probe) => Ignore?.Contains(probe) is true;

    /// <summary>The time after which no further try of the probes begins.</summary>
    public TimeSpan ProbeTime() => TimeSpan.FromSeconds((SettleSeconds ?? 2) + (10 * (Tries ?? 20)));

    /// <summary>How long a service that runs and is still starting is waited for: ten times as long as one that has failed.</summary>
    public TimeSpan StartTime() => TimeSpan.FromSeconds(30 * (Tries ?? 20));

    /// <summary>The time until the second look. A unit has stayed healthy when it has run for so long.</summary>
    public TimeSpan LookAgainAfter() => TimeSpan.FromSeconds(LookAgainSeconds ?? 120);

    /// <summary>The time after which a guest no longer goes back by itself.</summary>
    public DateTimeOffset RollbackBy(RestorePoint snapshot, TimeSpan? update) =>
        snapshot.At + update.GetValueOrDefault() + ProbeTime() + TimeSpan.FromMinutes(RollbackMinutes ?? 15);

    /// <summary>
    /// Fills what is left out from a wider scope. <see cref="NeverRestart"/>, <see cref="BlockBadVersions"/> and
    /// <see cref="HoldBlacklisted"/> are dropped, because a job has its own fields for them.
    /// </summary>
    public Protection Over(Protection wider) => new()
    {
        Method = Method ?? wider.Method,
        Need = Need ?? wider.Need,
        Rollback = Rollback ?? wider.Rollback,
        Revert = Revert ?? wider.Revert,
        Isolate = Isolate ?? wider.Isolate,
        RollbackMinutes = RollbackMinutes ?? wider.RollbackMinutes,
        KeepDays = KeepDays ?? wider.KeepDays,
        Memory = Memory ?? wider.Memory,
        Storage = Storage ?? wider.Storage,
        BackupHours = BackupHours ?? wider.BackupHours,
        KeepBackups = KeepBackups ?? wider.KeepBackups,
        SettleSeconds = SettleSeconds ?? wider.SettleSeconds,
        Tries = Tries ?? wider.Tries,
        LookAgainSeconds = LookAgainSeconds ?? wider.LookAgainSeconds,
        Probes = [.. (Probes ?? []).Union(wider.Probes ?? [])],
        Ignore = [.. (Ignore ?? []).Union(wider.Ignore ?? [])],
    };

    /// <summary>Names the first wrong field and its cure; null when all are right.</summary>
    public (string Field, string Cure)? Problem() => this switch
    {
        { RollbackMinutes: < 1 or > 1440 } => ("rollback_minutes", "It must be from 1 to 1440."),
        { KeepDays: < 0 or > 365 } => ("keep_days", "It must be from 0 to 365."),
        { BackupHours: < 0 or > 720 } => ("backup_hours", "It must be from 0 to 720."),
        { KeepBackups: < 1 or > 1000 } => ("keep_backups", "It must be from 1 to 1000."),
        { SettleSeconds: < 0 or > 3600 } => ("settle_seconds", "It must be from 0 to 3600."),
        { Tries: < 1 or > 200 } => ("tries", "It must be from 1 to 200."),
        { LookAgainSeconds: < 0 or > 3600 } => ("look_again_seconds", "It must be from 0 to 3600."),
        { Storage: { } name } when !RestorePoint.IsStorage(name) => ("storage", "It must be a storage's name, such as local or pbs."),
        { Ignore: { } names } when names.Count > MaxProbes || names.Any(name => name is not { Length: > 0 and <= 300 }) =>
            ("ignore", $"It must be up to {MaxProbes} names of health checks, such as 'tcp port 8080'."),
        { NeverRestart: { } names } when names.Count > MaxNeverRestart || !names.All(ServiceRestart.IsPattern) => (
            "never_restart",
            $"It must be up to {MaxNeverRestart} names of services, such as mariadb or postgresql@*. "
            + "A name has up to 128 letters, digits and * @ : . _ - and does not begin with -."),
        { Probes.Count: > MaxProbes } => ("probes", $"There may be {MaxProbes} at most, in all scopes of a guest together."),
        _ when Probes?.Select(Probe.Problem).OfType<string>().FirstOrDefault() is { } cure => ("probes", cure),
        _ => null,
    };
}

/// <summary>What is made before an update.</summary>
[JsonConverter(typeof(WireEnumConverter<ProtectionMethod>))]
public enum ProtectionMethod
{
    /// <summary>Nothing.</summary>
    [JsonStringEnumMemberName("none")]
    None,

    /// <summary>A backup by vzdump, or a young verified one.</summary>
    [JsonStringEnumMemberName("backup")]
    Backup,

    /// <summary>A snapshot.</summary>
    [JsonStringEnumMemberName("snapshot")]
    Snapshot,

    /// <summary>A snapshot, or a backup where there can be none.</summary>
    [JsonStringEnumMemberName("snapshot-or-backup")]
    SnapshotOrBackup,
}

/// <summary>What happens when no snapshot or backup can be made.</summary>
[JsonConverter(typeof(WireEnumConverter<ProtectionNeed>))]
public enum ProtectionNeed
{
    /// <summary>The update does not run.</summary>
    [JsonStringEnumMemberName("required")]
    Required,

    /// <summary>The update runs, with a warning.</summary>
    [JsonStringEnumMemberName("if-possible")]
    IfPossible,
}

/// <summary>Which guests are rolled back without a person, from the most cautious rule on.</summary>
[JsonConverter(typeof(WireEnumConverter<RollbackRule>))]
public enum RollbackRule
{
    /// <summary>None.</summary>
    [JsonStringEnumMemberName("never")]
    Never,

    /// <summary>Only those with one volume whose clients have been kept out since the snapshot.</summary>
    [JsonStringEnumMemberName("without-data")]
    WithoutData,

    /// <summary>All, even though data volumes go back too and recent writes are lost.</summary>
    [JsonStringEnumMemberName("with-data")]
    WithData,
}

