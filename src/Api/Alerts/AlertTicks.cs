using Microsoft.EntityFrameworkCore;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Notifications;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Backups;

namespace NannyOrleans.Api.Alerts;

/// <summary>Keeps alerts and deliveries going. Every API process does so; the grains make it happen once.</summary>
internal sealed partial class AlertTicks(
    SiloOptions silo, IGrainFactory grains, IServiceScopeFactory scopes, TimeProvider clock, ILogger<AlertTicks> logger,
    TlsFiles? tls = null)
    : BackgroundService
{
    // A token that was made for less is meant to end.
    private static readonly TimeSpan LongLived = TimeSpan.FromDays(30);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(silo.AlertSeconds), clock);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                var targets = (await grains.Alerting().Get().WaitAsync(stoppingToken)).Targets.Values;
                await Task.WhenAll(targets.Select(target => grains.GetGrain<IDeliveryGrain>(target.Id).Tick()));
                var facts = new ServerFacts(Environment.MachineName, BackupVerbs.Last(silo), await Ends(stoppingToken));
                await grains.GetGrain<IWatchGrain>(0).Tick(facts, timer.Period);
            }
            catch (Exception failure) when (!stoppingToken.IsCancellationRequested)
            {
                LogNotTicked(failure.Message);
            }
        }
    }

    // The installation's own keys have no end.
    private async Task<Dictionary<string, DateTimeOffset>> Ends(CancellationToken stopping)
    {
        await using var scope = scopes.CreateAsyncScope();
        var (now, tokens) = (clock.GetUtcNow(), scope.ServiceProvider.GetRequiredService<AccountsDb>().PersonalTokens.AsNoTracking());
        var ends = (await tokens.Where(token => token.LastUsedAt != null).ToListAsync(stopping))
            .Where(token => token.ExpiresAt - token.CreatedAt >= LongLived && now - token.LastUsedAt < LongLived)
            .ToDictionary(token => $"Token '{token.Name}' ({token.Id})", token => token.ExpiresAt);
        if (tls?.Current(scope.ServiceProvider.GetRequiredService<ILogger<TlsFiles>>()).TargetCertificate is { } certificate)
        {
            ends[$"The certificate of NannyOrleans on {Environment.MachineName}"] = certificate.NotAfter.ToUniversalTime();
        }

        return ends;
    }

    [LoggerMessage(5701, LogLevel.Warning, "Alerts and notifications could not go on, retrying: {Reason}", EventName = "AlertsNotTicked")]
    private partial void LogNotTicked(string reason);
}
