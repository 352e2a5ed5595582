using System.Net;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Silo.Notifications;

/// <summary>
/// Renders a report as the HTML part of an email. Styles are inline because many clients drop style sheets, and text and background
/// keep the client's own colours so that its dark theme works.
/// </summary>
internal static class ReportHtml
{
    private const string Chip = "display:inline-block;padding:1px 8px;border-radius:10px;color:#fff;font-size:13px;font-weight:600";
    private const string Button =
        "display:inline-block;margin-top:8px;padding:8px 14px;border-radius:6px;background:#2456c9;color:#fff;text-decoration:none";

    /// <summary>Renders a message whose lines already have their links.</summary>
    public static string Render(Message message, string? dashboard)
    {
        var lines = message.Report!.Lines;
        var notes = message.Lines.Except(lines.Select(line => line.Format(dashboard)))
            .Select(note => $"""<p style="margin:12px 0;font-size:14px">{Encode(note)}</p>""");
        var isPlan = lines.Any(line => line.Topic is ReportTopic.WillReboot or ReportTopic.MayReboot or ReportTopic.WillUpdate);
        return $"""
            <!doctype html>
            <html lang="en">
            <head>
            <meta charset="utf-8"><meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark">
            <title>{Encode(message.Title)}</title>
            </head>
            <body style="margin:0;padding:16px;font:15px/1.45 system-ui,sans-serif">
            <div style="max-width:640px;overflow-wrap:anywhere">
            <h1 style="margin:0 0 16px;font-size:20px">{Encode(message.Report.Title)}</h1>
            {string.Join('\n', lines.Select(line => RenderLine(line, dashboard)))}
            {string.Join('\n', notes)}
            {RenderLink(new(isPlan ? "Review the plan" : "Open NannyOrleans", message.Page), dashboard)}
            </div>
            </body>
            </html>
            """;
    }

    private static string RenderLine(ReportLine line, string? dashboard)
    {
        var colour = line.Topic switch
        {
            ReportTopic.Down or ReportTopic.Failed => "#c22a2a",
            ReportTopic.Repaired or ReportTopic.WillReboot or ReportTopic.MayReboot => "#965a00",
            ReportTopic.Updated or ReportTopic.Rebooted => "#1c7a43",
            _ => "#5c6675",
        };
        return $"""
            <div style="padding:10px 0;border-top:1px solid #8b93a1">
            <span style="{Chip};background:{colour}">{Encode(line.Label)}</span> <b>{Encode(line.Machines)}</b>
            <div>{Encode(line.Text)}</div>{RenderLink(line.Link, dashboard)}
            </div>
            """;
    }

    private static string? RenderLink(ReportLink? link, string? dashboard) =>
        link is null || dashboard is null
            ? null
            : $"""<a href="{Encode(dashboard + link.Page)}" style="{Button}">{Encode(link.Text)}</a>""";

    private static string Encode(string text) => WebUtility.HtmlEncode(text);
}
