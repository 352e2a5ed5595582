using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Updates;

namespace NannyOrleans.Contracts.Protections;

/// <summary>What is known of a machine since its last protected update.</summary>
/// <param name="State"><c>worse</c>; <c>watched</c> until the second look; else <c>none</c>.</param>
/// <param name="Update">The update.</param>
/// <param name="Since">Since when it has this state.</param>
/// <param name="NextLookAt">When it is probed next.</param>
/// <param name="Probes">The probes in question.</param>
/// <param name="Problem">What is wrong with a machine that is worse.</param>
public sealed record AftercareView(
    string State, string? Update, DateTimeOffset? Since, DateTimeOffset? NextLookAt, IReadOnlyList<string> Probes, string? Problem)
{
    /// <summary>The newest installation whose failure is still open; null when there is none.</summary>
    public string? OpenFailure { get; init; }

    /// <summary>True when the health check after a run has found the problem, so its cause is probably in another guest.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAfterRun { get; init; }

    /// <summary>True while an automatic repair is due, or waits for the health check that confirms it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRepairing { get; init; }

    internal static AftercareView Of(MachineUpdates ledger)
    {
        AftercareView view = new("none", null, null, null, [], null);
        if (ledger.Watch is { } watch)
        {
            view = new(watch.IsUnhealthy ? "worse" : "watched", watch.Update.Value, watch.Since, watch.LookAt, watch.Probes, watch.Problem);
        }

        return view with
        {
            OpenFailure = UpdateLedger.OpenFailure(ledger)?.Operation.Value,
            IsRepairing = ledger.Watch is { IsRepairDue: true } or { IsRepaired: true },
            IsAfterRun = ledger.Watch is { IsAfterRun: true },
        };
    }
}
