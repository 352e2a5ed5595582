using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Notifications;

namespace NannyOrleans.Api.Dashboard.Pages.Alerts;

/// <summary>Rules in a line, and the form of each kind of target.</summary>
internal static class AlertWords
{
    public static readonly (string Kind, string Title, (string Path, string Label, string? Hint)[] Fields)[] Targets =
    [
        ("mail", "Email", [To, ("server", "SMTP server", "Such as smtp.example.org or mail.lan:25"), ("user", "User", "If it needs one"),
            ("secret", "Password", null), ("from", "From", "Empty: the user, else the recipient")]),
        ("ntfy", "ntfy",
            [("url", "Topic address", "Such as https://ntfy.sh/a-name-nobody-guesses"),
                ("secret", "Token", "If it needs one. With a user: the password"), ("user", "User", "Empty with a token")]),
        ("proxmox", "Through Proxmox", [("to", "Cluster", "Empty if there is one. Notifications arrive there as system-mail.")]),
        ("gotify", "Gotify", [("url", "Server address", null), ("secret", "Application token", null)]),
        ("slack", "Slack", [Hook]),
        ("discord", "Discord", [Hook]),
        ("teams", "Teams", [Hook]),
        ("matrix", "Matrix",
            [("url", "Homeserver address", null), ("secret", "Access token", null), ("to", "Room id", "Such as !abc:example.org")]),
        ("telegram", "Telegram", [("secret", "Bot token", null), ("to", "Chat id", "Or the link to a message in the chat")]),
        ("webhook", "Webhook",
            [
                Hook, ("secret", "Key", "For an HMAC, and for {{secret}} in your JSON"),
                ("template", "Own JSON", """Such as {"text": "{{title}}"}. Write {{secret}} for the key"""),
            ]),
        ("sendmail", "sendmail", [("to", "To", "The packaged service can't run sendmail: there, use Email with the server localhost")]),
    ];

    /// <summary>How mail is encrypted on its way to the SMTP server.</summary>
    public static readonly (string, string)[] Encryptions =
        [("", "Required, as the port says"), ("starttls", "STARTTLS"), ("tls", "TLS"), ("none", "None")];

    private static (string, string, string?) To => ("to", "To", "Addresses, with commas");

    private static (string, string, string?) Hook => ("url", "Webhook address", null);

    public static string OfRule(NotificationRule rule)
    {
        var what = rule.Severity switch
        {
            AlertLevel.Warning => "Warnings and errors",
            AlertLevel.Error => "Errors",
            _ => "All alerts",
        };
        var which = List(" of the kinds ", rule.Kinds) + List(" of ", rule.Clusters) + List(" in ", rule.Groups);
        var where = List(string.Empty, rule.Targets) ?? "all targets";
        var when = rule.Digest is null ? " at once" : $" in a digest with updates and compliance: {rule.Digest}";
        var how = rule switch
        {
            { Digest: not null } => null,
            { Quiet: true } => ", if something is down or needs a decision",
            { GroupRecoveries: true } => ", with grouped recoveries",
            _ => null,
        };
        return $"{what}{which} go to {where}{when}{how}.";
    }

    /// <summary>A name that is not taken, so that nobody has to think of one.</summary>
    public static string Free(string name, IEnumerable<string> taken) =>
        Enumerable.Range(2, AlertSettings.MaxCount).Select(number => $"{name}-{number}").Prepend(name).Except(taken).First();

    private static string? List(string lead, IReadOnlyList<string>? names) => names is [_, ..] ? lead + string.Join(", ", names) : null;
}
