using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Readers;
using Spectre.Console;

namespace NannyOrleans.Ctl.Campaigns;

/// <summary>Shows a campaign until it ends or halts: a picture that is drawn anew on a terminal, a line for each thing that happens elsewhere.</summary>
internal sealed class CampaignWatch(NannyServer server, IAnsiConsole console, string cluster, string id)
{
    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(250);

    private readonly CampaignDisplay display = new();
    private readonly Lock gate = new();
    private Answer<CampaignView>? campaign;
    private string? trouble;
    private bool writesLines;

    /// <summary>Gives the exit code.</summary>
    public async Task<int> Run(CancellationToken cancellation)
    {
        try
        {
            await (console.Profile.Capabilities is { Interactive: true, Ansi: true } ? Live(cancellation) : InLines(cancellation));
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            console.WriteLine($"The rolling update goes on. To watch it again: nannyctl rolling-update watch {cluster} {id}");
            return ExitCodes.Left;
        }

        var ended = campaign!.Value;
        var hosts = campaign.Each(view => view.Nodes).Select(EndOf);
        console.WriteLine(Safe.Line($"Rolling update {ended.Id} {CampaignWords.StatusOf(campaign)}: {string.Join(", ", hosts)}"));
        if (ended.Status is CampaignStatus.Halted)
        {
            console.WriteLine(Safe.Line(ended.Reason));
            if (ended.Harm is { } harm && ended.Order is { DebianSecurity: false, RemoveKernel: null })
            {
                console.WriteLine(Safe.Line($"To revert the update, if reverts were turned on before it: nannyctl revert {harm.Node}"));
            }

            console.WriteLine($"To try again: nannyctl rolling-update resume {cluster}");
            console.WriteLine($"To end it and put back what it changed: nannyctl rolling-update end {cluster}");
        }

        if (ended.HaltedHost is { } host)
        {
            var skip = $"To go on without {host.Node}: nannyctl rolling-update skip-host {cluster} {host.Node}";
            console.WriteLine(Safe.Line(host.Unskippable?.Message ?? skip));
        }

        foreach (var guest in ended.HaltedAt)
        {
            console.WriteLine(Safe.Line($"To go on without {guest.Name}: nannyctl rolling-update skip {cluster} {guest.Name}"));
        }

        var isWhole = ended.Status is CampaignStatus.Completed && ended.Nodes.All(node => node.Step is NodeStep.Done);
        return isWhole ? ExitCodes.Done : ExitCodes.NotAll;
    }

    private static string EndOf(Answer<NodeProgress> host)
    {
        var note = host.Value.Note is null ? null : $" ({host.Value.Note})";
        return $"{host.Value.Node} {CampaignWords.StepOf(host)}{note}";
    }

    private Task InLines(CancellationToken cancellation)
    {
        writesLines = true;
        console.WriteLine($"Times are in the zone {Zones.Local().Id}.");
        return Follow(happened => console.WriteLine(CampaignDisplay.Line(happened)), cancellation);
    }

    private Task Live(CancellationToken cancellation) => console.Live(Text.Empty).StartAsync(async context =>
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var clock = Task.Run(async () =>
        {
            using var tick = new PeriodicTimer(Between);
            do
            {
                Draw();
            }
            while (await tick.WaitForNextTickAsync(ended.Token));
        }, CancellationToken.None);
        try
        {
            await Follow(_ => { }, cancellation);
        }
        finally
        {
            await ended.CancelAsync();
            await clock.ContinueWith(_ => { }, TaskScheduler.Default);
            Draw();
        }

        void Draw()
        {
            lock (gate)
            {
                context.UpdateTarget(display.At(DateTimeOffset.Now, trouble));
            }
        }
    });

    private Task Follow(Action<Answer<CampaignEvent>> tell, CancellationToken cancellation) => server.FollowToEnd(
        $"api/clusters/{Uri.EscapeDataString(cluster)}/campaigns/{id}/timeline?follow=true",
        item => Take(item.EventType, item.Data, tell),
        failure =>
        {
            lock (gate)
            {
                trouble = $"The server does not answer, this is how it was: {failure}";
            }
        },
        cancellation);

    /// <summary>Takes one event of the stream; true when there is nothing to wait for.</summary>
    private bool Take(string type, string data, Action<Answer<CampaignEvent>> tell)
    {
        lock (gate)
        {
            trouble = null;
            switch (type)
            {
                case "event":
                    var happened = Answer.Parse<CampaignEvent>(data);
                    display.Tell(happened);
                    tell(happened);
                    return false;
                case "status" or "end":
                    var before = campaign?.Value.HeldHost?.NextCommand(cluster);
                    campaign = Answer.Parse<CampaignView>(data);
                    if (writesLines && campaign.Value.HeldHost?.NextCommand(cluster) is { } command && command != before)
                    {
                        console.WriteLine(Safe.Line(command));
                    }

                    display.Show(campaign);
                    return type is "end"
                        || campaign.Value.Status is CampaignStatus.Completed or CampaignStatus.Aborted or CampaignStatus.Halted;
                default:
                    return false;
            }
        }
    }
}
