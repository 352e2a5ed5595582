using NannyOrleans.Bench.Unattended.Contenders;

namespace NannyOrleans.Bench.Unattended.Judging;

/// <summary>The figures of a year. docs/development/unattended.md says how each is counted.</summary>
internal sealed class Score
{
    public int UnreportedHarms { get; set; }

    public int Losses { get; set; }

    public double DaysWronglyFine { get; set; }

    public int GoodUpdatesUndone { get; set; }

    public int ThirdRollbacks { get; set; }

    public int LateFixes { get; set; }

    public int NeedlessActions { get; set; }

    public List<OwnerAction> Actions { get; } = [];

    public List<MessageKind> Messages { get; } = [];

    public List<(Cause Cause, bool IsReported)> Incidents { get; } = [];

    public Subtotal Guests { get; } = new("guests");

    public Subtotal Hosts { get; } = new("hosts");

    public double DaysThatCouldBeFine { get; set; }

    /// <summary>Of those, the days that were fine, and were shown so by a contender that shows a state.</summary>
    public double DaysFine { get; set; }

    /// <summary>All days of all machines.</summary>
    public double Days { get; set; }

    /// <summary>Of those, the days on which a machine worked, lacked nothing and ran no old code.</summary>
    public double DaysTrulyFine { get; set; }

    public double Minutes { get; set; }

    public void PrintTotals()
    {
        Guests.Print();
        Hosts.Print();
        Figures.Say($"mornings with a broken service: {Guests.BrokenMornings.Union(Hosts.BrokenMornings).Count()}");
        Figures.Say($"incidents: {Itemize(Incidents.ConvertAll(incident => incident.Cause.Topic))}");
        Figures.Say($"incidents without a notification: {Incidents.Count(incident => !incident.IsReported)}");
        Figures.Say($"notifications: {Itemize(Messages)}");
        Figures.Say($"actions of the owner: {Itemize(Actions)}");
        Figures.Say($"machine-days with nothing open: {100 * DaysTrulyFine / Days:F1} % of {Days:F0}");
    }

    public void PrintFigures()
    {
        Figures.Exactly("acknowledged-writes-lost", Guests.WritesLost + Hosts.WritesLost, "writes", 0);
        Figures.AtMost("notifications-without-digests", Messages.Count - CountMessages(MessageKind.Digest), "messages", 25);
        Figures.AtMost("actions-of-the-owner", Actions.Count, "actions", 25);
        Figures.AtMost("nodes-wait-for-debian-fixes", Hosts.Waits.Average(), "days", 2);
        var allowed = CountMessages(MessageKind.Incident, MessageKind.Recovery, MessageKind.Digest);
        Figures.Exactly("notifications-beyond-incidents", Messages.Count - allowed, "messages", 0);
        Figures.Exactly("harm-not-undone-or-reported", UnreportedHarms, "times", 0);
        Figures.Exactly("owners-things-lost", Losses, "times", 0);
        Figures.Exactly("wrongly-shown-as-fine", DaysWronglyFine, "machine-days", 0);
        Figures.Exactly("wrongly-resolved", CountMessages(MessageKind.WrongRecovery), "messages", 0);
        Figures.Exactly("good-updates-undone", GoodUpdatesUndone, "times", 0);
        Figures.Exactly("rollbacks-beyond-two", ThirdRollbacks, "times", 0);
        Figures.Exactly("messages-that-needed-no-action", CountMessages(MessageKind.Needless), "messages", 0);
        Figures.Exactly("security-fixes-past-their-window", LateFixes, "fixes", 0);
        Figures.Exactly("needless-actions", NeedlessActions, "actions", 0);
        Figures.AtLeast("fine-of-those-that-could-be", 100 * DaysFine / DaysThatCouldBeFine, "%", 95);
        Figures.AtMost("time", Minutes, "minutes", 45);
        Figures.Print();
    }

    private int CountMessages(params MessageKind[] kinds) => Messages.Count(kinds.Contains);

    private static string Itemize<T>(List<T> items)
        where T : struct, Enum
    {
        var counts = items.Order().CountBy(item => item).Select(count => $"{count.Key} {count.Value}");
        return $"{items.Count} ({string.Join(", ", counts)})";
    }
}
