using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain;

namespace NannyOrleans.Api.Settings;

/// <summary>The answer to a person's change of a setting, for its route and for a file alike. Nothing is stored yet.</summary>
/// <param name="Next">The settings after the change; null when it is refused.</param>
/// <param name="Problem">Why it is refused; null when it is not.</param>
internal sealed record Judged<T>(T? Next, ProblemHttpResult? Problem)
    where T : class
{
    /// <summary>What the person should know about a change that is not refused.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    public static implicit operator Judged<T>(ProblemHttpResult problem) => new(null, problem);

    public static implicit operator Judged<T>(Outcome<T> outcome) => new(outcome.Value, outcome.Refusal.ToResult());
}
