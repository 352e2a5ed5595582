using System.Globalization;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>A systemd unit, or a container of Docker or Podman, as the probes' script lists it.</summary>
internal sealed record UnitSeen
{
    // A unit that systemd has restarted so shortly before an update was not well then.
    private static readonly TimeSpan RestlessFor = TimeSpan.FromMinutes(10);

    /// <summary>The name of its probe.</summary>
    public required string Name { get; init; }

    public string Type { get; init; } = "simple";

    public string State { get; init; } = "active";

    public string SubState { get; init; } = "running";

    public string Result { get; init; } = "success";

    public string FileState { get; init; } = "enabled";

    public string TriggeredBy { get; init; } = string.Empty;

    /// <summary>True when it was not started since a condition of its own is not met.</summary>
    public bool IsSkipped { get; init; }

    /// <summary>How often systemd has restarted it since it was last started on request.</summary>
    public int Restarts { get; init; }

    /// <summary>Changes with each start.</summary>
    public string Invocation { get; init; } = string.Empty;

    public string MainProcess { get; init; } = string.Empty;

    /// <summary>How long its main process has run; null without one.</summary>
    public TimeSpan? Age { get; init; }

    public bool RemainsAfterExit { get; init; }

    /// <summary>True when it asks for a password, or has asked for one in the start that failed.</summary>
    public bool AsksForPassword { get; init; }

    /// <summary>True for work that ends by itself, such as a timer's. It is no probe.</summary>
    public bool IsJob => TriggeredBy.Contains(".timer", StringComparison.Ordinal) || (IsOneShot && !RemainsAfterExit);

    public bool IsOneShot => Type is "oneshot";

    public bool IsEnabled => FileState.StartsWith("enabled", StringComparison.Ordinal) || FileState is "generated";

    public bool IsContainer => Name.StartsWith(ProbeResult.Container, StringComparison.Ordinal);

    public bool IsTimer => Name.EndsWith(".timer", StringComparison.Ordinal);

    public bool IsRestarting => SubState.StartsWith("auto-restart", StringComparison.Ordinal);

    public bool HasFailed => State is "failed" || (IsRestarting && Result is not "success");

    public bool IsStarting => State is "activating" && !HasFailed;

    public bool Runs => State is "active" or "reloading" or "refreshing" || IsStarting;

    // nginx and others hand over to a new main process without a new start.
    private string Run => $"{Invocation}/{MainProcess}";

    /// <summary>Reads the fields of a line after its mark; null when they are not all there.</summary>
    public static UnitSeen? Parse(string[] fields)
    {
        if (fields.Length < 13)
        {
            return null;
        }

        TimeSpan? age = null;
        if (int.TryParse(fields[11], CultureInfo.InvariantCulture, out var seconds))
        {
            age = TimeSpan.FromSeconds(seconds);
        }
        else if (fields[10] is not ("" or "0"))
        {
            age = TimeSpan.Zero; // its main process has ended since systemd named it
        }

        return new()
        {
            Name = NameOf(fields[0]),
            Type = fields[1],
            State = fields[2],
            SubState = fields[3],
            Result = PlainText.Of(fields[4], 40),
            FileState = fields[5],
            TriggeredBy = fields[6],
            IsSkipped = fields[7] is "1",
            Restarts = int.TryParse(fields[8], CultureInfo.InvariantCulture, out var restarts) ? restarts : 0,
            Invocation = PlainText.Of(fields[9], 32),
            MainProcess = PlainText.Of(fields[10], 10),
            Age = age,
            RemainsAfterExit = fields[12] is "yes",
        };
    }

    public static string NameOf(string unit) => PlainText.Of($"unit {unit}", 100);

    /// <summary>Its probe; null for a job, and for a unit that neither runs nor has failed.</summary>
    public ProbeResult? ToProbe()
    {
        if (IsJob || !(Runs || HasFailed))
        {
            return null;
        }

        var problem = HasFailed ? $"failed: {Result}" : null;
        if (AsksForPassword)
        {
            problem = "it waits for a password or passphrase";
        }

        var run = IsContainer || (Name.EndsWith(".service", StringComparison.Ordinal) && !IsOneShot) ? Run : null;
        return new(Name, problem) { Kind = Kind(), Run = run };
    }

    /// <summary>True when it was started since an earlier probe. Without that probe's run nobody knows, which counts as yes.</summary>
    public bool IsStartedSince(ProbeResult earlier) => earlier.Run?.StartsWith($"{Invocation}/", StringComparison.Ordinal) is not true;

    private ProbeKind? Kind()
    {
        if (IsOneShot)
        {
            return ProbeKind.OneShot;
        }

        if (IsStarting || (Restarts > 0 && Age < RestlessFor))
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
