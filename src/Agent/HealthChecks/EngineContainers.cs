using System.Globalization;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>
/// Reads a container of Docker or Podman as a unit. So it gets the same rules: it must run again, stay up, and pass a second look.
/// </summary>
internal static class EngineContainers
{
    /// <summary>Reads the fields of a line after its mark; null when they are not all there, and for the container of a job.</summary>
    /// <param name="fields">The fields.</param>
    /// <param name="units">The units of systemd. One of them may be the container's keeper.</param>
    public static UnitSeen? Parse(string[] fields, IReadOnlyDictionary<string, UnitSeen> units)
    {
        if (fields is not [var name, var status, var health, var code, var restarts, var run, var process, var age, var policy, var keeper]
            || units.GetValueOrDefault(UnitSeen.NameOf(keeper)) is { IsJob: true })
        {
            return null;
        }

        var unit = new UnitSeen
        {
            Name = PlainText.Of(ProbeResult.Container + name, 100),
            FileState = policy is "always" or "unless-stopped" ? "enabled" : "disabled",
            Restarts = int.TryParse(restarts, CultureInfo.InvariantCulture, out var count) ? count : 0,
            Invocation = PlainText.Of(run, 40),
            MainProcess = PlainText.Of(process, 10),
            Age = TimeSpan.FromSeconds(int.TryParse(age, CultureInfo.InvariantCulture, out var seconds) ? seconds : 0),
        };
        var ending = PlainText.Of($"exit code {code}", 40);
        return (status, health) switch
        {
            ("running", "unhealthy") => unit with { State = "failed", Result = "unhealthy" },
            ("running", "starting") => unit with { State = "activating" },
            ("running", _) => unit,
            ("restarting", _) => unit with { State = "failed", Result = $"it restarts again and again, {ending}" },
            _ => unit with { State = "inactive", Result = code is "0" ? "success" : ending },
        };
    }

    /// <summary>Weighs a container that ran before an update and does not now; null when that is as it should be.</summary>
    /// <param name="old">Its probe before.</param>
    /// <param name="now">The container; null when there is none of its name, or its engine does not run.</param>
    /// <param name="isEngineNew">Whether its engine was started again in between.</param>
    public static Finding? Stopped(ProbeResult old, UnitSeen? now, bool isEngineNew)
    {
        var gone = new ProbeResult(old.Name, ProbeResult.Gone);

        // One without a restart policy may be a job that its runner has removed. An engine that is down has its own probe.
        if (old.Kind is ProbeKind.Restless || (now is null && old.Kind is ProbeKind.OnDemand))
        {
            return new(gone, Weight.Doubt);
        }

        if (now is null || now.IsEnabled || now.IsStartedSince(old))
        {
            return new(gone, Weight.Evidence);
        }

        // A rollback restarts the guest, and that would not start it either.
        if (isEngineNew)
        {
            return new(new(old.Name, "it was stopped with its engine, and has no restart policy; start it again"), Weight.Doubt);
        }

        // It may be a job that has come to its end.
        return now.Result is "success" ? null : new(gone, Weight.Doubt);
    }
}
