using System.Text.Json.Serialization;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Contracts.Patches;

/// <summary>A check or an installation, with its packages and their versions.</summary>
public sealed record PatchView : PatchOptions
{
    /// <summary>One that a page has read.</summary>
    public PatchView()
    {
    }

    /// <summary>
    /// The checks that follow because it failed: <c>GET /api/diagnoses/{id}</c>, which answers 404 where they could not be asked for; null
    /// when none follow.
    /// </summary>
    public string? Diagnosis { get; init; }

    private PatchView(PatchOptions options)
        : base(options)
    {
    }

    /// <summary>The operation.</summary>
    public required string OperationId { get; init; }

    /// <summary>The host, guest or machine that is patched.</summary>
    public required string AgentId { get; init; }

    /// <summary>Its name when the patch was asked for.</summary>
    public required string Name { get; init; }

    /// <summary>The node whose agent carries it out.</summary>
    public required string Node { get; init; }

    /// <summary>What it does.</summary>
    public WorkKind Work { get; init; }

    /// <summary>What it does, for people, such as "Installation". Programs use <c>work</c>.</summary>
    public string? Title { get; init; }

    /// <summary>Its status for people, such as "undone" for an update that was rolled back. Programs use <c>status</c>.</summary>
    public string? StatusText { get; init; }

    /// <summary>What came of it or what it waits for, in a few words; null while nothing is known.</summary>
    public string? Summary { get; init; }

    /// <summary>List or install; null when only services are restarted.</summary>
    public required PatchMode? Mode { get; init; }

    /// <summary>Packages that are left as they are.</summary>
    public required IReadOnlyList<string> Exclusions { get; init; }

    /// <summary>The packages that it is limited to, with what they need; null for all.</summary>
    public IReadOnlyList<string>? OnlyPackages { get; init; }

    /// <summary>How far it is.</summary>
    public required OperationStatus Status { get; init; }

    /// <summary>Why it did not succeed; null otherwise.</summary>
    public required Refusal? Failure { get; init; }

    /// <summary>Who asked for it.</summary>
    public required string RequestedBy { get; init; }

    /// <summary>When it was asked for.</summary>
    public required DateTimeOffset CreatedAt { get; init; }

    /// <summary>When it started; null when it has not.</summary>
    public required DateTimeOffset? StartedAt { get; init; }

    /// <summary>When it ended; null while it has not.</summary>
    public required DateTimeOffset? CompletedAt { get; init; }

    /// <summary>The patch script, by name and content.</summary>
    public required ScriptReference? Script { get; init; }

    /// <summary>The script's exit code; null when it did not run to its end.</summary>
    public required int? ExitCode { get; init; }

    /// <summary>Of a dry run: what would be installed, each with its versions; null when not known.</summary>
    public required IReadOnlyList<string>? PackagesToUpgrade { get; init; }

    /// <summary>Of a dry run: how many packages would be installed; null when not known.</summary>
    public required int? TotalCount { get; init; }

    /// <summary>Of an apply: the names of what was installed; null when not known.</summary>
    public required IReadOnlyList<string>? PackagesUpgraded { get; init; }

    /// <summary>Packages that a person or an exclusion holds back; null when not known.</summary>
    public required IReadOnlyList<string>? PackagesHeld { get; init; }

    /// <summary>Those of <c>packages_held</c> that nothing holds: they are only not among <c>only_packages</c>. Absent for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? PackagesNotAskedFor { get; init; }

    /// <summary>What would be, or was, installed; null when not known.</summary>
    public required IReadOnlyList<PackageChange>? Packages { get; init; }

    /// <summary>Packages that the package manager does not take; null when not known.</summary>
    public required IReadOnlyList<string>? PackagesKeptBack { get; init; }

    /// <summary>Packages that should have been installed and were not; null when not known.</summary>
    public required IReadOnlyList<string>? PackagesFailed { get; init; }

    /// <summary>Whether the target needs a restart; null when not known.</summary>
    public required bool? RebootRequired { get; init; }

    /// <summary>What the script warned of; null when not known.</summary>
    public required IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>What was written to standard output, as far as kept; null until it has ended.</summary>
    public required string? Stdout { get; init; }

    /// <summary>What was written to standard error, as far as kept; null until it has ended.</summary>
    public required string? Stderr { get; init; }

    /// <summary>The dry run it was approved from; null when it was not.</summary>
    public string? Plan { get; init; }

    /// <summary>What has changed since the plan; null when nothing has, or the plan is not known any more.</summary>
    public PlanDifference? PlanDifference { get; init; }

    /// <summary>The target's cluster, or the machine outside Proxmox VE that is the target.</summary>
    public string? Cluster { get; init; }

    /// <summary>The campaign it is part of; null when it is part of none.</summary>
    public string? Campaign { get; init; }

    /// <summary>The way in which it was asked for.</summary>
    public OperationOrigin Origin { get; init; }

    /// <summary>The batch it is part of; null when it was asked for alone.</summary>
    public string? Batch { get; init; }

