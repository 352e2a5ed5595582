namespace NannyOrleans.Contracts.Settings;

/// <summary>What <c>GET /api/server/install-line</c> answers.</summary>
/// <param name="Server">The address at which the host will reach the server.</param>
/// <param name="HasPackages">Whether the server has the agent's package. If not, <paramref name="Line"/> has several commands.</param>
/// <param name="Line">What root runs on a host. With packages, more options of <c>install.sh</c> can be added at its end.</param>
/// <param name="WgetLine">The same for a host without curl; null without packages.</param>
/// <param name="Authority">The fingerprint of the authority that the line pins; null when it pins none.</param>
/// <param name="Warning">Why the line may not work, or is not safe; null when there is no such reason.</param>
public sealed record InstallLineView(string Server, bool HasPackages, string Line, string? WgetLine, string? Authority, string? Warning);
