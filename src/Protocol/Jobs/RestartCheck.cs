using System.Text.Json.Serialization;

namespace NannyOrleans.Protocol.Jobs;

/// <summary>The order to look into a machine just before its restart, and to leave it running if something would not come back.</summary>
/// <param name="Never">Names and globs of services. While one of them runs, the machine is not restarted.</param>
public sealed record RestartCheck(IReadOnlyList<string> Never)
{
    /// <summary>True when the server knows that it runs in this machine, so that its own process is no obstacle.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AllowsServer { get; init; }
}
