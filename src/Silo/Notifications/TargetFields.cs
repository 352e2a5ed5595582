using MimeKit;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Notifications;

namespace NannyOrleans.Silo.Notifications;

/// <summary>Checks a target with the parsers that sending uses.</summary>
internal static class TargetFields
{
    /// <summary>The server of a Telegram target that names none.</summary>
    public const string Telegram = "https://api.telegram.org";

    /// <summary>The target as it is stored, or a refusal with the first wrong field as its code.</summary>
    /// <param name="pasted">The fields as they were given.</param>
    /// <param name="old">The stored target of the same name and kind; null when there is none.</param>
    public static Outcome<NotificationTarget> Read(NotificationTarget pasted, NotificationTarget? old)
    {
        var read = Plain(pasted);
        if (read.IsRefused)
        {
            return read;
        }

        // An earlier release has stored the fields as they were pasted.
        var sent = read.Value;
        old = old is null ? null : PastedTarget.Read(old).Value ?? old;
        var target = WithoutEmpty(old is null ? sent : KeptFields.Fill(sent, old));
        var wrong = Problem(target);
        if (wrong is null && old is not null)
        {
            wrong = KeptFields.Exposed(sent, target, old);
        }

        if (wrong is not null)
        {
            return wrong;
        }

        return target;
    }

    /// <summary>Whether a target has a connection in which a certificate is shown.</summary>
    public static bool CanUseTls(NotificationTarget target) => target.Kind switch
    {
        "mail" => target.Security is not "none",
        "sendmail" or "proxmox" => false,
        _ => Web(target.Url)?.Scheme is not "http",
    };

    private static Outcome<NotificationTarget> Plain(NotificationTarget pasted)
    {
        var read = PastedTarget.Read(pasted);
        if (read.IsRefused)
        {
            return read;
        }

        var fingerprint = pasted.Fingerprint is null ? null : PastedTrust.Fingerprint(pasted.Fingerprint);
        var authorities = pasted.CaCertificate is null ? null : PastedTrust.Authorities(pasted.CaCertificate);
        if ((fingerprint?.Refusal ?? authorities?.Refusal) is { } wrong)
        {
            return wrong;
        }

        var helo = read.Value.Helo?.TrimEnd('.');
        return read.Value with
        {
            Fingerprint = fingerprint?.Value,
            CaCertificate = authorities?.Value,
            Helo = MailGreeting.LiteralOf(helo) ?? helo,
        };
    }

    private static NotificationTarget WithoutEmpty(NotificationTarget target)
    {
        static string? OrNull(string? text) => text is "" ? null : text;

        return target with
        {
            Url = target is { Kind: "telegram", Url: Telegram } ? null : target.Url,
            Fingerprint = OrNull(target.Fingerprint),
            CaCertificate = OrNull(target.CaCertificate),
            Topic = OrNull(target.Topic),
            Helo = OrNull(target.Helo),
        };
    }

    private static Refusal? Problem(NotificationTarget target)
    {
        if (!NotificationTarget.Kinds.TryGetValue(target.Kind ?? string.Empty, out var needed))
        {
            return new("kind", $"It must be one of {string.Join(", ", NotificationTarget.Kinds.Keys)}.");
        }

        var fields = PastedTarget.LinesOf(target).ToDictionary();
        var missing = Array.Find(needed, name => string.IsNullOrWhiteSpace(fields[name]));
        if (missing is not null)
        {
            return new(missing, $"{target.Kind} needs it.");
        }

        foreach (var (name, text) in fields)
        {
            if (text is not null && (text.Length > 2000 || text.Any(char.IsControl)))
            {
                return new(name, "It must be one line of up to 2000 characters.");
            }
        }

        return AddressProblem(target) ?? ServerProblem(target) ?? MailProblem(target) ?? TrustProblem(target) ?? UnusedProblem(target)
            ?? TemplateProblem(target);
    }

