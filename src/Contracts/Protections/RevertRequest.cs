using System.Text.Json.Serialization;

namespace NannyOrleans.Contracts.Protections;

/// <summary>What <c>POST /api/agents/{id}/revert</c> takes.</summary>
public sealed record RevertRequest
{
    /// <summary>The ID of the update's task. Default: the newest update that can be reverted and has the named packages.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Update { get; init; }

    /// <summary>The packages to revert, together with whatever must match their versions. Default: all of the update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Packages { get; init; }

    /// <summary>Whether to revert even if the update may have migrated data, which the old version may not be able to use.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Force { get; init; }
}
