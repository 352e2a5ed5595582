using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Operations;

/// <summary>Some damage of a release upgrade can only be repaired on the new release. So a person can choose to keep it.</summary>
public static class UpgradeRepairs
{
    /// <summary>The name of the choice.</summary>
    public const string Choice = "Keep it if it is unhealthy";

    /// <summary>The advice after an upgrade that was rolled back.</summary>
    public const string TryAgain = $"Remove the cause, or choose \"{Choice}\" and repair it after the upgrade. "
        + "\"Try again\" under Release upgrades releases the hold, and makes a new plan.";

    private const string InWarning = $"A rollback would come before that repair. So choose \"{Choice}\" (--keep-if-worse).";
    private const string InFailure = $"To repair it yourself, upgrade with \"{Choice}\":";

    /// <summary>The protection of a request with the choice. The snapshot or backup is made all the same.</summary>
    public static Protection Keeping => new() { Rollback = RollbackRule.Never };

    /// <summary>True for a warning of something that may make the container worse, and whose cure needs the new release.</summary>
    public static bool IsCuredAfterwards(Obstacle obstacle) =>
        obstacle is { Blocks: false, Code: "php-in-web-server" or "python" or "dovecot" or "rabbitmq" };

    /// <summary>True for the failure of a release upgrade that was rolled back.</summary>
    public static bool IsNamedIn(Refusal failure) =>
        failure.Code is JobCode.RolledBack && failure.Message.Contains(InFailure, StringComparison.Ordinal);

    /// <summary>Adds the choice to the cure of an obstacle that needs it.</summary>
    internal static Obstacle WithChoice(Obstacle obstacle) =>
        IsCuredAfterwards(obstacle) ? obstacle with { Cure = $"{obstacle.Cure} {InWarning}" } : obstacle;

    /// <summary>Adds the choice to the message of an upgrade that was rolled back.</summary>
    internal static string WithChoice(string message, string container) =>
        $"{message} {InFailure} nannyctl release-upgrade start {container} --again --keep-if-worse";
}
