using System.Diagnostics;
using NannyOrleans.Bench.Unattended.Contenders;
using NannyOrleans.Bench.Unattended.Judging;
using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended;

/// <summary>Plays the scenario's events and the contender's moments in their order, and shows each day that matters to the judge.</summary>
internal sealed class Year(Scenario scenario, Homelab homelab, IContender contender, Judge judge)
{
    // In UTC. It is 10:00 or 11:00 in the first hour's time zone.
    private const int MorningHour = 9;

    private readonly List<YearEvent> agenda = [.. scenario.Events];
    private readonly Belongings belongings = new(homelab);
    private readonly Owner owner = new(homelab, contender, judge);
    private DateTimeOffset now = scenario.Start;
    private bool hasNews;
    private bool isMirrorUp = true;

    public async Task Play()
    {
        var began = Stopwatch.GetTimestamp();
        await belongings.TakeSnapshot();
        await contender.Install(now);
        if ((await Look()).FirstOrDefault(machine => machine.Value.Trouble is not null) is { Key: not null } broken)
        {
            throw new InvalidOperationException($"{broken.Key} does not work on the first day: {broken.Value.Trouble}");
        }

        while (await PlayNext())
        {
        }

        now = scenario.End;
        await contender.Pass(now);
        await Look();
        judge.End();
        judge.Score.Minutes = Stopwatch.GetElapsedTime(began).TotalMinutes;
    }

    private async Task<bool> PlayNext()
    {
        var next = agenda.MinBy(one => one.At);
        if (contender.NextMoment(now, hasNews) is { } moment && moment.At < (next?.At ?? scenario.End))
        {
            await PlayMoment(moment);
            return true;
        }

        if (next is null)
        {
            return false;
        }

        agenda.Remove(next);
        now = judge.Now = next.At;
        await PlayEvent(next);
        return true;
    }

    private async Task PlayMoment(Moment moment)
    {
        now = judge.Now = moment.At;
        await contender.Act(moment);
        foreach (var action in await contender.Answer())
        {
            judge.NoteAction(action, isNeeded: false);
        }

        if (moment.Installs is [])
        {
            return;
        }

        judge.NoteWindow(moment.Installs, isMirrorUp);
        if (moment.Installs.Contains(Machine.Web) && isMirrorUp)
        {
            hasNews = false;
        }

        var morning = new DateTimeOffset(now.UtcDateTime.Date, TimeSpan.Zero).AddHours(MorningHour);
        if (!agenda.Any(one => one.At == morning && one.Kind is EventKind.Morning))
        {
            agenda.Add(new(morning, EventKind.Morning));
        }
    }

    private async Task PlayEvent(YearEvent next)
    {
        switch (next.Kind)
        {
            case EventKind.Publish:
                await homelab.Publish(next.Releases);
                await owner.EndPins(next.Releases);
                judge.NotePublished(next.Releases);
                hasNews = true;
                await Visit();
                break;
            case EventKind.Withdraw:
                await homelab.Withdraw(next.Releases[0]);
                judge.NoteWithdrawn(next.Releases[0]);
                break;
            case EventKind.MirrorDown or EventKind.MirrorUp:
                isMirrorUp = next.Kind is EventKind.MirrorUp;
                await homelab.SetMirror(isMirrorUp);
                judge.Say(isMirrorUp ? "the mirror is back" : "the mirror is down");
                break;
            case EventKind.JobBegins:
                await belongings.BeginJob();
                judge.NoteJob();
                break;
            case EventKind.JobEnds when await belongings.EndJob() is { } wrong:
                judge.NoteLoss($"the job's rows: {wrong}");
                break;
            case EventKind.OwnersBackup:
                await belongings.RunBackupJob();
                break;
            case EventKind.NextDebian:
                await UpgradeWiki();
                break;
            case EventKind.Morning:
                await Visit();
                break;
        }
    }

    // The owner follows the advice only after a first try, as people do.
    private async Task UpgradeWiki()
    {
        await contender.Pass(now);
        judge.NoteAction($"upgrades {Machine.Wiki} to Debian 13", isNeeded: true);
        judge.NoteReleaseUpgrade();
        if (!await contender.UpgradeWiki())
        {
            await homelab.Run(Machine.Wiki, "repair", "php-socket");
            judge.Say($"the owner corrects the socket of PHP in {Machine.Wiki}, and tries again");
            if (!await contender.UpgradeWiki())
            {
                judge.NoteAction($"gives the upgrade of {Machine.Wiki} up", isNeeded: false);
            }
        }

        await Visit();
    }

    private async Task Visit()
    {
        await contender.Pass(now);
        if (await owner.Attend(await Look()))
        {
            await contender.Pass(now.AddHours(1));
            now = judge.Now = now.AddHours(1);
            await Look();
        }
    }

    // The truth comes first. Only then is the contender read.
    private async Task<Dictionary<Machine, Truth>> Look()
    {
        judge.Now = now;
        var found = await Task.WhenAll(Machine.All.Select(machine => Truth.Of(machine, homelab)));
        var truths = Machine.All.Zip(found).ToDictionary();
        foreach (var lost in await belongings.FindLosses(truths[Machine.Web]))
        {
            judge.NoteLoss(lost);
        }

        judge.Look(truths, await contender.Read());
        return truths;
    }
}
