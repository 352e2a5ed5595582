namespace NannyOrleans.Api.Dashboard.Shell;

/// <summary>How often this process's pages read in a flood of news: together they never take it over, however many there are.</summary>
internal sealed class Pace
{
    private static readonly TimeSpan Blink = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan Breath = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Most = TimeSpan.FromSeconds(5);
    private readonly List<object> tabs = [];

    /// <summary>A page has news to read, until what is returned is disposed of.</summary>
    /// <param name="tab">What stands for its browser tab. A tab may have several pages, such as the menu and a chart.</param>
    public IDisposable Join(object tab) => new Place(this, tab);

    /// <summary>How long a page rests after a reading before it reads at news again.</summary>
    /// <param name="took">How long the reading took.</param>
    /// <param name="hadNews">Whether there was news meanwhile.</param>
    /// <param name="tab">Its tab. The pages of one tab do not rest for each other: one person is no flood.</param>
    public TimeSpan RestOf(object tab, TimeSpan took, bool hadNews)
    {
        lock (tabs)
        {
            return RestAfter(took, hadNews, pages: 1 + tabs.Count(other => other != tab));
        }
    }

    /// <summary>
    /// The same: at most 5 s, and at least 25 ms, or 0.1 s where news came faster than it could be read. A page that is alone rests no longer than that; many
    /// together read for half of the time, as if they did so one after the other: what takes long and is wanted by many is read more seldom.
    /// </summary>
    /// <param name="took">How long the reading took.</param>
    /// <param name="hadNews">Whether there was news meanwhile.</param>
    /// <param name="pages">How many pages have news to read.</param>
    internal static TimeSpan RestAfter(TimeSpan took, bool hadNews, int pages)
    {
        var (rest, least) = (took * (2d * (Math.Max(1, pages) - 1)), hadNews ? Breath : Blink);
        return rest < least ? least : rest > Most ? Most : rest;
    }

    private sealed class Place : IDisposable
    {
        private readonly Pace pace;
        private readonly object tab;

        public Place(Pace pace, object tab)
        {
            this.pace = pace;
            this.tab = tab;
            lock (pace.tabs)
            {
                pace.tabs.Add(tab);
            }
        }

        public void Dispose()
        {
            lock (pace.tabs)
            {
                pace.tabs.Remove(tab);
            }
        }
    }
}
