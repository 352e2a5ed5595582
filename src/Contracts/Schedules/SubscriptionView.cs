namespace NannyOrleans.Contracts.Schedules;

/// <summary>The address of a calendar feed.</summary>
/// <param name="Path">The address on this server. It is shown this once.</param>
public sealed record SubscriptionView(string Path);
