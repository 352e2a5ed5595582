using System.Text.Json.Serialization;

namespace NannyOrleans.Protocol.Protections;

/// <summary>
/// A configured probe: one of <c>url</c>, <c>port</c> and <c>command</c>. Connections go to the guest itself, whatever the URL's host.
/// </summary>
public sealed record Probe
{
    /// <summary>An http or https address to get. Its certificate is a probe of its own.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Url { get; init; }

    /// <summary>The status that the address must answer with; else any below 400.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Status { get; init; }

    /// <summary>Text that the first MiB of the answer must contain.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Text { get; init; }

    /// <summary>A TCP port that must take a connection.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Port { get; init; }

    /// <summary>A shell command that must exit with 0 within ten seconds, run as root in the guest.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Command { get; init; }

    /// <summary>Its name in the evidence.</summary>
    public override string ToString() => this switch
    {
        { Command: not null } => $"command {Command}",
        { Port: not null } => $"connection to port {Port}",
        _ => string.Concat(Url, Status is null ? null : $" with status {Status}", Text is null ? null : $" with '{Text}'"),
    };

    internal static string? Problem(Probe? probe) => probe switch
    {
        { Url: { } url, Port: null, Command: null } when !IsAddress(url) =>
            "A url is like http://localhost:8080/health, without a password.",
        { Status: < 100 or > 599 } => "A status must be from 100 to 599.",
        { Port: < 1 or > 65535 } => "A port must be from 1 to 65535.",
        { Text.Length: 0 or > 200 } => "A text must have 1 to 200 characters.",
        { Command: { } line } when line.Length is 0 or > 500 || line.Any(char.IsControl) =>
            "A command is one line of up to 500 characters.",
        { Url: not null, Port: null, Command: null } => null,
        { Url: null, Status: null, Text: null } when (probe.Port is null) != (probe.Command is null) => null,
        _ => "Each probe has one of url, port and command; status and text go with a url.",
    };

    private static bool IsAddress(string url) =>
        url.Length <= 500 && Uri.TryCreate(url, UriKind.Absolute, out var address)
            && address is { Scheme: "http" or "https", UserInfo: "" };
}

/// <summary>What one probe found.</summary>
/// <param name="Name">Such as <c>unit nginx.service</c> or <c>tcp port 443</c>.</param>
/// <param name="Problem">What is wrong; null when it passed.</param>
public sealed record ProbeResult(string Name, string? Problem = null)
{
    /// <summary>The probe that the guest runs and takes commands. When it fails, the others say nothing.</summary>
    public const string Guest = "guest";

    /// <summary>The name of the probe that only a guest with a NannyOrleans server has.</summary>
    public const string Server = "NannyOrleans server";

    /// <summary>The name under which an update of an image or application that did not finish counts as a failed probe.</summary>
    public const string Application = "application";

    /// <summary>What the name of the probe of a container of Docker or Podman begins with.</summary>
    public const string Container = "container ";

    /// <summary>What the name of the probe that a port answers HTTP begins with. The port follows.</summary>
    public const string Site = "site on port ";

    /// <summary>The probe that the guest's own name server answers.</summary>
    public const string NameServer = "name server";

    /// <summary>What to expect of it; null for a probe that stays as it is unless somebody changes the guest.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ProbeKind? Kind { get; init; }

    /// <summary>Of a port: the probe of the unit that listens on it, or <c>process NAME</c>; null when not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Owner { get; init; }

    /// <summary>
    /// Changes when a unit or the process of a port is started again, or when the guest's settings for names change; null when not known.
    /// Of a site or name server: how it has answered, so that it is asked in the same way again.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Run { get; init; }

    /// <summary>Says the first of some failures in one line.</summary>
    public static string Summary(IReadOnlyList<ProbeResult> failed)
    {
        var first = string.Join("; ", failed.Take(3).Select(InWords));
        return failed.Count > 3 ? $"{first}; {failed.Count - 3} more" : first;
    }

    /// <summary>The name of the probe that a service can start. It fails from a failed restart until the service has started anew.</summary>
    public static string StartOf(string service) => Start + service;

    /// <summary>For a name of <see cref="StartOf"/>, that of the probe of its unit; null for any other.</summary>
    public static string? UnitOfStart(string name) =>
        name.StartsWith(Start, StringComparison.Ordinal) ? $"unit {name[Start.Length..]}.service" : null;

    private static string InWords(ProbeResult failed) => (failed.Name.Split(' '), failed.Problem) switch
    {
        (["tcp", "port", var port], Gone) => $"port {port} stopped answering",
        (["udp", "port", var port], Gone) => $"UDP port {port} was closed",
        (["unit", var unit], Gone) => $"{unit} stopped running",
        (["unit", var unit], { } problem) when problem.StartsWith("failed", StringComparison.Ordinal) => $"{unit} {problem}",
        (["container", _], Gone) => $"{failed.Name} stopped running",
        (["container", _], "failed: unhealthy") => $"{failed.Name} is unhealthy",
        (["container", _], { } problem) when problem.StartsWith("failed", StringComparison.Ordinal) => $"{failed.Name} {problem}",
        (["Docker", "engine"], Gone) => "the Docker engine stopped running",
        (["site", "on", "port", _] or ["name", "server"], { } problem) when problem.Split(' ') is ["status", var status] =>
            $"the {failed.Name} answers {status}",
        (["site", "on", "port", _] or ["name", "server"], _) => $"the {failed.Name} stopped answering",
        (["IPv4" or "IPv6", "forwarding"], _) => $"{failed.Name} is off",
        (["default", "route"], Gone) => "the default route is gone",
        ([Guest], var problem) => $"the machine does not answer ({problem})",
        _ => $"{failed.Name}: {failed.Problem}",
    };

    /// <summary>The problem of a port, unit or route that was there before and is not now.</summary>
    public const string Gone = "gone";

    private const string Start = "start of ";
}

/// <summary>Why a probe may change without an update.</summary>
[JsonConverter(typeof(WireEnumConverter<ProbeKind>))]
public enum ProbeKind
{
    /// <summary>A unit that is not enabled, or starts on demand. It may end, but should not fail.</summary>
    [JsonStringEnumMemberName("on-demand")]
    OnDemand,

    /// <summary>A one-shot unit that sets something up. Nothing of it runs.</summary>
    [JsonStringEnumMemberName("one-shot")]
    OneShot,

    /// <summary>A unit that was starting, or that systemd had restarted shortly before; and the ports of such a unit.</summary>
    [JsonStringEnumMemberName("restless")]
    Restless,

    /// <summary>A port that the kernel or the C library may have picked.</summary>
    [JsonStringEnumMemberName("picked")]
    Picked,

    /// <summary>It needs another machine: a name server or a DHCP server.</summary>
    [JsonStringEnumMemberName("outside")]
    Outside,
}
