using NannyOrleans.Domain.Alerts;

namespace NannyOrleans.Domain.Tests.Alerts;

internal static class Searches
{
    /// <summary>Plays one search for each finding, and counts the news of each.</summary>
    public static List<int> News(params Alert[] found)
    {
        IReadOnlyList<Alert> known = [];
        var news = new List<int>();
        foreach (var alert in found)
        {
            var step = AlertMachine.Step(known, AlertTimers.None.Since, new([alert], _ => false), [], Some.Noon, () => "1");
            known = step.Changed is [] ? known : step.Changed;
            news.Add(step.News.Count);
        }

        return news;
    }
}
