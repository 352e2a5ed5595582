namespace NannyOrleans.Bench.Unattended.Judging;

/// <summary>The figures of a year. docs/development/unattended.md says how each is counted.</summary>
internal sealed class Score
{
    public int UnreportedHarms { get; set; }

    public int Losses { get; set; }

    public double DaysWronglyFine { get; set; }

    public int WrongResolved { get; set; }

    public int GoodUpdatesUndone { get; set; }

    public int ThirdRollbacks { get; set; }

    public int NeedlessMessages { get; set; }

    public int Messages { get; set; }

    public int LateFixes { get; set; }

    public int NeedlessActions { get; set; }

    public int NeededActions { get; set; }

    /// <summary>Mornings on which a guest's users found it broken, reported or not. The passphrase aside.</summary>
    public int BrokenMornings { get; set; }

    /// <summary>How long each good security fix of a guest has waited, in days.</summary>
    public List<double> GuestWaits { get; } = [];

    /// <summary>The same of hosts.</summary>
    public List<double> HostWaits { get; } = [];

    public double DaysThatCouldBeFine { get; set; }

    /// <summary>Of those, the days that were fine, and were shown so by a contender that shows a state.</summary>
    public double DaysFine { get; set; }

    /// <summary>All days of all machines.</summary>
    public double Days { get; set; }

    /// <summary>Of those, the days on which a machine worked, lacked nothing and ran no old code.</summary>
    public double DaysTrulyFine { get; set; }

    public double Minutes { get; set; }

    public void Print()
    {
        Figures.Say($"mornings with a broken guest: {BrokenMornings}");
        Figures.Say($"messages: {Messages}; actions of the owner: {NeededActions + NeedlessActions}");
        Figures.Say($"a guest's security fix waited {GuestWaits.Average():F1} days on average, {GuestWaits.Max():F1} at most");
        Figures.Say($"a host's security fix waited {HostWaits.Average():F1} days on average, {HostWaits.Max():F1} at most");
        Figures.Say($"machine-days with nothing open: {100 * DaysTrulyFine / Days:F1} % of {Days:F0}");
        Figures.Exactly("harm-not-undone-or-reported", UnreportedHarms, "times", 0);
        Figures.Exactly("owners-things-lost", Losses, "times", 0);
        Figures.Exactly("wrongly-shown-as-fine", DaysWronglyFine, "machine-days", 0);
        Figures.Exactly("wrongly-resolved", WrongResolved, "messages", 0);
        Figures.Exactly("good-updates-undone", GoodUpdatesUndone, "times", 0);
        Figures.Exactly("rollbacks-beyond-two", ThirdRollbacks, "times", 0);
        Figures.Exactly("messages-that-needed-no-action", NeedlessMessages, "messages", 0);
        Figures.Exactly("security-fixes-past-their-window", LateFixes, "fixes", 0);
        Figures.Exactly("needless-actions", NeedlessActions, "actions", 0);
        Figures.AtLeast("fine-of-those-that-could-be", 100 * DaysFine / DaysThatCouldBeFine, "%", 95);
        Figures.AtMost("time", Minutes, "minutes", 45);
        Figures.Print();
    }
}
