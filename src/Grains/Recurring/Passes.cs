using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using NannyOrleans.Grains.Telemetry;

namespace NannyOrleans.Grains.Recurring;

/// <summary>Knows when each <see cref="RecurringService"/> of this process last succeeded, for readiness, metrics and alerts.</summary>
public sealed partial class Passes
{
    // A silo that takes over from another makes passes fail for some seconds. A pass of a large fleet takes minutes.
    private static readonly TimeSpan FailuresTolerated = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LongestPass = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan LatenessTolerated = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan LogAgainAfter = TimeSpan.FromMinutes(15);

    private readonly ConcurrentDictionary<string, PassState> known = [];
    private readonly ILogger<Passes> logger;

    /// <summary>Begins with none.</summary>
    public Passes(TimeProvider clock, ILogger<Passes> logger, Instruments? instruments = null)
    {
        Clock = clock;
        this.logger = logger;
        instruments?.Meter.CreateObservableGauge(
            "nanny.pass.age", () => Measure(pass => clock.GetElapsedTime(pass.SucceededAt).TotalSeconds), "s",
            "For each nanny_pass, a kind of background work: the time since it last succeeded, or since the start of the process.");
        instruments?.Meter.CreateObservableGauge(
            "nanny.pass.failing", () => Measure(pass => IsFailing(pass) ? 1 : 0), "{pass}",
            "For each nanny_pass, a kind of background work: 1 if it has failed for a minute, or hangs. While the pass alerts fails, "
            + "nanny_alerts is out of date.");
    }

    internal TimeProvider Clock { get; }

    /// <summary>Names those that have failed for a minute, or that hang.</summary>
    public IReadOnlyList<string> Failing() =>
        [.. known.Where(pass => IsFailing(pass.Value)).Select(pass => pass.Key).Order(StringComparer.Ordinal)];

    /// <summary>True when a pass has succeeded, is not late and is not failing. False for one that is not known.</summary>
    public bool IsWorking(string name) =>
        known.TryGetValue(name, out var pass)
        && pass.HasSucceeded
        && !IsFailing(pass)
        && Clock.GetElapsedTime(pass.SucceededAt) <= pass.Period + LatenessTolerated;

    internal void Begin(string name, TimeSpan period) => known[name] = new(period, Clock.GetTimestamp(), FailingSince: null);

    internal void Succeeded(string name, TimeSpan period) =>
        known[name] = new(period, Clock.GetTimestamp(), FailingSince: null, HasSucceeded: true);

    internal void Failed(string name, Exception failure)
    {
        var before = known[name];
        var now = Clock.GetTimestamp();
        var after = before with { FailingSince = before.FailingSince ?? now };
        if (before.LoggedAt is not { } loggedAt || Clock.GetElapsedTime(loggedAt) >= LogAgainAfter)
        {
            after = after with { LoggedAt = now };
            LogFailed(name, failure.Message, failure);
        }

        known[name] = after;
    }

    private bool IsFailing(PassState pass)
    {
        if (pass.FailingSince is { } since && Clock.GetElapsedTime(since) >= FailuresTolerated)
        {
            return true;
        }

        return Clock.GetElapsedTime(pass.SucceededAt) > pass.Period + LongestPass;
    }

    private IEnumerable<Measurement<double>> Measure(Func<PassState, double> value) =>
        known.Select(pass => new Measurement<double>(value(pass.Value), KeyValuePair.Create("nanny.pass", (object?)pass.Key)));

    [LoggerMessage(2951, LogLevel.Warning, "Background work {Pass} has failed, trying again: {Reason}", EventName = "PassFailed")]
    private partial void LogFailed(string pass, string reason, Exception failure);

    // Times by the clock that nobody can set.
    private sealed record PassState(
        TimeSpan Period, long SucceededAt, long? FailingSince, long? LoggedAt = null, bool HasSucceeded = false);
}
