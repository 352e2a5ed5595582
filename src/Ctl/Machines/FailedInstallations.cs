using NannyOrleans.Contracts.Operations;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Ctl.Machines;

/// <summary>The machines whose last installation went wrong, by name.</summary>
/// <param name="Failed">Those where it failed and was not undone.</param>
/// <param name="RolledBack">Those where it was undone, by itself or by a person within the last day.</param>
/// <param name="RollbackFailed">Those that could not go back.</param>
internal sealed record FailedInstallations(
    IReadOnlyList<string> Failed, IReadOnlyList<string> RolledBack, IReadOnlyList<string> RollbackFailed)
{
    private static readonly TimeSpan Lately = TimeSpan.FromDays(1);

    /// <summary>The task that has the cause of one of them; null when the server has named none.</summary>
    public string? Task { get; init; }

    /// <summary>Sorts machines with a failure, and the newest rollbacks.</summary>
    /// <param name="troubled">The machines whose last check or installation has failed.</param>
    /// <param name="rollbacks">The rollbacks, newest first.</param>
    /// <param name="now">The clock.</param>
    public static FailedInstallations Of(IEnumerable<Machine> troubled, IEnumerable<OperationView> rollbacks, DateTimeOffset now)
    {
        var failed = new List<string>();
        var rolledBack = new List<string>();
        var rollbackFailed = new List<string>();
        string? task = null;
        foreach (var machine in troubled)
        {
            var names = machine.Row.InstallFailure?.Code switch
            {
                null => null,
                JobCode.RolledBack => rolledBack,
                JobCode.RollbackFailed => rollbackFailed,
                _ => failed,
            };
            names?.Add(machine.Name);
            if (names is not null && machine.Row.InstallFailure == machine.Row.UpdateFailure)
            {
                task ??= machine.Row.UpdateOperation;
            }
        }

        var recent = rollbacks.Where(rollback => now - rollback.CompletedAt < Lately);
        foreach (var rollback in recent.DistinctBy(rollback => rollback.AgentId))
        {
            if (rollback.Status is OperationStatus.Succeeded or OperationStatus.Failed && failed is [])
            {
                task ??= $"{rollback.Id}";
            }

            if (rollback.Status is OperationStatus.Succeeded)
            {
                rolledBack.Add(rollback.Name);
            }
            else if (rollback.Status is OperationStatus.Failed)
            {
                rollbackFailed.Add(rollback.Name);
            }
        }

        return new(failed, [.. rolledBack.Distinct()], [.. rollbackFailed.Distinct()]) { Task = task };
    }
}
