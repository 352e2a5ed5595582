namespace NannyOrleans.Api.Dashboard.Manual;

/// <summary>A page of the manual, or a heading of one.</summary>
/// <param name="Text">What it is called.</param>
/// <param name="Address">Where it is.</param>
internal sealed record ManualLink(string Text, string Address);

/// <summary>A part of the manual's menu.</summary>
/// <param name="Title">Its heading.</param>
/// <param name="Links">Its pages.</param>
internal sealed record ManualPart(string Title, IReadOnlyList<ManualLink> Links);
