using System.Globalization;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace NannyOrleans.Silo.Health;

/// <summary>Names a machine's clock that was set: what was late or too early by that has its reason here.</summary>
internal sealed class ClockCheck(TimeProvider clock) : IHealthCheck
{
    private static readonly TimeSpan Least = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Said = TimeSpan.FromMinutes(10);

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(Look());

    private HealthCheckResult Look()
    {
        var now = clock.GetUtcNow();
        return clock switch
        {
            SteadyClock { Ahead: var ahead } when ahead > Least => HealthCheckResult.Degraded("This machine's clock was set back. The server's own clock runs slowly until the two agree again."),
            SteadyClock { Forward: { } set } when now - set.At < Said => HealthCheckResult.Degraded(
                string.Create(CultureInfo.InvariantCulture, $"This machine's clock was set forward by {set.By.TotalMinutes:0} min at {set.At:HH:mm} UTC.")),
            _ => HealthCheckResult.Healthy(),
        };
    }
}
