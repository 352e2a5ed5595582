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
        _ => "Each health check has one of url, port and command; status and text go with a url.",
    };

    private static bool IsAddress(string url) =>
        url.Length <= 500 && Uri.TryCreate(url, UriKind.Absolute, out var address)
            && address is { Scheme: "http" or "https", UserInfo: "" };
}

/// <summary>The result of one health check, as agents send it and tasks store it. Only <c>CheckText</c> interprets its texts.</summary>
/// <param name="Name">Such as <c>unit nginx.service</c> or <c>tcp port 443</c>.</param>
/// <param name="Problem">What is wrong; null when it passed.</param>
public sealed record ProbeResult(string Name, string? Problem = null)
{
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

    /// <summary>The HTTP status of a site, after redirects within the machine; null from an older agent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Status { get; init; }

    /// <summary>The number of rules in a firewall chain; null for any other check.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Rules { get; init; }

    /// <summary>True for a port that the network can reach, and not only the machine itself.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPublic { get; init; }

    /// <summary>True for a port on which connections are waiting to be accepted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasBacklog { get; init; }

    /// <summary>True for a unit that was started by hand, so that no boot starts it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsManual { get; init; }

    /// <summary>True for a unit that has a TCP connection to a service on another machine.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsClient { get; init; }

    /// <summary>Of the check <c>guest</c>: one line for each limit that has left something unchecked; null from an older agent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Omitted { get; init; }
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
