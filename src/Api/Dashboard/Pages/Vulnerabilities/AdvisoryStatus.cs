namespace NannyOrleans.Api.Dashboard.Pages.Vulnerabilities;

public sealed record AdvisoriesView(bool Download, bool IsOn, IReadOnlyList<FeedView> Feeds);

public sealed record FeedView(string Name, DateTimeOffset? DataAt, bool IsOld, string? Problem);
