namespace NannyOrleans.Contracts.Protections;

/// <summary>What the health checks of a machine cover, according to the newest check before a change.</summary>
/// <param name="CheckedAt">When that check ran; null when the machine was never checked.</param>
/// <param name="OperationId">The task that included it; null when the machine was never checked.</param>
/// <param name="Checked">What is compared before and after each change.</param>
/// <param name="NotChecked">What could break without a failed check, with the reason.</param>
public sealed record HealthChecksView(
    DateTimeOffset? CheckedAt, string? OperationId, IReadOnlyList<string> Checked, IReadOnlyList<string> NotChecked);
