namespace NannyOrleans.Protocol;

/// <summary>
/// How far the server's data has come. An agent keeps the latest mark and presents it when it connects, so a server whose data has gone
/// back in time finds out before it sends any work.
/// </summary>
/// <param name="Value">Signed by the server, and opaque to the agent.</param>
/// <param name="RewoundAt">When the server last found that its data had gone back; null if it never has.</param>
public sealed record DataMark(string Value, DateTimeOffset? RewoundAt)
{
    /// <summary>The header in which an agent presents <see cref="Value"/>. Only agents that send it are given marks.</summary>
    public const string Header = "Nanny-Data-Mark";

    /// <summary>The header's value for an agent that has no mark yet.</summary>
    public const string None = "none";

    /// <summary>True when the value is safe to send in a header.</summary>
    public bool IsSound() =>
        Value is { Length: > 0 and <= 200 } && Value.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.');
}
