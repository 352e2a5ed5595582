namespace NannyOrleans.Api.Dashboard.Manual;

/// <summary>A section that a search has found.</summary>
/// <param name="Page">The title of its page.</param>
/// <param name="Heading">Its heading.</param>
/// <param name="Address">Where it is.</param>
/// <param name="Excerpt">Some of its text, in pieces. The words that were searched for are pieces of their own.</param>
internal sealed record ManualHit(string Page, string Heading, string Address, IReadOnlyList<(string Text, bool IsMatch)> Excerpt);
