using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Checks;

/// <summary>Converts results between their typed form and the released form that agents send and tasks store.</summary>
public static class WireResults
{
    /// <summary>Reads a result of any release.</summary>
    public static HealthResult ToCheck(this ProbeResult wire)
    {
        var failure = wire.Problem is null ? null : CheckText.ReadFailure(wire.Problem);
        return new(CheckText.ReadId(wire.Name), failure)
        {
            Kind = wire.Kind,
            Owner = wire.Owner is null ? null : CheckText.ReadId(wire.Owner),
            Run = wire.Run,
            Status = wire.Status,
            Rules = wire.Rules,
            IsPublic = wire.IsPublic,
            HasBacklog = wire.HasBacklog,
            IsManual = wire.IsManual,
            IsClient = wire.IsClient,
            Omitted = wire.Omitted,
        };
    }

    /// <summary>Reads a list of results; a missing list is empty.</summary>
    public static HealthResult[] ToChecks(this IEnumerable<ProbeResult>? wire) => [.. (wire ?? []).Select(ToCheck)];

    /// <summary>Writes a result in its released form.</summary>
    public static ProbeResult ToProbe(this HealthResult result) => new(result.Id.ToString(), result.Failure?.ToString())
    {
        Kind = result.Kind,
        Owner = result.Owner?.ToString(),
        Run = result.Run,
        Status = result.Status,
        Rules = result.Rules,
        IsPublic = result.IsPublic,
        HasBacklog = result.HasBacklog,
        IsManual = result.IsManual,
        IsClient = result.IsClient,
        Omitted = result.Omitted,
    };

    /// <summary>Writes a list of results in their released form.</summary>
    public static ProbeResult[] ToProbes(this IEnumerable<HealthResult> results) => [.. results.Select(ToProbe)];

    /// <summary>Writes a failure that only has a text.</summary>
    public static ProbeResult FailWith(this CheckId id, string problem) => new(id.ToString(), problem);

    /// <summary>True when a result is of a check of this type.</summary>
    public static bool IsOfType(this ProbeResult wire, CheckType type) => CheckText.ReadId(wire.Name).Type == type;

    /// <summary>True when a list has a failed check of this type.</summary>
    public static bool HasFailure(this IEnumerable<ProbeResult>? wire, CheckType type) =>
        (wire ?? []).Any(result => result.Problem is not null && result.IsOfType(type));

    /// <summary>Returns why the machine did not answer, if the list has nothing else; otherwise null.</summary>
    public static CheckFailure? FindSilence(this IReadOnlyList<ProbeResult>? wire) =>
        wire is [var only] && only.IsOfType(CheckType.Machine) ? only.ToCheck().Failure : null;
}
