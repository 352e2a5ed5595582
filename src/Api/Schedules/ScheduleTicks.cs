using NannyOrleans.Api.Accounts;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Schedules;

/// <summary>Ticks every schedule each second with its owner's rights. Every API process does so; the grains make it happen once.</summary>
internal sealed partial class ScheduleTicks(IGrainFactory grains, PersonAccess people, TimeProvider clock, ILogger<ScheduleTicks> logger)
    : BackgroundService
{
    private static readonly TimeSpan AfterFailure = TimeSpan.FromSeconds(10);

    /// <summary>The rights of a schedule's owner now; null when the owner is gone.</summary>
    public async Task<Rights?> OwnerOf(Schedule schedule) => await people.Of(schedule.OwnerId) is { } owner ? new(owner.Grants) : null;

    /// <summary>Ticks at once, so that a pause or a freeze holds when its request is answered.</summary>
    public async Task Now() => await Task.WhenAll((await grains.Book().Get()).Schedules.Select(Tick));

    /// <summary>Ticks one schedule.</summary>
    public async Task Tick(Schedule schedule) => await grains.RunsOf(schedule).Tick(await OwnerOf(schedule));

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var (book, ticking) = (new ScheduleBook(), new Dictionary<JobId, Task>());
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1), clock);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            await Try("Schedules", async () =>
            {
                // A slow or broken schedule does not hold up the others.
                book = await grains.Book().Changed(book.Revision) ?? book;
                ticking = book.Schedules.ToDictionary(
                    one => one.Id,
                    one => ticking.GetValueOrDefault(one.Id) is { IsCompleted: false } busy
                        ? busy
                        : Try($"Schedule {one.Name}", () => Tick(one)));
            });
        }

        async Task Try(string what, Func<Task> work)
        {
            try
            {
                await work().WaitAsync(stoppingToken);
            }
            catch (Exception failure) when (!stoppingToken.IsCancellationRequested)
            {
                LogNotTicked(what, failure.Message);
                await Task.Delay(AfterFailure, clock, stoppingToken);
            }
        }
    }

    [LoggerMessage(5601, LogLevel.Warning, "{What} could not go on, retrying: {Reason}", EventName = "ScheduleNotTicked")]
    private partial void LogNotTicked(string what, string reason);
}
