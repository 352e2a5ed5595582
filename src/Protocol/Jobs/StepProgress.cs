namespace NannyOrleans.Protocol.Jobs;

/// <summary>How far a long job is.</summary>
/// <param name="Titles">All its steps, in order. A single title is the state of a job that has no fixed steps.</param>
/// <param name="Current">The place in <paramref name="Titles"/> of the step that runs, from 0.</param>
/// <param name="Percent">How far that step is, 0 to 100; null when it does not say.</param>
/// <param name="Detail">What that step does now; null when it does not say.</param>
public sealed record StepProgress(IReadOnlyList<string> Titles, int Current, int? Percent = null, string? Detail = null)
{
    /// <summary>Returns the state with its detail; null for a job that has several steps.</summary>
    public string? DescribeState()
    {
        if (Titles.Count is not 1)
        {
            return null;
        }

        return Detail is null ? Titles[0] : $"{Titles[0]}; {Detail}";
    }
}
