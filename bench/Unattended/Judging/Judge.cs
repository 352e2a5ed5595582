using NannyOrleans.Bench.Unattended.Contenders;
using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended.Judging;

/// <summary>Compares what is true with what a contender has said. What it sees at one look stands until the next.</summary>
/// <param name="write">Takes a line of the year's diary. A line with <c>MISSED</c> counts in a figure.</param>
internal sealed class Judge(Action<string> write)
{
    private readonly List<Release> published = [];
    private readonly List<Release> withdrawn = [];
    private readonly List<Moment> windows = [];
    private readonly HashSet<(Machine, Release)> repaired = [];
    private readonly Dictionary<(Machine, Release), int> rollbacks = [];
    private readonly List<Fix> awaited = [];
    private readonly Inbox inbox = new();
    private readonly List<Day> standing = [];
    private readonly HashSet<string> said = [];
    private Dictionary<Machine, Truth> before = [];
    private DateTimeOffset lookedAt;
    private DateTimeOffset? jobBegan;
    private bool hasUpgradeFailed;
    private bool hasMissedWindow;
    private Cause? approval;

    public DateTimeOffset Now { get; set; }

    public Score Score { get; } = new();

    /// <summary>True when a machine uses outdated libraries, and a notification has said so.</summary>
    public bool IsRebootRequested(Machine machine) => inbox.IsOpenAndReported(RebootOf(machine));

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
    public void NoteWindow(Moment window, bool isMirrorUp)
    {
        // The nodes' window falls into the mirror's short outage, which is no incident for any contender.
        hasMissedWindow |= !isMirrorUp && window.Scope is not UpdateScope.DebianSecurity;
        if (isMirrorUp)
        {
            windows.Add(window);
        }
    }

    /// <summary>Counts writes for the latest window.</summary>
    public void NoteWrites((int Acknowledged, int Lost) writes)
    {
        var subtotal = windows is [.., var last] && last.Installs.All(machine => machine.IsHost) ? Score.Hosts : Score.Guests;
        subtotal.Writes += writes.Acknowledged;
        if (writes.Lost > 0)
        {
            Miss($"lost: {writes.Lost} acknowledged writes", () => subtotal.WritesLost += writes.Lost);
        }
    }

    public void NoteJob() => jobBegan = Now;

    public void NoteFailedUpgrade() => hasUpgradeFailed = true;

    public void NoteLoss(string what) => Miss($"lost: {what}", () => Score.Losses++);

    public void NoteAnswer(OwnerAction action)
    {
        if (action is OwnerAction.Resume)
        {
            NoteAction(action, "resumes a rolling update that has halted", isNeeded: false);
        }
        else if (Machine.Hosts.Any(host => published.Any(before[host].Lacks) || before[host].OldCode is not []))
        {
            approval = new($"the plan of {Now:O}", Topic.Approval);
            NoteAction(action, "approves the hosts' update", isNeeded: true);
        }
        else
        {
            NoteAction(action, "approves a plan for hosts that need nothing", isNeeded: false);
        }
    }

    public void NoteAction(OwnerAction action, string what, bool isNeeded)
    {
        Score.Actions.Add(action);
        if (!isNeeded)
        {
            Miss($"the owner {what}", () => Score.NeedlessActions++);
            return;
        }

        Say($"the owner {what}");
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
        inbox.SetCauses(CausesIn(truths), ListPastCauses());
        JudgeMessages(statement.Messages);
        foreach (var (machine, truth) in truths)
        {
            CountOutage(machine, truths);
            JudgeHarm(machine, truth, statement.Messages);
            JudgeRollbacks(machine, truth);
            JudgeState(machine, truth, statement.NotFine);
        }

        JudgeFixes(truths);
        (before, lookedAt, hasUpgradeFailed) = (truths, Now, false);
        approval = null;
        hasMissedWindow = false;
    }

