namespace NannyOrleans.Api.Dashboard.Manual;

/// <summary>What stands between one heading and the next, as plain text.</summary>
/// <param name="Page">The title of its page.</param>
/// <param name="Heading">Its heading.</param>
/// <param name="Address">Where it is.</param>
/// <param name="Passages">Its text.</param>
internal sealed record ManualSection(string Page, string Heading, string Address, IReadOnlyList<Passage> Passages);

/// <summary>A paragraph, a block of code, or a row of a table.</summary>
/// <param name="Text">Its words.</param>
/// <param name="Name">The first cell of a row; null for others.</param>
/// <param name="Address">Where a row is; null for others.</param>
internal sealed record Passage(string Text, string? Name, string? Address);
