using System.ComponentModel.DataAnnotations;

namespace NannyOrleans.Contracts.Campaigns;

/// <summary>The body of a campaign's <c>skip</c>.</summary>
/// <param name="Guest">A guest at which the campaign has halted: its name, number or id.</param>
public sealed record SkipRequest([property: Required] string? Guest = null) : IAudited;

/// <summary>The body of a campaign's <c>skip-host</c>.</summary>
/// <param name="Node">The host at which the campaign has halted.</param>
public sealed record SkipHostRequest([property: Required] string? Node = null) : IAudited;
