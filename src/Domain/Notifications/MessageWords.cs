using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Notifications;

/// <summary>Writes messages for people: which server speaks, how bad it is and since when, and nothing twice.</summary>
/// <param name="Server">The name of the server that speaks.</param>
/// <param name="Zone">The zone of the times.</param>
public sealed record MessageWords(string Server, TimeZoneInfo Zone)
{
    private const int LeastWordsOfHeading = 4;

    /// <summary>The dashboard's address, for the links in a report; null without one.</summary>
    public string? Dashboard { get; init; }

    /// <summary>Names the server as its links do. Where they have only an IP address or localhost, its machine's name says more.</summary>
    public static MessageWords Of(string? dashboard, string machine, TimeZoneInfo zone)
    {
        if (Uri.TryCreate(dashboard, UriKind.Absolute, out var address)
            && address is { HostNameType: UriHostNameType.Dns, IsLoopback: false })
        {
            return new(address.Host, zone) { Dashboard = dashboard };
        }

        return new(machine, zone) { Dashboard = dashboard };
    }

    /// <summary>The message that a person has asked for, to try a target. It is as loud as a warning.</summary>
    public Message Test(string id, string person, DateTimeOffset now)
    {
        var text = $"This is NannyOrleans on {Server}. {Message.Line(person, 100)} has tested this target.";
        return new(id, AlertLevel.Warning, "Test", [text, "This test has the priority of a warning."], "/notifications", [])
        {
            Since = now,
            IsTest = true,
        };
    }

    /// <summary>The message in its form, with a title and lines that are read together.</summary>
    /// <param name="message">The message as it is stored.</param>
    /// <param name="bytes">The room for its lines. The last line, with time and server, is added to that.</param>
    public Message ForPeople(Message message, int bytes = int.MaxValue)
    {
        var shown = message.InItsForm();
        var (title, lines) = message.Report is null ? WithoutRepetition(message) : (message.Title, AddLinks(message));
        if (message.Form is not MessageForm.Whole)
        {
            lines = [.. shown.Lines];
        }

        if (message.Form is MessageForm.Plain)
        {
            title = Message.PlainTitle;
        }

        var fitting = (shown with { Lines = lines }).Text(bytes).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return shown with { Title = $"{LabelOf(message)}{title}", Lines = [.. fitting, Footer(message)] };
    }

    private List<string> AddLinks(Message message)
    {
        var reported = message.Report!.Lines.ToLookup(line => line.Format());
        return [.. message.Lines.Select(text => reported[text].FirstOrDefault()?.Format(Dashboard) ?? text)];
    }

    private static string LabelOf(Message message)
    {
        if (message.IsTest)
        {
            return string.Empty;
        }

        return message.IsResolved ? Message.Resolved : $"{message.Severity}: ";
    }

    private static (string Title, List<string> Lines) WithoutRepetition(Message message)
    {
        var title = message.Title;
        if (message.IsResolved && title.StartsWith(Message.Resolved, StringComparison.Ordinal))
        {
            title = title[Message.Resolved.Length..];
        }

        // An earlier release has stored alerts with the script's cure in their text.
        var hasCureOfFailure =
            message.Alerts is [{ Code: not (null or JobCode.RolledBack or JobCode.Reverted or JobCode.ProbeFailed) }, ..];
        List<string> lines = [.. hasCureOfFailure ? message.Lines.Select(FailureAdvice.WithoutScriptCure) : message.Lines];
        if (lines is not [var first, ..])
        {
            return (title, lines);
        }

        // Alerts of different kinds have no common title, so they go under that of the first.
        if (message.Alerts is [_] || message.Alerts.Any(alert => alert.Kind != message.Alerts[0].Kind))
        {
            var (heading, rest) = Split(first);
            lines[0] = rest;
            return (heading, lines);
        }

        return (title, lines);
    }

    // A long text is divided where its first statement ends: "lab: web has no space left" and "/var is full."
    private static (string Heading, string Remainder) Split(string text)
    {
        if (text.Length <= Message.LongestTitle)
        {
            return (text, string.Empty);
        }

        var words = 0;
        var lastSpace = 0;
        for (var at = 1; at <= Message.LongestTitle; at++)
        {
            if (text[at] is not ' ')
            {
                continue;
            }

            words++;
            lastSpace = at;
            if (words >= LeastWordsOfHeading && text[at - 1] is ':' or '.')
            {
                return (text[..(at - 1)], text[(at + 1)..]);
            }
        }

        var cut = lastSpace;
        if (cut < Message.LongestTitle / 2)
        {
            cut = char.IsLowSurrogate(text[Message.LongestTitle]) ? Message.LongestTitle - 1 : Message.LongestTitle;
        }

        return ($"{text[..cut]}…", $"…{text[cut..].TrimStart()}");
    }

    private string Footer(Message message)
    {
        if (message.IsTest)
        {
            return When(message);
        }

        return $"{When(message)} Sent by NannyOrleans on {Server}.".TrimStart();
    }

    private string When(Message message)
    {
        if (message.Beginning() is not { } beginning)
        {
            return string.Empty;
        }

        var since = TimeWords.Moment(beginning, Zone);
        if (message.IsResolved)
        {
            var worst = message.Alerts.Max(alert => alert.Announced ?? alert.Severity);
            var end = message.Alerts.Max(alert => alert.EndedAt.GetValueOrDefault());
            return $"{worst} from {since} until {TimeWords.Moment(end, Zone)}.";
        }

        if (message.Until is { } until)
        {
            return $"From {since} until {TimeWords.Moment(until, Zone)}.";
        }

        var isEvent = message.IsTest || message.Report is not null || (message.Alerts is [var only] && AlertKind.Of(only.Kind).IsEvent);
        return isEvent ? $"On {since}." : $"Since {since}.";
    }
}
