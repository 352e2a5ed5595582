using System.Text;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;

namespace NannyOrleans.Domain.Notifications;

/// <summary>One message, as plain text. Each try sends it with the same id.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Severity">That of its worst alert.</param>
/// <param name="Title">Its subject.</param>
/// <param name="Lines">Its text.</param>
/// <param name="Page">The dashboard's page for it.</param>
/// <param name="Alerts">The alerts in it.</param>
public sealed record Message(
    string Id, AlertLevel Severity, string Title, IReadOnlyList<string> Lines, string Page, IReadOnlyList<Alert> Alerts)
{
    /// <summary>The message for alerts of one kind and code that have all begun, or all ended.</summary>
    public static Message Of(string id, IReadOnlyList<Alert> alerts)
    {
        var first = alerts[0];
        string[] texts = [.. alerts.Select(alert => alert.Text)];
        var severity = alerts.Max(alert => alert.Severity);
        var message = new Message(id, severity, Line(first.Text, 120), [.. texts, first.Cure], first.Page, alerts);
        if (alerts.Count > 1)
        {
            var title = $"{AlertKind.Of(first.Kind).Title} ({alerts.Count})";
            message = message with { Title = title, Lines = [first.Cure, .. texts], Page = "/alerts" };
        }

        if (first.EndedAt is null)
        {
            return message;
        }

        return message with { Severity = AlertLevel.Info, Title = $"Resolved: {message.Title}", Lines = texts };
    }

    /// <summary>The message that is sent in the place of this one when a target refuses its text.</summary>
    public Message StandIn()
    {
        var title = "A message from NannyOrleans";
        if (Alerts is [var first, ..])
        {
            title = AlertKind.Of(first.Kind).Title;
            if (first.EndedAt is not null)
            {
                title = $"Resolved: {title}";
            }
        }

        return this with { Title = title, Lines = ["The full text could not be delivered. Open the link to read it."], Alerts = [] };
    }

    /// <summary>A stranger's text on one line, without control characters, and no longer than this.</summary>
    public static string Line(string text, int most)
    {
        var line = PrintableText.Of(text.ReplaceLineEndings(" "));
        if (line.Length <= most)
        {
            return line;
        }

        var cut = char.IsLowSurrogate(line[most]) ? most - 1 : most;
        return line[..cut] + "…";
    }

    /// <summary>As many lines as fit into so many bytes, and how many more there are.</summary>
    public string Text(int bytes = int.MaxValue)
    {
        var fitting = new List<string>();
        foreach (var line in Lines)
        {
            bytes -= Encoding.UTF8.GetByteCount(line) + 1;
            if (bytes <= 0 && fitting.Count > 0)
            {
                fitting.Add($"… and {Lines.Count - fitting.Count} more");
                break;
            }

            fitting.Add(line);
        }

        return string.Join('\n', fitting);
    }
}
