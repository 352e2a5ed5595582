using NannyOrleans.Domain.Compliance;

namespace NannyOrleans.Scenarios.Tests.Support;

/// <summary>
/// Days of twelve guests, and a recount of their compliance that knows only what the repository published and what the hosts installed.
/// The first four guests are of the group <c>edge</c>, which has two days for a security update; the others have seven.
/// </summary>
internal sealed class Recount(PlayedFleet fleet)
{
    private readonly Random chance = new(25);

    public static string[] Names { get; } = [.. Enumerable.Range(0, 12).Select(number => $"ct{number}")];

    /// <summary>Noon of the first day.</summary>
    public DateTimeOffset First { get; } = new DateTimeOffset(fleet.Now.UtcDateTime.Date, TimeSpan.Zero).AddDays(1.5);

    public static string GroupOf(string name) => Names.IndexOf(name) < 4 ? "edge" : "inner";

    /// <summary>Publishes up to two new versions, and decides whether today's update fails. Gives the guest that is to be updated.</summary>
    public string BeginDay(int day)
    {
        var updates = chance.Next(3);
        for (var update = 0; update < updates; update++)
        {
            fleet.Publish($"lib{chance.Next(8)}");
        }

        var succeeds = chance.Next(5) > 0;
        fleet.AtWork = _ => Task.FromResult(succeeds);
        return Names[day % Names.Length];
    }

    /// <summary>Compares the report of each day but the first with the recount.</summary>
    public async Task AssertDays(int days, Func<DateTimeOffset, Task<ComplianceReport>> reportOf)
    {
        var overdue = 0;
        for (var day = 1; day < days; day++)
        {
            var noon = First.AddDays(day);
            var done = fleet.Done.Where(work => work.Ended < noon.AddDays(0.5)).ToArray();
            var open = OpenAtMidnightAfter(noon, done);
            var report = await reportOf(noon);
            Assert.Equal(open, report.Open.Select(update => (update.Name!, update.Package, update.Days, update.Overdue)).Order());
            Assert.Equal(open.Where(update => update.IsLate).DistinctBy(update => update.Name).Count(), report.Totals.Overdue);
            Assert.Equal(done.Sum(work => work.Installed.Count), report.Totals.Closed);
            Assert.Equal(day + 1, report.Totals.Installs);
            Assert.Equal(done.Length, report.Installs.Count(install => install.Failure is null));
            overdue += report.Totals.Overdue;
        }

        Assert.InRange(overdue, 1, Names.Length * (days - 2));
    }

    private (string Name, string Package, double Days, bool IsLate)[] OpenAtMidnightAfter(DateTimeOffset noon, Work[] done)
    {
        var open =
            from name in Names
            from version in fleet.Published
            where version.At < noon.AddDays(0.5)
            where !done.Any(work => work.Name == name && work.Installed.GetValueOrDefault(version.Package) >= version.Version)
            group version.At by (name, version.Package) into lacking
            let age = (noon.Date - lacking.Min().Date).Days + 0.5
            select (lacking.Key.name, lacking.Key.Package, age, age > (GroupOf(lacking.Key.name) is "edge" ? 2 : 7));
        return [.. open.Order()];
    }
}
