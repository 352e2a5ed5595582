using System.Diagnostics.Metrics;
using Microsoft.Extensions.Hosting;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Grains.Telemetry;

namespace NannyOrleans.Grains.Alerts;

/// <summary>Counts the messages that targets have refused. Its series exist from the start, so that the first one is an increase.</summary>
public sealed class RefusedMessages(Instruments instruments) : IHostedService
{
    private const string Outcome = "nanny.notification.outcome";

    private long shortened;
    private long passedOver;

    /// <summary>A message has arrived in this form, and that is stored.</summary>
    public void Count(MessageForm form)
    {
        if (form is MessageForm.TitleAndLink)
        {
            Interlocked.Increment(ref shortened);
        }
        else if (form is MessageForm.Plain)
        {
            Interlocked.Increment(ref passedOver);
        }
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        instruments.Meter.CreateObservableCounter(
            "nanny.notifications.refused", Read, "{message}",
            "Messages that a target has refused, by nanny_notification_outcome: shortened or passed-over.");
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private IEnumerable<Measurement<long>> Read() =>
    [
        new(Interlocked.Read(ref shortened), KeyValuePair.Create<string, object?>(Outcome, "shortened")),
        new(Interlocked.Read(ref passedOver), KeyValuePair.Create<string, object?>(Outcome, "passed-over")),
    ];
}
