using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Notifications;

/// <summary>Where messages go. Its <c>url</c> and <c>secret</c> are never shown again, and stay when they are left out.</summary>
public sealed record NotificationTarget
{
    /// <summary>The kinds, each with the fields that it needs.</summary>
    public static readonly IReadOnlyDictionary<string, string[]> Kinds = new Dictionary<string, string[]>
    {
        ["mail"] = ["to", "server"],
        ["ntfy"] = ["url"],
        ["proxmox"] = [],
        ["gotify"] = ["url", "secret"],
        ["slack"] = ["url"],
        ["discord"] = ["url"],
        ["teams"] = ["url"],
        ["matrix"] = ["url", "secret", "to"],
        ["telegram"] = ["secret", "to"],
        ["webhook"] = ["url"],
        ["sendmail"] = ["to"],
    };

    /// <summary>
    /// <c>mail</c>, <c>sendmail</c>, <c>proxmox</c>, <c>webhook</c>, <c>ntfy</c>, <c>gotify</c>, or a chat service by its name.
    /// </summary>
    public string? Kind { get; init; }

    /// <summary>The topic, server or webhook.</summary>
    public string? Url { get; init; }

    /// <summary>The password, token, or key for a webhook's signature and template.</summary>
    public string? Secret { get; init; }

    /// <summary>Mail addresses with commas, a Matrix room's id, a Telegram chat's id, or the cluster for <c>proxmox</c>.</summary>
    public string? To { get; init; }

    /// <summary>A mail's sender; else the user, else the first recipient.</summary>
    public string? From { get; init; }

    /// <summary>The SMTP server as <c>host</c> or <c>host:port</c>; port 587 without one.</summary>
    public string? Server { get; init; }

    /// <summary><c>starttls</c>, <c>tls</c> or <c>none</c>; without it TLS on port 465, none on loopback, else STARTTLS.</summary>
    public string? Security { get; init; }

    /// <summary>The user at the SMTP or ntfy server.</summary>
    public string? User { get; init; }

    /// <summary>
    /// A webhook's own JSON, with <c>{{message}}</c>, <c>{{title}}</c>, <c>{{text}}</c>, <c>{{severity}}</c>, <c>{{since}}</c>,
    /// <c>{{server}}</c>, <c>{{link}}</c>, <c>{{id}}</c>, and <c>{{secret}}</c> for a key that belongs in the body.
    /// </summary>
    public string? Template { get; init; }

    /// <summary>This server's address for links; else the one that the target was saved through.</summary>
    public string? Dashboard { get; init; }

    /// <summary>
    /// The only certificate authorities that are trusted for this target, as PEM. Left out, it stays; an empty text removes it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CaCertificate { get; init; }

    /// <summary>
    /// The SHA-256 fingerprint of the only certificate that is trusted for this target. Left out, it stays; an empty text removes it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Fingerprint { get; init; }

    /// <summary>The number of a topic in a Telegram forum. Left out, it stays; an empty text removes it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Topic { get; init; }

    /// <summary>
    /// The name in the greeting to the SMTP server; else this machine's full name, else its address. Left out, it stays; an empty
    /// text removes it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Helo { get; init; }
}

/// <summary>A target as it is stored.</summary>
/// <param name="Id">Names its deliveries, which a later target of the same name does not inherit.</param>
/// <param name="Shown">Its fields without the secrets.</param>
/// <param name="Host">The host of its address, to know it by.</param>
/// <param name="Sealed">All its fields, encrypted with the installation's key.</param>
/// <param name="From">The last notice before it was made.</param>
public sealed record StoredTarget(string Id, NotificationTarget Shown, string? Host, string Sealed, long From);

/// <summary>What a target has answered.</summary>
/// <param name="Delivered">Whether it has taken the message.</param>
/// <param name="Answer">Its own answer, or why there is none.</param>
public sealed record SendResult(bool Delivered, string Answer)
{
    /// <summary>Why it has not taken the message. Missing means that it may work later.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SendFailure? Failure { get; init; }

    /// <summary>How long the service has asked to wait before the next try.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? RetryAfterSeconds { get; init; }

    /// <summary>True when the service has taken the message for later work, and will not say how that ends.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? OnlyAccepted { get; init; }

    /// <summary>The result as one line for people.</summary>
    public string InWords() => this switch
    {
        { Delivered: false } => $"Not delivered: {Answer}",
        { OnlyAccepted: true } => $"Accepted: {Answer}",
        _ => $"Delivered: {Answer}",
    };

    /// <summary>The SHA-256 fingerprint of the certificate that the target has shown, if that was not trusted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Fingerprint { get; init; }
}
