namespace NannyOrleans.Bench.Applications;

/// <summary>The cases that are still in a round. A case that can't be set up or inspected is dropped, and the others go on.</summary>
/// <param name="site">Their lab.</param>
/// <param name="siteGuests">The site's own list, so that nothing waits for a dropped guest.</param>
/// <param name="guests">All chosen cases.</param>
/// <param name="logs">Where a dropped guest's journal is saved.</param>
internal sealed class Roster(Site site, List<Guest> siteGuests, List<CaseGuest> guests, string logs)
{
    public IReadOnlyList<CaseGuest> Guests => guests;

    /// <summary>Runs a step for each case, and drops those for which it fails.</summary>
    public async Task ForEach(Func<CaseGuest, Task> step, int atOnce = 1)
    {
        var problems = new string?[guests.Count];
        await Parallel.ForAsync(0, guests.Count, new ParallelOptions { MaxDegreeOfParallelism = atOnce }, async (index, _) =>
        {
            try
            {
                await step(guests[index]);
            }
            catch (Exception exception) when (exception is InvalidOperationException or TimeoutException or IOException)
            {
                problems[index] = exception.Message;
            }
        });

        foreach (var (guest, problem) in guests.Zip(problems).ToList())
        {
            if (problem is not null)
            {
                await Drop(guest, problem);
            }
        }
    }

    public async Task Drop(CaseGuest guest, string problem)
    {
        Console.WriteLine($"MISSED case: {guest.Case.Name} could not be played: {problem}");
        guests.Remove(guest);
        siteGuests.Remove(guest.Guest);
        var journal = await Command.Try(site.Lab.BuildCommand(guest.Guest, "journalctl", "--no-pager", "--utc"));
        await File.WriteAllTextAsync($"{logs}/{guest.Guest}.log", journal.Output);
        await Command.Try(["env", site.Lab.NodePath, "pct", "stop", $"{guest.Guest.Vmid}"]);
    }
}