    private static Refusal? AddressProblem(NotificationTarget target)
    {
        if (target.Url is not null && Web(target.Url) is null)
        {
            return new("url", "It must be an http or https address, without a password.");
        }

        if (target.Kind is "ntfy" && !PastedTarget.IsNtfyTopic(Web(target.Url)!.Segments[^1].Trim('/')))
        {
            return new("url", "It must end with the topic, such as /my-topic. A topic has up to 64 letters, digits, - and _.");
        }

        if (Web(target.Dashboard) is not { AbsoluteUri.Length: <= 200 })
        {
            return new("dashboard", "It must be like https://nanny.example.org.");
        }

        return null;
    }

    private static Refusal? TrustProblem(NotificationTarget target)
    {
        if (target is { Fingerprint: not null, CaCertificate: not null })
        {
            return new("fingerprint", "A target has a fingerprint or a ca_certificate, not both. Remove one of them.");
        }

        if (TargetTrust.Of(target).IsOwn && !CanUseTls(target))
        {
            return new(
                target.Fingerprint is null ? "ca_certificate" : "fingerprint",
                "This target does not use TLS, so no certificate is checked. Remove it, or use https://, starttls or tls.");
        }

        return null;
    }

    private static Refusal? UnusedProblem(NotificationTarget target)
    {
        if (target is { Topic: not null, Kind: not "telegram" })
        {
            return new("topic", "Only telegram has it. Remove it. The topic of ntfy is the end of its address.");
        }

        if (target is { Helo: not null, Kind: not "mail" })
        {
            return new("helo", "Only email has it. Remove it.");
        }

        return null;
    }

    private static Refusal? ServerProblem(NotificationTarget target)
    {
        if (target.Server is not null && Mails.ServerOf(target.Server) is null)
        {
            return new("server", "It must be like smtp.example.org or mail.lan:25.");
        }

        if (target.Security is not (null or "starttls" or "tls" or "none"))
        {
            return new("security", "It must be starttls, tls or none.");
        }

        if (target is { User: not null, Secret: null })
        {
            return new("secret", "A user needs a password.");
        }

        return null;
    }

    private static Refusal? MailProblem(NotificationTarget target)
    {
        var isMail = target.Kind is "mail" or "sendmail";
        if (isMail && target.To is not null && !AreRecipients(target.To))
        {
            return new("to", "It must be email addresses with commas between them, such as ops@example.org, Ann <ann@example.org>.");
        }

        if (target.Helo is { } helo && !MailGreeting.IsFullName(helo) && MailGreeting.LiteralOf(helo) is null)
        {
            return new("helo", "It must be a full name, such as nanny.example.org, or an IP address.");
        }

        if (target.From is not null && !MailboxAddress.TryParse(Mails.AddressSyntax, target.From, out _))
        {
            return new("from", "It must be an email address.");
        }

        return null;
    }

    // The parser of lists passes over what it can't read, and that person would get no mail.
    private static bool AreRecipients(string text)
    {
        var each = PastedMail.Split(text);
        var addresses = each.Select(recipient => MailboxAddress.TryParse(Mails.AddressSyntax, recipient, out var mailbox) ? mailbox.Address : null);
        return each.Count > 0 && addresses.SequenceEqual(Mails.Recipients(text).Select(mailbox => mailbox.Address));
    }

    private static Refusal? TemplateProblem(NotificationTarget target)
    {
        if (target.Template is { } template && (template.Length > 10_000 || !WebRequests.IsTemplate(template)))
        {
            return new(
                "template",
                "It must be JSON of up to 10,000 characters. Its strings may have {{message}}, {{title}}, {{text}}, {{severity}}, "
                + "{{since}}, {{server}}, {{link}}, {{id}} and {{secret}}.");
        }

        if (WebRequests.SendsSecret(target) && string.IsNullOrWhiteSpace(target.Secret))
        {
            return new("secret", "The template has {{secret}}. Give the key that belongs there.");
        }

        return null;
    }

    private static Uri? Web(string? text)
    {
        if (Uri.TryCreate(text, UriKind.Absolute, out var address) && address is { Scheme: "http" or "https", UserInfo: "" })
        {
            return address;
        }

        return null;
    }
}
