using System.Text;
using System.Text.Json.Serialization;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Notifications;

/// <summary>
/// One message, as plain text. Each try sends it with the same id. Title and lines each stand alone, as a webhook gets them;
/// <see cref="MessageWords"/> joins them for people.
/// </summary>
/// <param name="Id">Its id.</param>
/// <param name="Severity">That of its worst alert.</param>
/// <param name="Title">Its subject.</param>
/// <param name="Lines">Its text.</param>
/// <param name="Page">The dashboard's page for it.</param>
/// <param name="Alerts">The alerts in it.</param>
public sealed record Message(
    string Id, AlertLevel Severity, string Title, IReadOnlyList<string> Lines, string Page, IReadOnlyList<Alert> Alerts)
{
    internal const int LongestTitle = 120;
    internal const string Resolved = "Resolved: ";
    internal const string PlainTitle = "See the dashboard";

    /// <summary>How much of it the next try sends.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public MessageForm Form { get; init; }

    /// <summary>For a message without alerts: the beginning of the time that it is about.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? Since { get; init; }

    /// <summary>For a digest: the end of that time.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? Until { get; init; }

    /// <summary>The plan or report that is among its lines; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RunReport? Report { get; init; }

    /// <summary>Whether a person has asked for it. Such a message is never stored.</summary>
    [JsonIgnore]
    public bool IsTest { get; init; }

    internal bool IsResolved => Alerts is [{ EndedAt: not null }, ..];

    /// <summary>The message for alerts of one kind and code that have all begun, or all ended.</summary>
    public static Message Of(string id, IReadOnlyList<Alert> alerts)
    {
        var first = alerts[0];
        string[] texts = [.. alerts.Select(alert => alert.Text)];
        string[] cure = alerts.All(HasItsCure) ? [] : [first.Cure];
        var severity = alerts.Max(alert => alert.Severity);
        var message = new Message(id, severity, Line(first.Text, LongestTitle), [.. texts, .. cure], first.Page, alerts);
        if (alerts is [{ EndedAt: null, Machine: { } machine }] && JobCode.IsUnhealthy(first.Code))
        {
            message = message with { Page = ReportLink.ToRepair(machine).Page };
        }

        if (alerts.Count > 1)
        {
            var title = $"{AlertKind.Of(first.Kind).Title} ({alerts.Count})";
            message = message with { Title = title, Lines = [.. cure, .. texts], Page = "/alerts" };
        }

        if (alerts.Any(alert => alert.Advice != first.Advice))
        {
            message = message with { Lines = [.. alerts.Select(alert => $"{alert.Text} {alert.Cure}")] };
        }

        if (first.EndedAt is null)
        {
            return message;
        }

        return message with { Severity = AlertLevel.Info, Title = $"{Resolved}{message.Title}", Lines = texts };

        static bool HasItsCure(Alert alert) =>
            alert.Text.Contains(alert.Cure.TrimEnd('.'), StringComparison.OrdinalIgnoreCase)
            || FailureAdvice.HasOwnCure(alert.Code, alert.Text);
    }

    /// <summary>When its first alert began, or the time that it is about; null when that is not known.</summary>
    public DateTimeOffset? Beginning() =>
        Since ?? Alerts.Where(alert => alert.BeganAt != default).Min(alert => (DateTimeOffset?)alert.BeganAt);

    /// <summary>
    /// Takes the title and severity from the alerts if the report's title is about a machine that has none here, as when its outage has
    /// already been sent. A program that receives both would otherwise attach the title to the wrong machine.
    /// </summary>
    public Message MatchTitleToAlerts()
    {
        if (Alerts is [] || Report?.Lines is not [var first, ..])
        {
            return this;
        }

        // A report's title is about its first topic, and only names machines that are down, have failed or were repaired.
        var namesMachines = first.Topic is ReportTopic.Down or ReportTopic.Failed or ReportTopic.Repaired;
        var named = Report.Lines.Where(line => line.Topic == first.Topic).Select(line => line.AgentId).OfType<string>();
        if (!namesMachines || named.All(machine => Alerts.Any(alert => alert.Machine == machine)))
        {
            return this;
        }

        var worst = Alerts.MaxBy(alert => alert.Severity)!;
        var title = Of(Id, [.. Alerts.Where(alert => alert.Kind == worst.Kind)]).Title;
        return this with { Title = title, Severity = worst.Severity };
    }

    /// <summary>The message as it may leave the server: without <see cref="QuotedOutput">any command's output</see>.</summary>
    public Message WithoutOutput() => this with
    {
        Title = QuotedOutput.Omit(Title),
        Lines = [.. Lines.Select(QuotedOutput.Omit)],
        Alerts = [.. Alerts.Select(alert => alert.WithoutOutput())],
        Report = Report?.WithoutOutput(),
    };

    /// <summary>The message without what its <see cref="Form"/> leaves out.</summary>
    public Message InItsForm()
    {
        if (Form is MessageForm.Whole)
        {
            return this;
        }

        var shortened = this with
        {
            Lines = ["The full text could not be delivered. Open the link to read it."],
            Alerts = [],
            Report = null,
            Since = Beginning(),
        };
        if (Form is MessageForm.TitleAndLink)
        {
            return shortened;
        }

        // The page of an alert may have a name in it.
        return shortened with { Title = IsResolved ? $"{Resolved}{PlainTitle}" : PlainTitle, Page = Alerts is [] ? Page : "/alerts" };
    }

    /// <summary>A stranger's text on one line, without control characters, and no longer than this.</summary>
    public static string Line(string text, int most)
    {
        var line = QuotedOutput.Fit(PrintableText.Of(text.ReplaceLineEndings(" ")), most);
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

/// <summary>How much of a message is sent. A target that refuses one form gets the next.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<MessageForm>))]
public enum MessageForm
{
    /// <summary>All of it.</summary>
    [JsonStringEnumMemberName("whole")]
    Whole,

    /// <summary>Its title and its link.</summary>
    [JsonStringEnumMemberName("title-and-link")]
    TitleAndLink,

    /// <summary>A fixed text with severity and time, and no word of the alert.</summary>
    [JsonStringEnumMemberName("plain")]
    Plain,
}
