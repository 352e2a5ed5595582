using System.Text.Json.Serialization;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The plan before a run, or the report after it. Email, chat, the dashboard and <c>nannyctl</c> all show these lines.</summary>
/// <param name="Title">The most important fact, such as <c>jellyfin is down after Sunday's updates</c>.</param>
/// <param name="Start">The start of the first maintenance window that it covers.</param>
/// <param name="Page">The dashboard's page with the details.</param>
/// <param name="Lines">The lines, in the order of <see cref="ReportTopic"/>.</param>
public sealed record RunReport(string Title, DateTimeOffset Start, string Page, IReadOnlyList<ReportLine> Lines)
{
    /// <summary>True when something is down or has failed.</summary>
    public bool NeedsAttention => Lines.Any(line => line.Topic is ReportTopic.Down or ReportTopic.Failed);

    internal RunReport WithoutOutput() => this with
    {
        Title = QuotedOutput.Omit(Title),
        Lines = [.. Lines.Select(line => line with { Text = QuotedOutput.Omit(line.Text) })],
    };
}

/// <summary>What happens, or has happened, to some machines.</summary>
/// <param name="Topic">The kind of event.</param>
/// <param name="Machines">Their names, or the name of a schedule that did not run.</param>
/// <param name="Text">The details, in whole sentences.</param>
public sealed record ReportLine(ReportTopic Topic, string Machines, string Text)
{
    /// <summary>The topic as a heading.</summary>
    public string Label => Topic switch
    {
        ReportTopic.WillReboot => "Will reboot",
        ReportTopic.MayReboot => "May reboot",
        ReportTopic.WillUpdate => "Will update",
        _ => $"{Topic}",
    };

    /// <summary>The machine's id, if the line is about a problem of one machine.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AgentId { get; init; }

    /// <summary>The next step; absent if there is nothing to do.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ReportLink? Link { get; init; }

    /// <summary>Formats the line as plain text, with its link if the dashboard's address is given.</summary>
    public string Format(string? dashboard = null)
    {
        var line = $"{(Topic is ReportTopic.Down ? "DOWN" : Label)}: {Machines}. {Text}".TrimEnd();
        return dashboard is null || Link is null ? line : $"{line} {Link.Text}: {dashboard}{Link.Page}";
    }
}

/// <summary>A link to the dashboard.</summary>
/// <param name="Text">Its label.</param>
/// <param name="Page">Its path.</param>
public sealed record ReportLink(string Text, string Page)
{
    /// <summary>The link that opens a machine's page with the confirmation of its repair.</summary>
    public static ReportLink ToRepair(string machine) => new("Repair", $"/agents/{Uri.EscapeDataString(machine)}?repair=true");
}

/// <summary>The topics of a report and then those of a plan, in the order in which they are shown.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ReportTopic>))]
public enum ReportTopic
{
    /// <summary>The machine is failing its health checks now.</summary>
    [JsonStringEnumMemberName("down")]
    Down,

    /// <summary>Its task has failed.</summary>
    [JsonStringEnumMemberName("failed")]
    Failed,

    /// <summary>It broke, and works again.</summary>
    [JsonStringEnumMemberName("repaired")]
    Repaired,

    /// <summary>It was updated.</summary>
    [JsonStringEnumMemberName("updated")]
    Updated,

    /// <summary>It was rebooted.</summary>
    [JsonStringEnumMemberName("rebooted")]
    Rebooted,

    /// <summary>It is going to be rebooted.</summary>
    [JsonStringEnumMemberName("will-reboot")]
    WillReboot,

    /// <summary>It is rebooted if its update turns out to require that.</summary>
    [JsonStringEnumMemberName("may-reboot")]
    MayReboot,

    /// <summary>It is going to be updated.</summary>
    [JsonStringEnumMemberName("will-update")]
    WillUpdate,

    /// <summary>It was left out, for a reason that nobody chose.</summary>
    [JsonStringEnumMemberName("skipped")]
    Skipped,
}
