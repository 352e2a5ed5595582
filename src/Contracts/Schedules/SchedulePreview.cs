using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Contracts.Schedules;

/// <summary>What machines can be chosen by.</summary>
/// <param name="Tags">Their tags.</param>
/// <param name="Pools">Their pools.</param>
/// <param name="Names">Their names.</param>
public sealed record MachineChoices(IReadOnlyList<string> Tags, IReadOnlyList<string> Pools, IReadOnlyList<string> Names);

/// <summary>What a schedule would do.</summary>
/// <param name="Matching">Its machines, as they are now.</param>
/// <param name="Runs">Its next three runs, and the first window of each freeze between them.</param>
public sealed record SchedulePreview(MatchingMachines Matching, IReadOnlyList<ComingRun> Runs)
{
    /// <summary>What the server has understood of its <c>when</c>.</summary>
    public UnderstoodTimes? Understood { get; init; }
}
