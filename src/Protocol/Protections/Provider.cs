using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Protocol.Protections;

/// <summary>A guest that another guest depends on, as the server knew it when it sent the dependent's job.</summary>
/// <param name="Vmid">Its ID in the dependent's cluster.</param>
/// <param name="Name">Its name, for messages.</param>
public sealed record Provider(Vmid Vmid, string Name)
{
    /// <summary>The most providers in one job.</summary>
    public const int MaxCount = 50;

    /// <summary>True when the dependent, or a guest in between, opens TCP connections to it, as to a database.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsBackend { get; init; }

    /// <summary>True when the same run has updated or rebooted it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WasChanged { get; init; }

    /// <summary>True while it is being updated or rebooted, or while its last update still waits for its second health check.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsChanging { get; init; }

    /// <summary>True while it is marked as failing its health checks.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsFailing { get; init; }
}
