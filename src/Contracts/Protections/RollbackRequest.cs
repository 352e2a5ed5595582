using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace NannyOrleans.Contracts.Protections;

/// <summary>What <c>POST /api/rollbacks</c> takes.</summary>
/// <param name="AgentId">The guest, by its id or any short form of it.</param>
/// <param name="To">The name of one of its restore points.</param>
public sealed record RollbackRequest([property: Required] string? AgentId = null, [property: Required] string? To = null) : IAudited
{
    /// <summary>
    /// When restoring a backup: whether the new guest replaces the old one in the backup jobs that name it by its ID. Otherwise no job is
    /// changed, and an alert stays open until you have done that.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? MoveBackupJobs { get; init; }

    /// <summary>
    /// The restore point's <c>last_change</c>, as it was when you decided. The rollback is refused if the guest has changed since then.
    /// Without it, the rollback is refused if the restore point's update has already been undone.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? LastChange { get; init; }

    string? IAudited.AuditTarget => AgentId;
}
