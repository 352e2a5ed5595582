using MimeKit;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Notifications;

namespace NannyOrleans.Silo.Notifications;

/// <summary>Checks a target with the parsers that sending uses.</summary>
internal static class TargetFields
{
    /// <summary>The first wrong field as a refusal's code, with its cure; null when all are right.</summary>
    public static Refusal? Problem(NotificationTarget target)
    {
        if (!NotificationTarget.Kinds.TryGetValue(target.Kind ?? string.Empty, out var needed))
        {
            return new("kind", $"It must be one of {string.Join(", ", NotificationTarget.Kinds.Keys)}.");
        }

        var (isMail, fields) = (target.Kind is "mail" or "sendmail", new Dictionary<string, string?>
        {
            ["url"] = target.Url,
            ["secret"] = target.Secret,
            ["to"] = target.To,
            ["from"] = target.From,
            ["server"] = target.Server,
            ["user"] = target.User,
            ["dashboard"] = target.Dashboard,
        });
        return target switch
        {
            _ when Array.Find(needed, name => string.IsNullOrWhiteSpace(fields[name])) is { } name => new(name, $"{target.Kind} needs it."),
            _ when fields.FirstOrDefault(one => one.Value is { } text && (text.Length > 2000 || text.Any(char.IsControl)))
                .Key is { } name =>
                new(name, "It must be one line of up to 2000 characters."),
            { Url: { } url } when Web(url) is null => new("url", "It must be an http or https address, without a password."),
            { Kind: "ntfy" } when Web(target.Url)!.AbsolutePath is "/" =>
                new("url", "It must end with the topic: https://ntfy.sh/my-topic."),
            _ when Web(target.Dashboard) is not { AbsoluteUri.Length: <= 200 } =>
                new("dashboard", "It must be like https://nanny.example.org."),
            { Server: { } server } when Mails.ServerOf(server) is null => new("server", "It must be like smtp.example.org or mail.lan:25."),
            { Security: not (null or "starttls" or "tls" or "none") } => new("security", "It must be starttls, tls or none."),
            { User: not null, Secret: null } => new("secret", "A user needs a password."),
            { To: { } to } when isMail && Mails.Recipients(to) is [] => new("to", "It must be mail addresses, with commas between them."),
            { From: { } from } when !MailboxAddress.TryParse(from, out _) => new("from", "It must be a mail address."),
            { Template: { } template } when template.Length > 10_000 || !WebRequests.IsTemplate(template) => new(
                "template",
                "It must be JSON of up to 10,000 characters, with {{title}}, {{text}}, {{severity}}, {{link}} or {{id}} in its strings."),
            _ => null,
        };
    }

    private static Uri? Web(string? text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var address) && address is { Scheme: "http" or "https", UserInfo: "" } ? address : null;
}
