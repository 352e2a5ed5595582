using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Domain.Campaigns;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace NannyOrleans.Ctl.Campaigns;

/// <summary>A campaign on a terminal: each node with its step and how far it is, and what happened last.</summary>
internal sealed class CampaignDisplay
{
    private const int BarWidth = 12;
    private const int MostShown = 8;

    private readonly Queue<Answer<CampaignEvent>> last = new();
    private Answer<CampaignView>? campaign;

    /// <summary>Takes how the campaign stands.</summary>
    public void Show(Answer<CampaignView> now) => campaign = now;

    /// <summary>Takes something that happened.</summary>
    public void Tell(Answer<CampaignEvent> happened)
    {
        last.Enqueue(happened);
        if (last.Count > MostShown)
        {
            last.Dequeue();
        }
    }

    /// <summary>The picture at a moment.</summary>
    /// <param name="now">The clock, for how long each step has taken.</param>
    /// <param name="trouble">Why what is shown may be old; null when it is not.</param>
    public IRenderable At(DateTimeOffset now, string? trouble)
    {
        var rows = new List<IRenderable>();
        if (campaign is not null)
        {
            rows.Add(Headline(campaign, now));
            rows.Add(Nodes(campaign, now));
        }

        // Without the server, "you may restart" may not be true any more.
        if (campaign?.Value.HeldHost is { } held && trouble is null)
        {
            rows.Add(new Text(Safe.Line(held.Text), new Style(held.State is HeldHost.DoNotReboot ? Color.Red : Color.Yellow)));
            rows.Add(new Text(Safe.Line(held.NextCommand(campaign.Value.Cluster.Value))));
        }

        rows.AddRange(last.Select(happened => new Text(Line(happened), new Style(Color.Grey)).Ellipsis()));
        if (trouble is not null)
        {
            rows.Add(new Text(Safe.Line(trouble), new Style(Color.Yellow)));
        }

        return new Rows(rows);
    }

    /// <summary>What happened, on one line.</summary>
    public static string Line(Answer<CampaignEvent> answer)
    {
        var happened = answer.Value;
        var where = happened.Node is { } host ? $"{Safe.Line(host.Value),-8}  {Safe.Line(CampaignWords.StepOf(answer)),-13}  " : null;
        return $"{happened.At.ToLocalTime():HH:mm:ss}  {where}{Safe.Line(happened.Text)}";
    }

    private static Markup Headline(Answer<CampaignView> answer, DateTimeOffset now)
    {
        var campaign = answer.Value;
        var title = $"[bold]Rolling update {Markup.Escape(Safe.Line(campaign.Id.Value))}[/]";
        var taken = Time((campaign.EndedAt ?? now) - campaign.StartedAt);
        return new($"{title}  {Colored(CampaignWords.StatusOf(answer))}  {taken}  {Markup.Escape(Safe.Line(campaign.Reason))}");
    }

    private static Table Nodes(Answer<CampaignView> campaign, DateTimeOffset now)
    {
        var table = new Table().Border(TableBorder.Rounded).AddColumns("host", "", "step", "for", "");
        foreach (var (host, answer) in campaign.Value.Nodes.Zip(campaign.Each(view => view.Nodes)))
        {
            var isIdle = host.Step is NodeStep.Pending or NodeStep.Done or NodeStep.Failed or NodeStep.Skipped;
            table.AddRow(
                new Text(Safe.Line(host.Node.Value), new Style(decoration: host.Node == campaign.Value.Current ? Decoration.Bold : null)),
                Bar(host.Step),
                new Markup(Colored(CampaignWords.StepOf(answer)!)),
                new Text(isIdle ? "" : Time(now - host.Since)),
                new Text(Safe.Line(Waits(host) ?? host.Note)));
        }

        return table;
    }

    // The steps are declared in their order. One of a newer server counts as nothing done.
    private static Markup Bar(NodeStep step)
    {
        var full = step switch
        {
            NodeStep.Failed => BarWidth,
            <= NodeStep.Done => BarWidth * (int)step / (int)NodeStep.Done,
            _ => 0,
        };
        var color = step is NodeStep.Failed ? "red" : "green";
        return new($"[{color}]{new string('━', full)}[/][grey]{new string('━', BarWidth - full)}[/]");
    }

    private static string? Waits(NodeProgress host) => host.WaitsFor?.FirstOrDefault(gate => gate.Verdict is not GateVerdict.Pass)?.Reason;

    private static string Colored(string word) => word switch
    {
        "done" or "completed" => $"[green]{word}[/]",
        "failed" or "halted" or "ended" => $"[red]{word}[/]",
        "paused" or "ending" or "approval" or "skipped" => $"[yellow]{word}[/]",
        _ => Markup.Escape(Safe.Line(word)),
    };

    private static string Time(TimeSpan span) => span < TimeSpan.Zero ? "0 s" : span.TotalMinutes < 1 ? $"{(int)span.TotalSeconds} s" : span.TotalHours < 1 ? $"{span:m\\:ss}" : $"{(int)span.TotalHours}:{span:mm\\:ss}";
}