    /// <summary>The persistent package exceptions that held; empty when none did.</summary>
    public IReadOnlyList<AppliedHold> Exceptions { get; init; } = [];

    /// <summary>What it waits for before it starts; null when it waits for nothing but its turn.</summary>
    public string? WaitingFor { get; init; }

    /// <summary>Whether a person wants it ended.</summary>
    public bool CancelRequested { get; init; }

    /// <summary>Packages that were, or would be, removed; null when not known.</summary>
    public IReadOnlyList<string>? PackagesRemoved { get; init; }

    /// <summary>Services that still run code which has been replaced; null when not known.</summary>
    public IReadOnlyList<string>? ServicesToRestart { get; init; }

    /// <summary>Services that were restarted; null when that was not asked for, or not done.</summary>
    public IReadOnlyList<string>? ServicesRestarted { get; init; }

    /// <summary>Services that did not start again; null for none.</summary>
    public IReadOnlyList<string>? ServicesFailed { get; init; }

    /// <summary>Why fixes can't arrive, so that the packages are not all that the target lacks; null for no such reason.</summary>
    public IReadOnlyList<Refusal>? Gaps { get; init; }

    /// <summary>Security updates that can't be installed; null for none.</summary>
    public IReadOnlyList<string>? SecurityLeftOpen { get; init; }

    /// <summary>New versions of configuration files that a person has changed; null for none.</summary>
    public IReadOnlyList<string>? NewConfigFiles { get; init; }

    /// <summary>The address of the helper script that it may run; null for none. Command lines are only in the audit log.</summary>
    public string? HelperScript { get; init; }

    /// <summary>Of a dry run: applications that an installation runs although their newest version is not known; null for none.</summary>
    public IReadOnlyList<ApplicationSeen>? WithoutVersion { get; init; }

    /// <summary>Of a dry run: the images and applications that it could not compare with a newest version; null for none.</summary>
    public IReadOnlyList<string>? NotChecked { get; init; }

    /// <summary>True when a check has also downloaded its updates; absent otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Fetched { get; init; }

    /// <summary>The bytes that the machine keeps of that download; absent when not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? DownloadBytes { get; init; }

    /// <summary>Whether the target is a Proxmox VE host, whose services are never restarted one by one.</summary>
    public bool OnHost { get; init; }

    /// <summary>Why services were restarted; null when nobody said.</summary>
    public string? Reason { get; init; }

    /// <summary>What its protection did and found; null without one.</summary>
    public Evidence? Evidence { get; init; }

    /// <summary>How the commands before and after it have ended, in order; null when none was due.</summary>
    public IReadOnlyList<CommandRun>? Commands { get; init; }

    /// <summary>The details of a release upgrade, with all that stands in its way; null for another source.</summary>
    public ReleaseFindings? Release { get; init; }

    /// <summary>What the update did to a copy; null when none was tried.</summary>
    public RehearsalReport? Rehearsal { get; init; }

    /// <summary>How far it is, or was at its end; null when it has no steps.</summary>
    public StepProgress? Steps { get; init; }

    /// <summary>Of an apply on a host or machine: <c>name=version</c> of what it replaced, to go back to by hand.</summary>
    public IReadOnlyList<string>? PreviousVersions { get; init; }

    /// <summary>The view of an operation, with the difference to the plan where that is why it failed.</summary>
    public static PatchView Of(OperationRecord operation, OperationOutput? output, OperationRecord? plan) =>
        operation is { Failure.Code: OperationMachine.PlanChanged, Findings: { } now } && plan is { Findings: { } planned }
            ? Of(operation, output) with { PlanDifference = PlanDifference.Of(planned, now) }
            : Of(operation, output);

