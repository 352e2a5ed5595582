using System.Text.Json.Serialization;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Domain.HostUpgrades;

/// <summary>What the last upgrade check says about a host as it is now.</summary>
/// <param name="Verdict">The verdict.</param>
/// <param name="Reason">Why it is not known, and what helps; null when it is known.</param>
/// <param name="Result">The result, while it still describes the host; null otherwise. It can be a part of one.</param>
public sealed record HostReadiness(UpgradeVerdict Verdict, string? Reason = null, UpgradeCheckResult? Result = null)
{
    /// <summary>How long a result counts. Quorum, guests and pending updates change every day.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromHours(24);

    /// <summary>Judges a host by its newest check, which is null when it has none.</summary>
    public static HostReadiness Of(NodeView host, OperationRecord? check, DateTimeOffset now)
    {
        if (host.Status is NodeStatus.NoAgent)
        {
            return Unknown("It has no agent. Connect it first.");
        }

        if (!host.IsReporting)
        {
            return Unknown("It does not report.");
        }

        if (check?.UpgradeCheck is not { } made)
        {
            return Unknown("It has not been checked yet.");
        }

        if (UpgradeChecks.IsUnderWay(check, now))
        {
            return new(UpgradeVerdict.Running);
        }

        // By the server's clock, and from the request on: a report that arrives late is not new.
        if (WhyOutdated(host, made, now - check.CreatedAt) is { } outdated)
        {
            return Unknown(outdated);
        }

        if (check.Status is not OperationStatus.Succeeded || made.Result is not { Failures: { } failures, Warnings: { } warnings })
        {
            return new(UpgradeVerdict.Unknown, check.Failure?.Message ?? "Its check has not ended. Check it again.", made.Result);
        }

        if (failures > 0)
        {
            return new(UpgradeVerdict.Failures, Result: made.Result);
        }

        return new(warnings > 0 ? UpgradeVerdict.Warnings : UpgradeVerdict.Passed, Result: made.Result);
    }

    private static string? WhyOutdated(NodeView host, UpgradeCheck made, TimeSpan age)
    {
        if (host.PveVersion is null)
        {
            return "Its version of Proxmox VE is not known.";
        }

        if (host.PveVersion != made.PveVersion)
        {
            return "Its version of Proxmox VE has changed since its last check. Check it again.";
        }

        if (host.Host?.KernelRunning != made.Kernel)
        {
            return "It runs another kernel than at its last check. Check it again.";
        }

        return age.Duration() > MaxAge ? "Its last check is more than a day old. Check it again." : null;
    }

    private static HostReadiness Unknown(string reason) => new(UpgradeVerdict.Unknown, reason);
}

/// <summary>How a host stands with Proxmox's upgrade check, in the order of lists.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<UpgradeVerdict>))]
public enum UpgradeVerdict
{
    /// <summary>It has failures, and must not be upgraded.</summary>
    [JsonStringEnumMemberName("failures")]
    Failures,

    /// <summary>There is no result that counts.</summary>
    [JsonStringEnumMemberName("unknown")]
    Unknown,

    /// <summary>Its check waits or runs.</summary>
    [JsonStringEnumMemberName("running")]
    Running,

    /// <summary>It has warnings, and no failure.</summary>
    [JsonStringEnumMemberName("warnings")]
    Warnings,

    /// <summary>It has no failure and no warning.</summary>
    [JsonStringEnumMemberName("passed")]
    Passed,
}
