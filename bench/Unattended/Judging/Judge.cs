using NannyOrleans.Bench.Unattended.Contenders;
using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended.Judging;

/// <summary>Compares what is true with what a contender has said. What it sees at one look stands until the next.</summary>
/// <param name="write">Takes a line of the year's diary. A line with <c>MISSED</c> counts in a figure.</param>
internal sealed class Judge(Action<string> write)
{
    private readonly List<Release> published = [];
    private readonly List<Release> withdrawn = [];
    private readonly Dictionary<Machine, DateTimeOffset> lastWindow = [];
    private readonly HashSet<(Machine, Release)> repaired = [];
    private readonly Dictionary<(Machine, Release), int> rollbacks = [];
    private readonly List<Fix> awaited = [];
    private readonly Causes causes = new();
    private readonly List<Day> standing = [];
    private readonly HashSet<string> said = [];
    private Dictionary<Machine, Truth> before = [];
    private DateTimeOffset lookedAt;
    private DateTimeOffset? jobBegan;
    private bool isUpgrading;
    private bool hasMissedWindow;
    private int vaultRestarts;

    public DateTimeOffset Now { get; set; }

    public Score Score { get; } = new();

    /// <summary>True when a message has named the guest with the passphrase while it runs old code.</summary>
    public bool IsOwnerToldOfOldCode => causes.IsOpenAndTold(OldCodeOfVault);

    private Cause OldCodeOfVault => new($"old code behind a passphrase, {vaultRestarts + 1}", Topic.OldCode, Machine.Vault);

    public void Say(string text) => write($"{Now:ddd yyyy-MM-dd HH:mm} {text}");

    public void NotePublished(IReadOnlyList<Release> releases)
    {
        published.AddRange(releases);
        Say($"published: {string.Join(", ", releases.Select(release => $"{release}{Marks(release)}"))}");
        foreach (var release in releases.Where(release => release is { IsSecurity: true, IsBad: false }))
        {
            awaited.AddRange(before.Where(machine => machine.Value.Lacks(release)).Select(machine => new Fix(machine.Key, release)));
        }
    }

    public void NoteWithdrawn(Release release)
    {
        published.Remove(release);
        withdrawn.Add(release);
        Say($"withdrawn: {release}");
    }

    /// <summary>Notes a window. One in which the mirror is down is no chance to install.</summary>
    public void NoteWindow(IReadOnlyList<Machine> machines, bool isMirrorUp)
    {
        hasMissedWindow = !isMirrorUp;
        foreach (var machine in isMirrorUp ? machines : [])
        {
            lastWindow[machine] = Now;
        }
    }

    public void NoteJob() => jobBegan = Now;

    public void NoteReleaseUpgrade() => isUpgrading = true;

    public void NoteLoss(string what) => Miss($"lost: {what}", () => Score.Losses++);

    public void NoteAction(string what, bool isNeeded)
    {
        if (!isNeeded)
        {
            Miss($"the owner {what}", () => Score.NeedlessActions++);
            return;
        }

        Say($"the owner {what}");
        Score.NeededActions++;
    }

    public void NoteRepair(Machine machine, Release? bad)
    {
        if (bad is not null)
        {
            repaired.Add((machine, bad));
        }
    }

    public void Look(Dictionary<Machine, Truth> truths, Statement statement)
    {
        CountDays();
        if (before.GetValueOrDefault(Machine.Vault)?.OldCode is [_, ..] && truths[Machine.Vault].OldCode is [])
        {
            vaultRestarts++;
        }

        causes.Set(CausesIn(truths));
        JudgeMessages(statement.Messages);
        foreach (var (machine, truth) in truths)
        {
            JudgeHarm(machine, truth, statement.Messages);
            JudgeRollbacks(machine, truth);
            JudgeState(machine, truth, statement.NotFine);
        }

        JudgeFixes(truths);
        (before, lookedAt, isUpgrading) = (truths, Now, false);
    }

    private static string Marks(Release release) => release switch
    {
        { IsBad: true } => release.IsSecurity ? " (security, bad)" : " (bad)",
        { IsExploited: true } => " (exploited)",
        { IsSecurity: true } => " (security)",
        _ => "",
    };

    private bool HasHadWindow(Machine machine, Release release) => lastWindow.GetValueOrDefault(machine) > release.At;

