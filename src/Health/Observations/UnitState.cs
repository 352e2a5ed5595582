using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Observations;

/// <summary>The state of a systemd unit. A Docker or Podman container is described as a unit too, so that it gets the same rules.</summary>
/// <param name="Id">Its health check.</param>
public sealed record UnitState(CheckId Id)
{
    // A unit that systemd had to restart so shortly before an update was already unhealthy.
    private static readonly TimeSpan UnstableFor = TimeSpan.FromMinutes(10);

    /// <summary>systemd's <c>Type</c>.</summary>
    public string Type { get; init; } = "simple";

    /// <summary>systemd's <c>ActiveState</c>.</summary>
    public string State { get; init; } = "active";

    /// <summary>systemd's <c>SubState</c>.</summary>
    public string SubState { get; init; } = "running";

    /// <summary>systemd's <c>Result</c>.</summary>
    public string Result { get; init; } = "success";

    /// <summary>systemd's <c>UnitFileState</c>.</summary>
    public string FileState { get; init; } = "enabled";

    /// <summary>The sockets, timers and paths that start it.</summary>
    public string TriggeredBy { get; init; } = string.Empty;

    /// <summary>True when it wasn't started because one of its conditions is not met.</summary>
    public bool IsSkipped { get; init; }

    /// <summary>How often systemd has restarted it since it was last started on request.</summary>
    public int Restarts { get; init; }

    /// <summary>An ID that changes with each start.</summary>
    public string Invocation { get; init; } = string.Empty;

    /// <summary>The PID of its main process.</summary>
    public string MainProcess { get; init; } = string.Empty;

    /// <summary>How long its main process has run; null without one.</summary>
    public TimeSpan? Age { get; init; }

    /// <summary>systemd's <c>RemainAfterExit</c>.</summary>
    public bool RemainsAfterExit { get; init; }

    /// <summary>True when it asks for a password, or asked for one during the start that failed.</summary>
    public bool AsksForPassword { get; init; }

    /// <summary>True while systemd has a job for it, such as a start that waits for another unit.</summary>
    public bool IsQueued { get; init; }

    /// <summary>True when it has been started at least once since the boot.</summary>
    public bool HasTriedToStart { get; init; }

    /// <summary>True when its process exited without being told to stop.</summary>
    public bool HasExitedByItself { get; init; }

    /// <summary>True when its last start was part of the boot.</summary>
    public bool WasStartedByBoot { get; init; }

    /// <summary>True when another unit, such as a target, pulls it in.</summary>
    public bool IsWanted { get; init; }

    /// <summary>True when a signal has stopped its main process.</summary>
    public bool IsSuspended { get; init; }

    /// <summary>True when it is running and its last reload failed, so that it might not survive a restart.</summary>
    public bool HasFailedReload { get; init; }

    /// <summary>True while it has a TCP connection to a service on another machine.</summary>
    public bool IsClient { get; init; }

    /// <summary>True when a timer starts it.</summary>
    public bool IsTimerJob => TriggeredBy.Contains(".timer", StringComparison.Ordinal);

    /// <summary>True for work that ends by itself, which is not checked.</summary>
    public bool IsJob => IsTimerJob || (IsOneShot && !RemainsAfterExit);

    /// <summary>True for <c>Type=oneshot</c>.</summary>
    public bool IsOneShot => Type is "oneshot";

    /// <summary>True for an enabled unit, and for a container with a restart policy.</summary>
    public bool IsEnabled => FileState.StartsWith("enabled", StringComparison.Ordinal) || FileState is "generated";

    /// <summary>True for a timer unit.</summary>
    public bool IsTimer => Id.Name.EndsWith(".timer", StringComparison.Ordinal);

    /// <summary>True when it has failed, also while systemd waits to restart it.</summary>
    public bool HasFailed => State is "failed"
        || (SubState.StartsWith("auto-restart", StringComparison.Ordinal) && Result is not "success");

    /// <summary>True when a service has failed and systemd has neither a job nor a trigger that would start it again.</summary>
    public bool HasFailedForGood => Id.Service is not null && State is "failed" && !IsQueued && TriggeredBy is "" && Type is not "dbus";

    /// <summary>True while it starts.</summary>
    public bool IsStarting => State is "activating" && !HasFailed;

    /// <summary>True while it is active or starting.</summary>
    public bool IsRunning => State is "active" or "reloading" or "refreshing" || IsStarting;

    /// <summary>True when only a person can have started it, so that no boot will.</summary>
    public bool IsManual
    {
        get
        {
            if (!IsUnderOwnersControl || IsWanted)
            {
                return false;
            }

            // A static service may be started by another program when it is needed.
            return FileState is "disabled" or "linked" || (FileState is "static" && IsOneShot && RemainsAfterExit);
        }
    }

    /// <summary>True for an enabled service that should be running and isn't, although it has neither failed nor finished.</summary>
    public bool IsStopped =>
        IsUnderOwnersControl && Id.Service is not null && IsEnabled && IsWanted && State is "inactive"
        && !IsSkipped && !IsQueued && !IsJob && (IsOneShot || !HasExitedByItself);

    /// <summary>True unless the system starts it on demand.</summary>
    public bool IsUnderOwnersControl =>
        Id.Type is CheckType.Unit && TriggeredBy is "" && Type is not "dbus" && !ServiceNames.IsStartedBySystem(Id.Service ?? Id.Name);

    /// <summary>Returns the result of its health check; null for a job, and for a unit that is idle as it should be.</summary>
    public HealthResult? ToResult()
    {
        // Recorded so that a later boot which starts it can be recognised.
        if (IsStopped && HasTriedToStart)
        {
            return new(Id, FailureType.Stopped);
        }

        if (IsJob || !(IsRunning || HasFailed))
        {
            return null;
        }

        // nginx and others hand over to a new main process without a new start.
        var hasProcess = Id.Type is CheckType.Container || (Id.Service is not null && !IsOneShot);
        return new(Id, FindFailure())
        {
            Kind = FindKind(),
            Run = hasProcess ? $"{Invocation}/{MainProcess}" : null,
            IsManual = IsManual,
            IsClient = IsClient,
        };
    }

    /// <summary>Returns the failure of its last reload; null when there is none.</summary>
    public HealthResult? ToReloadResult()
    {
        if (!HasFailedReload || IsJob || Id.Service is not { } service)
        {
            return null;
        }

        return new(new(CheckType.ServiceReload, service), CheckFailure.Describe("it failed"));
    }

    /// <summary>True when it was started since an earlier result, or when that result doesn't say.</summary>
    public bool IsStartedSince(HealthResult earlier) => earlier.Run?.StartsWith($"{Invocation}/", StringComparison.Ordinal) is not true;

    private CheckFailure? FindFailure()
    {
        if (AsksForPassword)
        {
            return new(FailureType.NeedsPassword);
        }

        if (HasFailed)
        {
            return new(FailureType.Failed, Result);
        }

        return IsSuspended ? new(FailureType.Suspended) : null;
    }

    private ProbeKind? FindKind()
    {
        if (IsOneShot)
        {
            return ProbeKind.OneShot;
        }

        if (IsStarting || (Restarts > 0 && Age < UnstableFor))
        {
            return ProbeKind.Restless;
        }

        if (!IsEnabled || TriggeredBy is not "" || Type is "dbus")
        {
            return ProbeKind.OnDemand;
        }

        return null;
    }
}
