using NannyOrleans.Domain.Alerts;

namespace NannyOrleans.Api.Tests.Reference;

/// <summary>The kinds of alerts, from <see cref="AlertKind.All"/>.</summary>
internal static class AlertsPage
{
    public static Page Write()
    {
        var page = new Page("Kinds of alerts", "each kind of alert with its beginning, its end and its fix", "the code");
        page.Paragraph("Rules and mutes use these names. An alert that returns soon after its end counts as the same alert, so the message "
            + "about its end is sent later. An alert about a host stays open as long as that host is silent. "
            + "[Limits](limits.md#alerts-and-messages) has the times and the default limits.");
        foreach (var (name, kind) in AlertKind.All.OrderBy(kind => kind.Key, StringComparer.Ordinal))
        {
            Assert.False(kind.Begins is null, $"The kind of alert {name} does not say when it begins.");
            page.Heading(2, name);
            page.Paragraph($"{Page.Escape(kind.Title)}.");
            page.Item($"**Begins** {Page.Escape(kind.Begins)}");
            var usualEnd = kind.IsEvent ? "after a day, without a message." : "when its cause is gone.";
            page.Item($"**Ends** {Page.Escape(kind.Ends ?? usualEnd)}");
            page.Item($"**What to do:** {Page.Escape(kind.Cure)}");
        }

        return page;
    }
}
