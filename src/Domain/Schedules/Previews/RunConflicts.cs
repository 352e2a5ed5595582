namespace NannyOrleans.Domain.Schedules;

/// <summary>Finds the conflicts of schedules' windows, with one pass over the windows of each pair that shares a machine.</summary>
internal static class RunConflicts
{
    private const int MostConflicts = 5;

    /// <summary>Replaces each run that has conflicts with one that names them.</summary>
    /// <param name="all">The schedules.</param>
    /// <param name="runs">The runs of each, in order.</param>
    public static void Add(IReadOnlyList<Preview> all, ComingRun[][] runs)
    {
        var working = Array.ConvertAll(runs, WorkingTimes);
        for (var number = 0; number < all.Count; number++)
        {
            var own = all[number];
            var rivals = Enumerable.Range(0, all.Count).Where(other => all[other] != own && own.SharesMachinesWith(all[other]))
                .Select(other => new Rival(own, all[other], working[other]));
            AddTo(runs[number], [.. rivals]);
        }
    }

    private static (long Start, long End)[] WorkingTimes(ComingRun[] runs) =>
        [.. runs.Where(run => run.Targets > 0).Select(run => (run.Start.UtcTicks, run.End.UtcTicks))];

    private static void AddTo(ComingRun[] runs, Rival[] rivals)
    {
        var conflicts = new List<string>();
        for (var place = 0; place < runs.Length; place++)
        {
            var run = runs[place];
            if (run.Targets is 0)
            {
                continue;
            }

            var start = run.Start.UtcTicks;
            var end = run.End.UtcTicks;
            conflicts.Clear();
            for (var number = 0; number < rivals.Length && conflicts.Count < MostConflicts; number++)
            {
                if (rivals[number].WorksDuring(start, end))
                {
                    conflicts.Add(rivals[number].Conflict);
                }
            }

            if (conflicts.Count > 0)
            {
                runs[place] = run with { Conflicts = conflicts.ToArray() };
            }
        }
    }

    private sealed class Rival(Preview own, Preview other, (long Start, long End)[] times)
    {
        private int firstNotOver;

        public string Conflict => field ??= own.ConflictWith(other);

        // The windows of one schedule have one length, so they are in the order of their ends too.
        public bool WorksDuring(long start, long end)
        {
            while (firstNotOver < times.Length && times[firstNotOver].End <= start)
            {
                firstNotOver++;
            }

            return firstNotOver < times.Length && times[firstNotOver].Start < end;
        }
    }
}
