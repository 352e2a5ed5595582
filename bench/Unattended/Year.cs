using System.Diagnostics;
using NannyOrleans.Bench.Unattended.Contenders;
using NannyOrleans.Bench.Unattended.Judging;
using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended;

/// <summary>Plays the scenario's events and the contender's moments in their order, and shows each day that matters to the judge.</summary>
internal sealed class Year(Scenario scenario, Homelab homelab, IContender contender, Judge judge)
{
    // In UTC. It is 10:00 or 11:00 in the homelab's time zone.
    private const int MorningHour = 9;

    private readonly List<YearEvent> agenda = [.. scenario.Events];
    private readonly Belongings belongings = new(homelab);
    private readonly Owner owner = new(homelab, contender, judge);
    private readonly Visitor visitor = new(homelab);
    private readonly Timetable timetable = new(contender.ListMoments(scenario), homelab);
    private Dictionary<Machine, Truth> truths = [];
    private DateTimeOffset now = scenario.Start;
    private DateTimeOffset activeAt;
    private bool isMirrorUp = true;

    public async Task Play()
    {
        var began = Stopwatch.GetTimestamp();
        await belongings.TakeSnapshot();
        await contender.Install(scenario);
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
        if (timetable.TakeNext(next?.At ?? scenario.End, isMirrorUp, truths) is { } moment)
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
        now = judge.Now = moment.At.ToUniversalTime();
        activeAt = now;
        judge.Say($"task: {moment.Task}");
        if (moment.Installs is [])
        {
            await contender.Act(moment);
            (await contender.Answer()).ForEach(judge.NoteAnswer);
            return;
        }

        await visitor.WriteDuring(contender.Act(moment));
        judge.NoteWindow(moment, isMirrorUp);
        judge.NoteWrites(visitor.TakeCounts());

        var morning = new DateTimeOffset(moment.At.Date, TimeSpan.Zero).AddHours(MorningHour);
        if (morning < moment.At)
        {
            morning = morning.AddDays(1);
        }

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
                await MoveDailyCheck();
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

    // After a longer pause, the daily check is due by itself. Either way it directly follows the publication.
    private async Task MoveDailyCheck()
    {
        if (now - activeAt < TimeSpan.FromHours(30))
        {
            await Task.WhenAll(Machine.All.Select(contender.Check));
        }
    }

    // The owner follows the advice only after a first try, as people do.
    private async Task UpgradeWiki()
    {
        await contender.Pass(now);
        judge.NoteAction(OwnerAction.ReleaseUpgrade, $"upgrades {Machine.Wiki} to Debian 13", isNeeded: true);
        if (!await contender.UpgradeWiki())
        {
            judge.NoteFailedUpgrade();
            await homelab.Run(Machine.Wiki, "repair", "php-socket");
            judge.Say($"the owner corrects the socket of PHP in {Machine.Wiki}, and tries again");
            if (!await contender.UpgradeWiki())
            {
                judge.NoteAction(OwnerAction.ReleaseUpgrade, $"gives the upgrade of {Machine.Wiki} up", isNeeded: false);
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
        activeAt = now;
        var found = await Task.WhenAll(Machine.All.Select(machine => Truth.Of(machine, homelab)));
        truths = Machine.All.Zip(found).ToDictionary();
        visitor.NoteAnswer(truths[Machine.Web].Answer);
        judge.NoteWrites(visitor.TakeCounts());
        foreach (var lost in await belongings.FindLosses())
        {
            judge.NoteLoss(lost);
        }

        judge.Look(truths, await contender.Read());
        return truths;
    }
}