    private static string Marks(Release release) => release switch
    {
        { IsBad: true } => release.IsSecurity ? " (security, bad)" : " (bad)",
        { IsExploited: true } => " (exploited)",
        { IsSecurity: true } => " (security)",
        _ => "",
    };

    private bool HasHadWindow(Machine machine, Release release) => windows.Any(window => window.Covers(release, machine));

    private DateTimeOffset? FindLastWindow(Machine machine) =>
        windows.FindLast(window => window.Installs.Contains(machine) && window.Scope is not UpdateScope.Reboots)?.At;

    private static Cause RebootOf(Machine machine) => new("outdated libraries", Topic.RebootRequired, machine);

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
                yield return new("outage", Topic.Failure, machine);
            }

            foreach (var cause in bad)
            {
                yield return cause;
            }

            if (truth.OldCode is not [])
            {
                yield return RebootOf(machine);
            }
        }

        foreach (var hole in published.Where(release => release.IsExploited))
        {
            if (truths.Values.Any(truth => truth.Lacks(hole) || (truth.Has(hole) && truth.OldCode.Any(IsOfOpenSsl))))
            {
                yield return new(hole.Cve, Topic.Exploited);
            }
        }

        static bool IsOfOpenSsl(string file) =>
            file.Contains("libssl", StringComparison.Ordinal) || file.Contains("libcrypto", StringComparison.Ordinal);
    }

    private IEnumerable<Cause> ListPastCauses()
    {
        if (approval is not null)
        {
            yield return approval;
        }

        if (hasMissedWindow)
        {
            yield return new("the mirror was down in a window", Topic.MirrorDown);
        }

        if (hasUpgradeFailed)
        {
            yield return new("the failed release upgrade", Topic.Failure, Machine.Wiki);
        }
    }

    private void JudgeMessages(IReadOnlyList<Message> messages)
    {
        foreach (var message in messages)
        {
            var kind = inbox.Receive(message);
            Score.Messages.Add(kind);
            var mark = kind is MessageKind.Needless or MessageKind.WrongRecovery ? "MISSED " : "";
            Say($"{mark}notification ({kind}): {message.Title}");
        }
    }

    private void CountOutage(Machine machine, Dictionary<Machine, Truth> truths)
    {
        if (truths[machine].Trouble is null)
        {
            return;
        }

        var hasBadUpdate = published.Any(release => release.IsBad && truths[machine].Has(release));
        var host = Machine.Hosts.Single(home => home.Name == machine.Home);
        var hasHostRebooted = truths[host].BootId != before.GetValueOrDefault(host)?.BootId;
        var subtotal = machine.IsHost || (hasHostRebooted && !hasBadUpdate) ? Score.Hosts : Score.Guests;
        subtotal.BrokenMornings.Add(Now.Date);
        if (!hasBadUpdate)
        {
            subtotal.CausedMornings.Add(Now.Date);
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

        var claims = messages.Where(message => !message.IsResolved).SelectMany(message => message.Claims);
        if (claims.Any(claim => claim is { Topic: Topic.Failure, IsRepaired: false } && claim.Machines.Contains(machine)))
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
            if (hasUpgradeFailed && machine == Machine.Wiki && one is 0)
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
        var hadJobInWindow = machine == Machine.Batch && FindLastWindow(machine) - jobBegan is { TotalDays: > 0 and < 1 };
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
                var window = FindLastWindow(fix.Machine);
                NoteWait(fix, until: window > lookedAt ? window.Value : Now);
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
        Score.Incidents.AddRange(inbox.Incidents);
        awaited.ForEach(fix => NoteWait(fix, until: Now));
    }

    private void NoteWait(Fix fix, DateTimeOffset until)
    {
        var subtotal = fix.Machine.IsHost ? Score.Hosts : Score.Guests;
        var waits = fix.Release.Source is Release.Kernel ? subtotal.KernelWaits : subtotal.Waits;
        waits.Add((until - fix.Release.At).TotalDays);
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