    /// <summary>The view of an operation and of what it printed; lists that are not known are null, which is not "none".</summary>
    public static PatchView Of(OperationRecord operation, OperationOutput? output)
    {
        var found = operation is { Findings: { Error: null } whole, Work: not WorkKind.ServiceRestart } ? whole : null;
        var (dryRun, isUndone) = (operation.Mode is PatchMode.DryRun, operation.Evidence is { RolledBack: true });
        var changed = operation.Mode is PatchMode.Apply ? operation.Findings?.Packages.OfType<PackageChange>().ToArray() : null;
        string?[] said =
        [
            operation.Warning, Unprotected(operation), ServiceRestarts.NotDone(operation), ApplicationRun.Warning(operation),
            Isolations.AreExpectedAfter(operation) ? Isolations.Downtime : null,
        ];
        string[] more = [.. said.OfType<string>()];
        var lasting = isUndone ? null : operation.Findings; // a rollback restarts the guest, and takes the new files away
        var oldServices = operation.Findings?.ServicesToRestart;
        if (isUndone && oldServices is not null)
        {
            oldServices = [];
        }

        return new(operation)
        {
            OperationId = operation.Id.Value,
            AgentId = operation.Target,
            Name = operation.Name,
            Node = operation.Node.Value,
            Mode = operation.Mode,
            Work = operation.Work,
            Title = TaskTexts.Title(operation),
            StatusText = TaskTexts.Status(operation),
            Summary = TaskTexts.Summary(operation),
            Exclusions = operation.Exclusions,
            OnlyPackages = operation.Only,
            Status = operation.Status,
            Failure = operation.Failure,
            RequestedBy = operation.RequestedBy,
            CreatedAt = operation.CreatedAt,
            StartedAt = operation.StartedAt,
            CompletedAt = operation.CompletedAt,
            Script = operation.Script,
            ExitCode = operation.ExitCode,
            PackagesToUpgrade = dryRun && found is not null ? [.. found.Packages.Select(package => package.ToString())] : null,
            TotalCount = dryRun ? found?.Packages.Count : null,
            PackagesUpgraded = dryRun ? null : found?.Packages.Where(_ => !isUndone).Select(package => package.Name).ToArray(),
            PackagesHeld = found is null ? null : [.. found.Held.Select(held => held.Name).Union(ListHeldWithoutVersion(operation))],
            PackagesNotAskedFor = found is null ? null : WantedUpdates.NotAskedFor(operation),
            Packages = isUndone ? changed : found?.Packages,
            Evidence = operation.Evidence,
            Commands = operation.Commands,
            Release = UpgradeTask.ReleaseOf(operation),
            Rehearsal = operation.Rehearsal,
            Steps = operation.Steps,
            PreviousVersions = operation.Vmid is null ? changed?.Select(one => $"{one.Name}={one.From}").Where(PackagePattern.IsPin)
                .ToArray() : null,
            PackagesKeptBack = found?.KeptBack,
            PackagesFailed = found?.Failed,
            RebootRequired = found?.RebootRequired,
            Warnings = more is not [] ? [.. operation.Findings?.Warnings ?? [], .. more] : operation.Findings?.Warnings,
            Stdout = output?.StandardOutput,
            Stderr = output?.StandardError,
            Plan = operation.Plan?.Value,
            Cluster = operation.Cluster.Value,
            Campaign = operation.Campaign?.Value,
            Origin = operation.Origin,
            Batch = operation.Batch?.Value,
            Exceptions = operation.Exceptions ?? [],
            WaitingFor = operation.WaitingFor,
            CancelRequested = operation.CancelRequested,
            PackagesRemoved = found?.Removed,
            RestartServices = operation.ServiceOrder is not null,
            ServicesToRestart = oldServices,
            ServicesRestarted = operation.Findings?.ServicesRestarted,
            ServicesFailed = operation.Findings?.ServicesFailed,
            Gaps = operation.Findings?.Gaps,
            SecurityLeftOpen = operation.Findings?.SecurityLeftOpen,
            NewConfigFiles = lasting?.NewConfigFiles,
            HelperScript = operation.Applications?.Orders.FirstOrDefault(order => order.Address is not null)?.Address,
            WithoutVersion = dryRun && RunPlans.WithoutVersion(operation) is [_, ..] unversioned ? unversioned : null,
            NotChecked = dryRun && operation.Findings?.NotCompared() is [_, ..] unknown ? unknown : null,
            Fetched = found?.Fetched is true,
            DownloadBytes = found?.DownloadBytes,
            OnHost = operation.IsOfHost,
            Reason = operation.Reason,
            Diagnosis = OperationTarget.ChecksAfter(operation)?.Value,
        };
    }

    /// <summary>Lists those of <see cref="PackagesHeld"/> that are held or skipped.</summary>
    public IReadOnlyList<string> HeldOrSkipped() => [.. (PackagesHeld ?? []).Except(PackagesNotAskedFor ?? [])];

    /// <summary>Lists those of <see cref="NotChecked"/> that could be installed, because they aren't held or skipped.</summary>
    public IReadOnlyList<string> ListUnchecked() => [.. (NotChecked ?? []).Except(HeldOrSkipped())];

    /// <summary>Lists those of <see cref="Warnings"/> that don't repeat one of the <see cref="Gaps"/>.</summary>
    public IReadOnlyList<string> ListOtherWarnings() => [.. (Warnings ?? []).Except((Gaps ?? []).Select(gap => gap.Message))];

    // A script only reports the holds of applications whose newest version it knows.
    private static IEnumerable<string> ListHeldWithoutVersion(OperationRecord operation) =>
        operation.Findings!.NotCompared().Where(name => HoldChecks.Covers(operation.Exclusions, name));

    private static string? Unprotected(OperationRecord operation) => operation switch
    {
        { Mode: not PatchMode.Apply } or { ExitCode: null } or { Failure.Code: "result-lost" } => null,
        { Evidence.Unprotected: { } reason } => $"Installed without a snapshot or backup: {reason}.",
        { Evidence: null, Protection: { } asked } when asked.Saves() || asked.Probes is [_, ..] =>
            "Installed without a snapshot, backup or health checks: the agent is too old for them.",
        _ => null,
    };
}