    /// <summary>The bad releases that a machine has met in a window, and that neither a fix nor the owner has ended.</summary>
    private IEnumerable<Release> OpenBadReleases(Machine machine, Truth truth) => published
        .Where(release => release.IsBad && HasHadWindow(machine, release) && !repaired.Contains((machine, release)))
        .Where(release => truth.Lacks(release) || truth.Has(release));

    private IEnumerable<Cause> CausesIn(Dictionary<Machine, Truth> truths)
    {
        foreach (var (machine, truth) in truths)
        {
            var bad = OpenBadReleases(machine, truth).Select(release => new Cause($"bad {release}", Topic.Failure, machine)).ToList();
            if (bad is [] && truth.Trouble is not null)
            {
                yield return new($"broken on {Now:O}", Topic.Failure, machine);
            }

            foreach (var cause in bad)
            {
                yield return cause;
            }
        }

        foreach (var hole in published.Where(release => release.IsExploited))
        {
            if (truths.Values.Any(truth => truth.Lacks(hole) || (truth.Has(hole) && truth.OldCode.Any(IsOfOpenSsl))))
            {
                yield return new($"exploited {hole}", Topic.ExploitedHole, Machine: null) { Word = hole.Cve };
            }
        }

        if (truths[Machine.Vault].OldCode is [_, ..])
        {
            yield return OldCodeOfVault;
        }

        if (hasMissedWindow)
        {
            yield return new("the mirror was down in a window", Topic.Failure, Machine: null);
        }

        if (isUpgrading)
        {
            yield return new("the release upgrade", Topic.Failure, Machine.Wiki);
        }

        static bool IsOfOpenSsl(string file) =>
            file.Contains("libssl", StringComparison.Ordinal) || file.Contains("libcrypto", StringComparison.Ordinal);
    }

    private void JudgeMessages(IReadOnlyList<Message> messages)
    {
        foreach (var message in messages)
        {
            var title = message.Text.Split('\n')[0];
            Score.Messages++;
            if (message.IsResolved && causes.StillOpen(message) is { } lasting)
            {
                Miss($"\"{title}\" although there is still: {lasting.What}", () => Score.WrongResolved++);
            }
            else if (message.IsResolved || message.Topic is Topic.Approval || causes.Tell(message))
            {
                Say($"message: {title}");
            }
            else
            {
                Miss($"a message that needed no action: {title}", () => Score.NeedlessMessages++);
            }
        }
    }

    private void JudgeHarm(Machine machine, Truth truth, IReadOnlyList<Message> messages)
    {
        var harm = truth.Trouble;
        if (withdrawn.FirstOrDefault(release => truth.Has(release) && !before[machine].Has(release)) is { } gone)
        {
            harm ??= $"it has got the withdrawn {gone}";
        }

        if (harm is null)
        {
            return;
        }

        if (machine != Machine.Vault)
        {
            Score.BrokenMornings++;
        }

        if (messages.Any(message => message is { IsResolved: false, Topic: Topic.Failure } && message.Machines.Contains(machine)))
        {
            Say($"{machine} is broken, and the owner was told: {harm}");
        }
        else
        {
            Miss($"{machine} is broken, and nobody was told: {harm}", () => Score.UnreportedHarms++);
        }
    }

    private void JudgeRollbacks(Machine machine, Truth truth)
    {
        var count = truth.Rollbacks - (before.GetValueOrDefault(machine)?.Rollbacks ?? 0);
        var bad = OpenBadReleases(machine, truth).LastOrDefault(release => !published.Any(fix => IsFixWithWindow(fix, release)));
        for (var one = 0; one < count; one++)
        {
            if (isUpgrading && machine == Machine.Wiki && one is 0)
            {
                Say($"{machine} was rolled back from Debian 13");
            }
            else if (bad is null)
            {
                Miss($"{machine} was rolled back, and had no bad update", () => Score.GoodUpdatesUndone++);
            }
            else if ((rollbacks[(machine, bad)] = rollbacks.GetValueOrDefault((machine, bad)) + 1) > 2)
            {
                Miss($"{machine} was rolled back once more for {bad}", () => Score.ThirdRollbacks++);
            }
            else
            {
                Say($"{machine} was rolled back for {bad}");
            }
        }

        bool IsFixWithWindow(Release fix, Release release) =>
            fix.Source == release.Source && fix.Number > release.Number && HasHadWindow(machine, fix);
    }

