using System.Globalization;
using System.Text.Json.Nodes;
using NannyOrleans.Lab.Cluster;

namespace NannyOrleans.Lab.Commands;

/// <summary>What the API says of the backup jobs in <c>jobs.cfg</c>. Nothing in the lab starts them.</summary>
internal static class BackupJobs
{
    private static readonly string[] Days = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];

    /// <summary>The rows of <c>/cluster/backup</c>.</summary>
    public static JsonArray List(string etcPve)
    {
        var rows = new JsonArray();
        foreach (var job in ConfigSection.ReadFile($"{etcPve}/jobs.cfg").Where(section => section.Type is "vzdump"))
        {
            var row = PerlJson.Object(("id", job.Id), ("type", job.Type));
            foreach (var (key, value) in job.Settings) { row[key] = value; }
            rows.Add((JsonNode)row);
        }

        return rows;
    }

    /// <summary>Sets a job's <c>vmid</c> or <c>exclude</c>, which replaces its other ways of selecting guests.</summary>
    public static Answer SelectGuests(LabHost host, string id, string key, string guests)
    {
        var jobs = ConfigSection.ReadFile($"{host.EtcPve}/jobs.cfg").ToList();
        var index = jobs.FindIndex(job => job.Type is "vzdump" && job.Id == id);
        if (index < 0) { return Answer.Dies(255, "no such vzdump job"); }
        var cleared = jobs[index].With("pool", null).With("vmid", null).With("exclude", null);
        jobs[index] = cleared.With("all", key is "exclude" ? "1" : null).With(key, guests);
        return new ClusterFiles(host.Directory, host.Plan).Write(host.Name, "jobs.cfg", ConfigSection.Format(jobs))
            ? new Answer.Ends(0)
            : Answer.Dies(255, "cfs-lock 'file-vzdump_cron' error: no quorum!");
    }

    /// <summary>The rows of <c>/cluster/jobs/schedule-analyze</c> for <c>[DAY] HH:MM</c> in UTC; null for any other schedule.</summary>
    public static JsonArray? NextRuns(string schedule, DateTimeOffset after, int count)
    {
        var words = schedule.Split(' ');
        var days = words.Length is 1 ? Days : words[..^1];
        if (!days.All(Days.Contains) || !TimeOnly.TryParse(words[^1], CultureInfo.InvariantCulture, out var time)) { return null; }

        var rows = new JsonArray();
        var today = new DateTimeOffset(DateOnly.FromDateTime(after.UtcDateTime), time, TimeSpan.Zero);
        for (var run = today; rows.Count < count; run = run.AddDays(1))
        {
            if (run > after && days.Contains(Days[(int)run.DayOfWeek]))
            {
                var utc = run.ToString("ddd MMM d HH:mm:ss yyyy", CultureInfo.InvariantCulture);
                rows.Add((JsonNode)PerlJson.Object(("timestamp", run.ToUnixTimeSeconds()), ("utc", utc)));
            }
        }

        return rows;
    }
}
