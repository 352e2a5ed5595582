namespace NannyOrleans.Contracts.Advisories;

/// <summary>Whether advisories are downloaded.</summary>
/// <param name="Download">True to download the feeds that the fleet needs, now and then daily.</param>
public sealed record AdvisoryRequest(bool? Download) : IAudited;
