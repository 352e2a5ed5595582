using System.Globalization;
using System.Text;

namespace NannyOrleans.Domain.Schedules;

/// <summary>
/// The sums of a window, for all windows of a schedule in which the same machines are frozen from the same time on. Such windows differ
/// only in the freezes that they name, so their machines are gone through once.
/// </summary>
internal sealed class WindowOutlook
{
    private readonly ComingRun run;
    private readonly bool skipsAll;

    // Places in a window's list of freezes.
    private readonly int[] acting;
    private readonly int notedFreeze = -1;

    private readonly int note;
    private readonly string noteStart = string.Empty;

    /// <summary>Takes the sums of the first such window.</summary>
    /// <param name="run">Its sums, without a freeze.</param>
    /// <param name="freezes">Its freezes.</param>
    /// <param name="acts">True for a freeze that skips a machine, or the whole window.</param>
    /// <param name="skipsAll">True when it works on no machine.</param>
    public WindowOutlook(ComingRun run, ActiveFreeze[] freezes, Func<ActiveFreeze, bool> acts, bool skipsAll)
    {
        this.run = run;
        this.skipsAll = skipsAll;
        acting = [.. Enumerable.Range(0, freezes.Length).Where(place => acts(freezes[place]))];
        foreach (var place in acting)
        {
            var message = freezes[place].Reason.Message;
            var naming = run.Notes.ToList().FindIndex(text => text.EndsWith($": {message}", StringComparison.Ordinal));
            if (naming >= 0)
            {
                notedFreeze = place;
                note = naming;
                noteStart = run.Notes[naming][..^message.Length];
                break;
            }
        }
    }

    /// <summary>Gives a text that is the same for all windows with one outlook.</summary>
    public static string KeyOf(Period window, ActiveFreeze[] freezes)
    {
        if (freezes is [])
        {
            return string.Empty;
        }

        var key = new StringBuilder();
        foreach (var active in freezes)
        {
            var machines = active.Freeze is { Groups: [], Clusters: [] } ? string.Empty : active.Freeze.Name;
            key.Append(CultureInfo.InvariantCulture, $"{Math.Max(0, (active.From - window.Start).Ticks)} {machines}\n");
        }

        return key.ToString();
    }

    /// <summary>Gives the sums for one of its windows.</summary>
    public ComingRun For(Period window, ActiveFreeze[] freezes)
    {
        if (acting is [])
        {
            return run with { Start = window.Start, End = window.End };
        }

        var notes = run.Notes;
        if (notedFreeze >= 0)
        {
            var own = notes.ToArray();
            own[note] = noteStart + freezes[notedFreeze].Reason.Message;
            notes = own;
        }

        var first = acting.Select(place => freezes[place]).MinBy(active => active.Until ?? DateTimeOffset.MaxValue)!;
        var freeze = new RunFreeze(first.Freeze.Name, first.Until, skipsAll, first.Reason.Message);
        return run with { Start = window.Start, End = window.End, Notes = notes, Freeze = freeze };
    }
}
