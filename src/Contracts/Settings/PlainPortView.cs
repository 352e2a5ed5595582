namespace NannyOrleans.Contracts.Settings;

/// <summary>What <c>GET /api/server/plain-port</c> answers.</summary>
/// <param name="IsOpen">Whether other machines can use the server without encryption.</param>
/// <param name="IsClosed">Whether an administrator has closed the port. Both are false if only this machine reaches it.</param>
/// <param name="CanClose">Whether it is open, and this is a single server that has HTTPS.</param>
/// <param name="SecureAddress">The server's own HTTPS address, by the name that the caller uses; null when it has none.</param>
public sealed record PlainPortView(bool IsOpen, bool IsClosed, bool CanClose, string? SecureAddress);

/// <summary>The body of <c>POST /api/server/plain-port/close</c>.</summary>
public sealed record ClosePlainPortRequest
{
    /// <summary>The code of the refusal that <see cref="Force"/> overrides.</summary>
    public const string AgentsInTheWay = "agents-on-plain-port";

    /// <summary>Close it although agents use it, or are not connected.</summary>
    public bool Force { get; init; }

    /// <summary>For a page that asks for a person: the address in their browser. It must be the server's own HTTPS address.</summary>
    public string? Address { get; init; }
}
