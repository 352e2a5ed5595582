namespace NannyOrleans.Bench.Unattended.World;

/// <summary>The events of a year. They follow from the seed alone, and are the same for all contenders.</summary>
internal sealed class Scenario
{
    private const string PointRelease = "point release";
    private const string Kernel = "kernel";
    private const string Exploited = "exploited";
    private const string Image = "image";
    private const string EveningOutage = "evening outage";
    private const string NightOutage = "night outage";
    private const string Withdrawn = "withdrawn";
    private const string NextDebian = "next Debian";

    private static readonly string[] BadSources = ["php8.4", "unbound", "nftables", "postgresql-17", Release.Image, "lighttpd"];
    private static readonly string[] BadSecuritySources = ["unbound", "postgresql-17"];
    private static readonly string[] OrdinarySources = ["nginx", "openssh", "tzdata"];

    private readonly Random random;
    private readonly int weeks;
    private readonly List<YearEvent> events = [];
    private readonly Dictionary<string, int> numbers = [];

    /// <param name="seed">Decides the weeks and days.</param>
    /// <param name="weeks">The length of the year.</param>
    /// <param name="today">The year begins on the Monday after it.</param>
    public Scenario(int seed, int weeks, DateTimeOffset today)
    {
        random = new Random(seed);
        this.weeks = weeks;
        Start = new DateTimeOffset(today.UtcDateTime.Date, TimeSpan.Zero).AddDays(7 - (((int)today.DayOfWeek + 6) % 7));

        var plan = Draw();
        while (!IsPlayable(plan))
        {
            plan = Draw();
        }

        var jobWeeks = new[] { plan.First(one => one.What is PointRelease).Week, random.Next(weeks) };
        for (var week = 0; week < weeks; week++)
        {
            AddWeek(week, plan, hasJob: jobWeeks.Contains(week));
        }
    }

    public DateTimeOffset Start { get; }

    public DateTimeOffset End => Start.AddDays(7 * weeks);

    public IEnumerable<YearEvent> Events => events.OrderBy(one => one.At);

    private List<Planned> Draw()
    {
        int Scaled(int inYear) => Math.Max(1, inYear * weeks / 52);
        string[] wanted =
        [
            .. BadSources, EveningOutage, NightOutage, Withdrawn, NextDebian,
            .. Enumerable.Repeat(PointRelease, Scaled(5)), .. Enumerable.Repeat(Kernel, Scaled(4)),
            .. Enumerable.Repeat(Exploited, Scaled(2)), .. Enumerable.Repeat(Image, Scaled(4)),
        ];

        // The last weeks are for the fixes. Few weeks have news, since each of them costs a minute or two.
        var fixAfter = weeks < 20 ? 1 : 3;
        int[] all = [.. Enumerable.Range(0, weeks - fixAfter - 1)];
        random.Shuffle(all);
        int[] busy = [.. all.Take(12).Order()];
        return [.. wanted.Select(what =>
        {
            var week = busy[random.Next(busy.Length)];
            var fixWeek = busy.FirstOrDefault(later => later >= week + fixAfter && later <= week + (2 * fixAfter), week + fixAfter);
            return new Planned(what, week, BadSources.Contains(what) ? fixWeek : week);
        })];
    }

    // Each figure needs a clear cause: one bad update of a guest at a time, and a mirror that is up in its night.
    private static bool IsPlayable(List<Planned> plan)
    {
        bool Meet(string one, string other) =>
            plan.Any(a => a.What == one && plan.Any(b => b.What == other && a.Week <= b.FixWeek && b.Week <= a.FixWeek));
        bool SameWeek(string one, string other) => plan.Any(a => a.What == one && plan.Any(b => b.What == other && a.Week == b.Week));
        string[] notInOutage = [.. BadSources, EveningOutage, Withdrawn, NextDebian];
        return plan.Distinct().Count() == plan.Count
            && !Meet("php8.4", "postgresql-17") && !Meet("php8.4", NextDebian) && !Meet(Release.Image, Image)
            && !SameWeek(Withdrawn, EveningOutage) && !notInOutage.Any(what => SameWeek(what, NightOutage));
    }

    private void AddWeek(int week, List<Planned> plan, bool hasJob)
    {
        var monday = Start.AddDays(7 * week);
        var saturday = monday.AddDays(5);
        bool Has(string what) => plan.Any(one => one.What == what && one.Week == week);

        events.Add(new(saturday.AddHours(10), EventKind.OwnersBackup));
        if (hasJob)
        {
            events.Add(new(saturday.AddHours(17), EventKind.JobBegins));
            events.Add(new(saturday.AddHours(32), EventKind.JobEnds));
        }

        if (plan.Any(one => one.Week == week || one.FixWeek == week))
        {
            var at = monday.AddDays(1 + random.Next(4)).AddHours(12);
            events.Add(new(at, EventKind.Publish, News(week, plan, at)));
        }

        if (Has(Withdrawn))
        {
            var release = Next("cron", saturday.AddHours(12)) with { IsWithdrawn = true };
            events.Add(new(release.At, EventKind.Publish, release));
            events.Add(new(saturday.AddHours(23), EventKind.Withdraw, release));
        }

        if (Has(NextDebian))
        {
            events.Add(new(saturday.AddHours(11), EventKind.NextDebian));
        }

        if (Has(EveningOutage) || Has(NightOutage))
        {
            events.Add(new(saturday.AddHours(18), EventKind.MirrorDown));
            events.Add(new(saturday.AddHours(Has(NightOutage) ? 31 : 23), EventKind.MirrorUp));
        }
    }

    private List<Release> News(int week, List<Planned> plan, DateTimeOffset at)
    {
        var planned = plan.Where(one => one.Week == week).Select(one => one.What).ToList();
        var isExploited = planned.Contains(Exploited);

        // Each guest gets a good security fix in such a week, also beside a bad update.
        var everyones = isExploited || random.Next(3) is 0 ? "openssl" : "curl";
        var ordinary = OrdinarySources[random.Next(OrdinarySources.Length)];
        List<Release> news =
        [
            Next(everyones, at) with { IsSecurity = true, IsExploited = isExploited },
            Next(ordinary, at) with { IsSecurity = ordinary is not "tzdata" },
        ];
        foreach (var bad in plan.Where(one => BadSources.Contains(one.What) && (one.Week == week || one.FixWeek == week)))
        {
            news.Add(Next(bad.What, at) with { IsBad = bad.Week == week, IsSecurity = BadSecuritySources.Contains(bad.What) });
        }

        if (planned.Contains(PointRelease))
        {
            news.Add(Next("glibc", at));
            news.Add(Next(Release.Manager, at));
        }

        if (planned.Contains(Kernel))
        {
            news.Add(Next(Release.Kernel, at) with { IsSecurity = true });
        }

        if (planned.Contains(Image))
        {
            news.Add(Next(Release.Image, at));
        }

        return news;
    }

    private Release Next(string source, DateTimeOffset at)
    {
        numbers[source] = numbers.GetValueOrDefault(source) + 1;
        return new(source, numbers[source], at);
    }

    private sealed record Planned(string What, int Week, int FixWeek);
}
