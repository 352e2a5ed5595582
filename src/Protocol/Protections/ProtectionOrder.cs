using System.Text.Json.Serialization;

namespace NannyOrleans.Protocol.Protections;

/// <summary>A guest's protection as a job carries it.</summary>
/// <param name="Policy">The fields of all its scopes.</param>
/// <param name="Owner">Who asked.</param>
public sealed record ProtectionOrder(Protection Policy, string Owner)
{
    /// <summary>The guest's address, for probes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Address { get; init; }

    /// <summary>True for a VM in which its host may run no command.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool FromOutside { get; init; }

    /// <summary>For a job that follows an update: the probes before that update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ProbeResult>? Before { get; init; }
}
