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
        var (first, lines) = (alerts[0], alerts.Select(one => one.Text));
        var (title, page) = alerts is [_]
            ? (Line(first.Text, 120), first.Page)
            : ($"{AlertKind.Of(first.Kind).Title} ({alerts.Count})", "/alerts");
        return first.EndedAt is null
            ? new(id, alerts.Max(one => one.Severity), title, alerts is [_] ? [.. lines, first.Cure] : [first.Cure, .. lines], page, alerts)
            : new(id, AlertLevel.Info, $"Over: {title}", [.. lines], page, alerts);
    }

    /// <summary>A stranger's text on one line, without control characters, and no longer than this.</summary>
    public static string Line(string text, int most)
    {
        var line = PrintableText.Of(text.ReplaceLineEndings(" "));
        return line.Length <= most ? line : line[..(char.IsLowSurrogate(line[most]) ? most - 1 : most)] + "…";
    }

    /// <summary>As many lines as fit into so many bytes, and how many more there are.</summary>
    public string Text(int bytes = int.MaxValue)
    {
        var fitting = Lines.TakeWhile((line, at) => (bytes -= Encoding.UTF8.GetByteCount(line) + 1) > 0 || at is 0).ToArray();
        return string.Join('\n', fitting.Length < Lines.Count ? [.. fitting, $"… and {Lines.Count - fitting.Length} more"] : fitting);
    }
}
