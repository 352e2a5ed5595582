using NannyOrleans.Contracts.Freezes;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Api.Freezes;

/// <summary>Makes the answers about freezes.</summary>
internal static class FreezeViews
{
    public static FreezeView Of(Freeze freeze, TimeProvider clock)
    {
        var now = clock.GetUtcNow();
        var coming = freeze.Coming(now).Take(100).ToArray();
        var events = freeze.Events?.From(now);
        return new(
            freeze.Name, coming, freeze.Schedules, freeze.Groups, freeze.Clusters, freeze.Url?.Host, freeze.ReadAt, freeze.Problem)
        {
            Spec = FreezeSpec.Of(freeze),
            Source = freeze switch
            {
                { Url: not null } => "address",
                { KnownUntil: not null } => "file",
                _ => "range",
            },
            Dates = [.. coming.Take(3).Select(period => freeze.InWords(period, now))],
            Events = events?.Once.Count,
            Series = events?.Series.Count,
            Understood = events is null ? null : FreezeWords.Of(events),
            ServerTimeZone = clock.LocalTimeZone.Id,
        };
    }
}
