using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Api.Freezes;

/// <summary>
/// Reads the calendars of freezes again each hour. A failed read leaves the last one standing for <see cref="Freeze.StandsFor"/>.
/// </summary>
internal sealed partial class CalendarRenewal(IGrainFactory grains, TimeProvider clock, ILogger<CalendarRenewal> logger) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMinutes(5), clock);
        do
        {
            try
            {
                var freezes = (await grains.Book().Get().WaitAsync(stoppingToken)).Freezes;
                foreach (var freeze in freezes.Where(one => one.ReadAt <= clock.GetUtcNow().AddHours(-1)))
                {
                    await Renew(freeze).WaitAsync(stoppingToken);
                }
            }
            catch (Exception failure) when (!stoppingToken.IsCancellationRequested)
            {
                LogNotRenewed(failure.Message);
            }
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private async Task Renew(Freeze freeze)
    {
        var read = await CalendarFile.Fetch(freeze, clock);
        if ((read.Refusal ?? await grains.Book().RenewFreeze(read.Value!, freeze.ReadAt)) is { } refusal
            && refusal.Message != freeze.Problem)
        {
            LogNotRenewed($"{freeze.Name}: {refusal.Message}");
            await grains.Book().RenewFreeze(freeze with { Problem = refusal.Message }, freeze.ReadAt);
        }
    }

    [LoggerMessage(5602, LogLevel.Warning, "The calendar of a freeze could not be read, retrying: {Reason}")]
    private partial void LogNotRenewed(string reason);
}
