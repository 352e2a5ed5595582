namespace NannyOrleans.Contracts.Advisories;

/// <summary>Whether advisories are downloaded.</summary>
/// <param name="Download">True to download all feeds now and then daily. Ubuntu's file is large.</param>
public sealed record AdvisoryRequest(bool? Download) : IAudited;