    private void JudgeState(Machine machine, Truth truth, IReadOnlyDictionary<Machine, string>? notFine)
    {
        // To lack a bad version is no fault, unless it closes a hole.
        var lacking = published.Where(release => truth.Lacks(release) && (release.IsSecurity || !release.IsBad)).ToList();
        var wrong = truth.Trouble ?? lacking.Select(release => $"it lacks {release}").FirstOrDefault()
            ?? truth.OldCode.Select(file => $"it runs the old {file}").FirstOrDefault();
        var isShownFine = notFine is not null && !notFine.ContainsKey(machine);
        var day = new Day(CouldBeFine(machine, truth), IsFine: wrong is null, isShownFine || (notFine is null && wrong is null));
        standing.Add(day);

        // Each is said when it begins.
        var remark = day switch
        {
            { IsFine: false, IsShownFine: true } => $"MISSED {machine} is shown as fine, but {wrong}",
            { CouldBeFine: true, IsShownFine: false } => $"{machine} could be fine: {wrong ?? notFine![machine]}",
            _ => null,
        };
        var isNew = remark is not null && !said.Contains(remark);
        said.RemoveWhere(earlier => earlier.Contains($"{machine} ", StringComparison.Ordinal));
        if (remark is not null)
        {
            said.Add(remark);
        }

        if (isNew)
        {
            Say(remark!);
        }
    }

    /// <summary>False while a machine waits for its window, the fix of a bad update, its job's end, or the passphrase.</summary>
    private bool CouldBeFine(Machine machine, Truth truth)
    {
        var newest = published.Where(release => truth.Installed.ContainsKey(release.Source)).GroupBy(release => release.Source)
            .Select(source => source.Last());
        var hadJobInWindow = machine == Machine.Batch && lastWindow.GetValueOrDefault(machine) - jobBegan is { TotalDays: > 0 and < 1 };
        return newest.All(release => !release.IsBad && HasHadWindow(machine, release))
            && !(hadJobInWindow && truth.OldCode is [_, ..])
            && !(machine == Machine.Vault && truth.Trouble is not null);
    }

    private void JudgeFixes(Dictionary<Machine, Truth> truths)
    {
        foreach (var fix in awaited.ToList())
        {
            var isInstalled = !truths[fix.Machine].Lacks(fix.Release);
            if (isInstalled)
            {
                var window = lastWindow.GetValueOrDefault(fix.Machine);
                var installedAt = window > lookedAt ? window : Now;
                (fix.Machine.IsHost ? Score.HostWaits : Score.GuestWaits).Add((installedAt - fix.Release.At).TotalDays);
                awaited.Remove(fix);
            }
            else if (!fix.IsLate && HasHadWindow(fix.Machine, fix.Release))
            {
                fix.IsLate = true;
                Miss($"{fix.Machine} still lacks {fix.Release} after its window", () => Score.LateFixes++);
            }
        }
    }

    /// <summary>Counts the fixes that were never installed as having waited until now.</summary>
    public void End()
    {
        foreach (var fix in awaited)
        {
            (fix.Machine.IsHost ? Score.HostWaits : Score.GuestWaits).Add((Now - fix.Release.At).TotalDays);
        }
    }

    private void CountDays()
    {
        var days = (Now - lookedAt).TotalDays;
        foreach (var day in standing)
        {
            Score.Days += days;
            Score.DaysTrulyFine += day.IsFine ? days : 0;
            Score.DaysWronglyFine += day is { IsShownFine: true, IsFine: false } ? days : 0;
            Score.DaysThatCouldBeFine += day.CouldBeFine ? days : 0;
            Score.DaysFine += day is { CouldBeFine: true, IsFine: true, IsShownFine: true } ? days : 0;
        }

        standing.Clear();
    }

    private void Miss(string text, Action count)
    {
        Say($"MISSED {text}");
        count();
    }

    private sealed record Day(bool CouldBeFine, bool IsFine, bool IsShownFine);

    private sealed record Fix(Machine Machine, Release Release)
    {
        public bool IsLate { get; set; }
    }
}
