using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Groups;

namespace NannyOrleans.Domain.Schedules;

/// <summary>
/// Decides which freezes hold a download back. The server begins a download by itself, so it obeys them also where its installation is
/// a person's.
/// </summary>
public static class DownloadFreezes
{
    /// <summary>Lists the freezes that hold now, or that would begin while a download still runs.</summary>
    /// <param name="book">All freezes.</param>
    /// <param name="schedule">The schedule that installs; null for a person's batch.</param>
    /// <param name="start">The start of the installation.</param>
    /// <param name="now">The server's clock.</param>
    public static ActiveFreeze[] Holding(ScheduleBook book, Schedule? schedule, DateTimeOffset start, DateTimeOffset now)
    {
        var soon = now + BatchDownloads.ShortestLead;
        var running = new Period(now, soon < start ? soon : start);
        var freezes = book.Freezes.Where(freeze => schedule is null ? freeze.Schedules is [] : freeze.IsFor(schedule));
        return [.. freezes.Select(freeze => freeze.In(running, now)).OfType<ActiveFreeze>()];
    }

    /// <summary>True when one of some freezes is for a machine of a batch. A machine that is not found may be in any group.</summary>
    public static bool CoverAny(IReadOnlyList<ActiveFreeze> freezes, BatchState batch, IReadOnlyList<FleetMember> fleet)
    {
        var members = fleet.SelectMany(member => member.Rows, (member, row) => (row.Id, Member: member))
            .ToLookup(entry => entry.Id, entry => entry.Member);
        foreach (var target in batch.Targets.Where(target => target.Step is BatchStep.Waiting))
        {
            var member = members[target.AgentId].FirstOrDefault();
            if (freezes.Any(active => member is null || Covers(active.Freeze, member)))
            {
                return true;
            }
        }

        return false;
    }

    private static bool Covers(Freeze freeze, FleetMember member) =>
        (freeze.Groups is [] || freeze.Groups.Any(member.Groups.Contains)) && member.IsIn(freeze.Clusters);
}
