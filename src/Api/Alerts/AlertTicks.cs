using Microsoft.EntityFrameworkCore;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Recurring;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Backups;
using NannyOrleans.Silo.Heartbeats;

namespace NannyOrleans.Api.Alerts;

/// <summary>Keeps alerts and deliveries going. Every API process does so; the grains make it happen once.</summary>
internal sealed class AlertTicks(
    SiloOptions silo, IGrainFactory grains, IServiceScopeFactory scopes, Passes passes, HeartbeatStatus heartbeat, TlsFiles? tls = null)
    : RecurringService(ServerAlerts.SearchPass, passes)
{
    // A token that was made for less is meant to end.
    private static readonly TimeSpan LongLived = TimeSpan.FromDays(30);

    protected override TimeSpan Period => TimeSpan.FromSeconds(silo.AlertSeconds);

    protected override bool WaitsFirst => true;

    protected override async Task Pass(CancellationToken stopping)
    {
        var targets = (await grains.Alerting().Get().WaitAsync(stopping)).Targets.Values;
        await Task.WhenAll(targets.Select(target => grains.GetGrain<IDeliveryGrain>(target.Id).Tick()));

        var backedUpAt = BackupVerbs.Last(silo);
        var ends = await Ends(stopping);
        var facts = new ServerFacts(Environment.MachineName, backedUpAt, ends)
        {
            FailingPasses = Passes.Failing(),
            HeartbeatProblem = heartbeat.Last.CallProblem,
            IsBackupSkipped = BackupMarks.IsSkipped(silo),
            CertificateProblem = tls?.Problem,
        };
        var watch = grains.GetGrain<IWatchGrain>(0);
        await watch.Tick(facts, Period);

        // Nobody waits for a search, so this is how the last one went.
        var lastSearch = await watch.Status().WaitAsync(stopping);
        if (lastSearch.Problem is { } problem)
        {
            throw new InvalidOperationException(problem);
        }
    }

    // The installation's own keys have no end.
    private async Task<Dictionary<string, DateTimeOffset>> Ends(CancellationToken stopping)
    {
        await using var scope = scopes.CreateAsyncScope();
        var now = Clock.GetUtcNow();
        var tokens = scope.ServiceProvider.GetRequiredService<AccountsDb>().PersonalTokens.AsNoTracking();
        var used = await tokens.Where(token => token.LastUsedAt != null).ToListAsync(stopping);
        var ends = used
            .Where(token => token.ExpiresAt - token.CreatedAt >= LongLived && now - token.LastUsedAt < LongLived)
            .ToDictionary(token => $"Token '{token.Name}' ({token.Id})", token => token.ExpiresAt);
        if (tls?.Current(scope.ServiceProvider.GetRequiredService<ILogger<TlsFiles>>())?.TargetCertificate is { } certificate)
        {
            ends[$"The certificate of NannyOrleans on {Environment.MachineName}"] = certificate.NotAfter.ToUniversalTime();
        }

        return ends;
    }
}
