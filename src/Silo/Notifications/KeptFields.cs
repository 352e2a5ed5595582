using MailKit.Security;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Notifications;

namespace NannyOrleans.Silo.Notifications;

/// <summary>What a target keeps of the stored one. A secret is never sent to another server than the one that it was given for.</summary>
internal static class KeptFields
{
    /// <summary>The target with the stored values of the fields that stay when they are left out.</summary>
    public static NotificationTarget Fill(NotificationTarget sent, NotificationTarget old)
    {
        var target = sent with { Helo = sent.Helo ?? old.Helo };
        var isSameUrl = sent.Url is null || UrlOf(sent) == UrlOf(old);
        if (isSameUrl && string.Equals(sent.Server, old.Server, StringComparison.OrdinalIgnoreCase))
        {
            target = target with { Url = old.Url, Secret = sent.Secret ?? old.Secret };
        }

        if (sent.To == old.To)
        {
            target = target with { Topic = sent.Topic ?? old.Topic };
        }

        // A new fingerprint takes the place of an authority, and the reverse.
        var hasNewTrust = !string.IsNullOrEmpty(sent.Fingerprint) || !string.IsNullOrEmpty(sent.CaCertificate);
        if (!hasNewTrust && TargetFields.CanUseTls(target) && HostOf(target) == HostOf(old))
        {
            target = target with
            {
                Fingerprint = sent.Fingerprint ?? old.Fingerprint,
                CaCertificate = sent.CaCertificate ?? old.CaCertificate,
            };
        }

        return target;
    }

    /// <summary>
    /// Refuses to keep a secret where others than before could get it: under another certificate, or without encryption.
    /// </summary>
    /// <param name="sent">The fields that were given.</param>
    /// <param name="target">What would be stored; its fields are right.</param>
    /// <param name="old">What is stored.</param>
    public static Refusal? Exposed(NotificationTarget sent, NotificationTarget target, NotificationTarget old)
    {
        // The address of a server that wants a token is no key to it.
        var onlySigns = target.Kind is "webhook" && !WebRequests.SendsSecret(target);
        var keepsSecret = sent.Secret is null && target.Secret is not null && !onlySigns;
        var keepsUrl = sent.Url is null && target.Kind is "ntfy" or "slack" or "discord" or "teams" or "webhook";
        var trust = TargetTrust.Of(target);
        if (trust.IsOwn && trust != TargetTrust.Of(old))
        {
            const string Cause = "The trusted certificate changes, and what is stored is never sent to a server with another one.";
            if (keepsUrl)
            {
                return new("url", $"{Cause} Give the address again{(keepsSecret ? ", and the password or token" : string.Empty)}.");
            }

            if (keepsSecret)
            {
                return new("secret", $"{Cause} Give the password or token again.");
            }
        }

        if (keepsSecret && target.Kind is "webhook" && !WebRequests.SendsSecret(old))
        {
            return new("secret", "The stored key has only signed so far, and {{secret}} would send it. If you want that, give it again.");
        }

        if (keepsSecret && target.Kind is "mail" && IsPlain(target) && !IsPlain(old))
        {
            return new("secret", "The stored password would be sent without encryption. If you want that, give it again.");
        }

        return null;
    }

    private static bool IsPlain(NotificationTarget mail) =>
        Mails.ServerOf(mail.Server!) is not null && Mails.WayOf(mail).Security is SecureSocketOptions.None;

    private static string? UrlOf(NotificationTarget target) => target.Kind is "telegram" ? target.Url ?? TargetFields.Telegram : target.Url;

    private static string? HostOf(NotificationTarget target)
    {
        if (target.Kind is "mail")
        {
            return Mails.ServerOf(target.Server ?? string.Empty)?.Host;
        }

        return Uri.TryCreate(UrlOf(target), UriKind.Absolute, out var address) ? address.Host : null;
    }
}
