using System.Security.Cryptography;
using System.Text;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Domain.Compliance;

/// <summary>Decides the records of vulnerabilities: of those with a fix and the exploited ones, never of the many others.</summary>
public static class FindingRecords
{
    /// <summary>The most phases of a record. It keeps its first and its newest ones.</summary>
    public const int MostPhases = 40;

    /// <summary>The most machines of a portion.</summary>
    public const int MachinesAtOnce = 100;

    /// <summary>The most vulnerabilities of a portion, unless one machine has more.</summary>
    public const int HolesAtOnce = 2000;

    private const int LongestText = 500;

    /// <summary>Changes when the records of a machine may: with its findings, the server's holds, and whether they are all.</summary>
    public static string MarkOf(FindingCounts counts, IReadOnlyList<string> held)
    {
        var mark = counts.WhyUnknown is null ? counts.Mark : $"{counts.Mark}?";
        if (held.Count is 0)
        {
            return mark;
        }

        var ofHolds = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', held)));
        return $"{mark}/{Convert.ToHexStringLower(ofHolds, 0, 8)}";
    }

    /// <summary>
    /// The machines whose records may have changed, in portions. Those with exploited findings are first: their days count.
    /// </summary>
    /// <param name="machines">All machines of a cluster.</param>
    /// <param name="written">The mark with which each machine's records were last written.</param>
    public static IEnumerable<IReadOnlyList<WatchedFindings>> Portions(
        IEnumerable<WatchedFindings> machines, IReadOnlyDictionary<string, string> written)
    {
        var changed = machines
            .Where(watched => HasNews(watched, written.GetValueOrDefault(watched.Machine.Id)))
            .OrderByDescending(watched => watched.Counts!.Exploited.Count > 0);
        var portion = new List<WatchedFindings>();
        var findings = 0;
        foreach (var watched in changed)
        {
            var size = SizeOf(watched.Counts!);
            if (portion.Count is MachinesAtOnce || (portion.Count > 0 && findings + size > HolesAtOnce))
            {
                yield return portion;
                portion = [];
                findings = 0;
            }

            portion.Add(watched);
            findings += size;
        }

        if (portion.Count > 0)
        {
            yield return portion;
        }
    }

    /// <summary>The records of a machine that are new or have changed. Repeating it with them changes nothing.</summary>
    /// <param name="watched">The machine.</param>
    /// <param name="list">Its vulnerabilities now.</param>
    /// <param name="known">Its open records, and the ended ones of the listed numbers.</param>
    /// <param name="now">The server's clock, in whole milliseconds.</param>
    public static IReadOnlyList<FindingRecord> Changes(
        WatchedFindings watched, MachineHoleList list, IEnumerable<FindingRecord> known, DateTimeOffset now)
    {
        var newest = known.OrderBy(record => record.Until is not null).ThenByDescending(record => record.Since)
            .DistinctBy(record => (record.Cve, record.Source))
            .ToDictionary(record => (record.Cve, record.Source));
        var findings = list.Holes.Where(finding => finding.State is not FindingState.NoFix || finding.ExploitedSince is not null)
            .OrderBy(watched.StateOf)
            .DistinctBy(KeyOf);
        var changed = new List<FindingRecord>();
        foreach (var finding in findings)
        {
            var key = KeyOf(finding);
            var phase = PhaseOf(finding, watched.StateOf(finding), now);
            newest.Remove(key, out var before);
            if (list.Counts.WhyUnknown is not null && phase.ExploitedSince is null)
            {
                phase = phase with { ExploitedSince = before?.Phases[^1].ExploitedSince }; // CISA's list may be what is missing
            }

            var after = GoesOn(before, phase) ?? new(watched.Machine.Id, watched.Machine.Name, key.Cve, key.Source, [phase]);
            if (after != before)
            {
                changed.Add(after with { Name = Text(watched.Machine.Name) });
            }
        }

        if (list.Counts.WhyUnknown is null)
        {
            changed.AddRange(newest.Values.Where(record => record.Until is null).Select(record => Close(record, now)));
        }

        return changed;
    }

    // Where nothing is seen, as after a start of the server, no record can begin or end.
    private static bool HasNews(WatchedFindings watched, string? mark)
    {
        if (watched.Counts is not { } counts || (watched.IsUnknown && SizeOf(counts) is 0))
        {
            return false;
        }

        return MarkOf(counts, watched.Held) != mark;
    }

    private static int SizeOf(FindingCounts counts) => counts.Fixable + counts.OldCode + counts.Accepted + counts.Exploited.Count;

    private static (string Cve, string Source) KeyOf(Finding finding) => (Text(finding.Cve), Text(finding.Source));

    // The same version again is a rollback, which counts as never fixed. Another one was installed later, and has a count of its own.
    private static FindingRecord? GoesOn(FindingRecord? record, FindingPhase phase)
    {
        if (record is null)
        {
            return null;
        }

        if (record.Until is null)
        {
            return With(record, phase);
        }

        if (record.EndedBy is FindingRecord.Closed && record.Phases.Any(earlier => earlier.Installed == phase.Installed))
        {
            return With(record with { Until = null, EndedBy = null }, phase);
        }

        return null;
    }

    private static FindingRecord With(FindingRecord record, FindingPhase phase)
    {
        var last = record.Phases[^1];
        if (last == phase with { From = last.From, CountedBefore = last.CountedBefore })
        {
            return record;
        }

        var from = NotBefore(last.From, phase.From);
        var next = phase with { From = from, CountedBefore = last.CountedAt(from) };
        return record with { Phases = [record.Phases[0], .. record.Phases.Skip(1).TakeLast(MostPhases - 2), next] };
    }

    private static FindingRecord Close(FindingRecord record, DateTimeOffset now) =>
        record with { Until = NotBefore(record.Phases[^1].From, now), EndedBy = FindingRecord.Closed };

    // A clock may be set back.
    private static DateTimeOffset NotBefore(DateTimeOffset earliest, DateTimeOffset time) => time > earliest ? time : earliest;

    private static FindingPhase PhaseOf(Finding finding, FindingState state, DateTimeOffset now) =>
        new(now, state, Text(finding.Installed), finding.Fixed is null ? null : Text(finding.Fixed))
        {
            Severity = finding.Severity is null ? null : Text(finding.Severity),
            ExploitedSince = finding.ExploitedSince,
            Accepted = finding.Accepted is { } risk ? new(risk.AcceptedBy, risk.Reason, risk.Until) : null,
        };

    private static string Text(string text) => PrintableText.Of(text.Length > LongestText ? text[..LongestText] : text);
}
