using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Tasks;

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
    public static FailedInstallations Of(IEnumerable<Machine> troubled, IEnumerable<JsonObject> rollbacks, DateTimeOffset now)
    {
        var failed = new List<string>();
        var rolledBack = new List<string>();
        var rollbackFailed = new List<string>();
        string? task = null;
        foreach (var machine in troubled)
        {
            var names = Listing.Plain(machine.Row["install_failure"]?["code"]) switch
            {
                null => null,
                "rolled-back" => rolledBack,
                "rollback-failed" => rollbackFailed,
                _ => failed,
            };
            names?.Add(machine.Name);
            if (names is not null && JsonNode.DeepEquals(machine.Row["install_failure"], machine.Row["update_failure"]))
            {
                task ??= Listing.Plain(machine.Row["update_operation"]);
            }
        }

        var recent = rollbacks.Where(row => now - Times.Read(row["completed_at"]) < Lately).Select(row => new TaskSeen(row));
        foreach (var rollback in recent.DistinctBy(rollback => rollback.Machine))
        {
            if (rollback.IsGood)
            {
                rolledBack.Add(rollback.Name);
            }
            else if (rollback.Status is "failed")
            {
                rollbackFailed.Add(rollback.Name);
            }
        }

        return new(failed, [.. rolledBack.Distinct()], [.. rollbackFailed.Distinct()]) { Task = task };
    }
}
