namespace NannyOrleans.Domain.Verdicts;

/// <summary>The verdicts of all machines at the end of a day.</summary>
/// <param name="Day">The day, in UTC.</param>
/// <param name="Verdicts">The machines by their verdict. Those that are not covered count as unknown.</param>
public sealed record VerdictDay(DateOnly Day, VerdictCounts Verdicts);
