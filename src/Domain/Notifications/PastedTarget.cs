using System.Buffers.Text;
using System.Text;
using System.Text.RegularExpressions;

namespace NannyOrleans.Domain.Notifications;

/// <summary>Puts what people paste into the fields where sending expects it. No refusal repeats a value: it may be a secret.</summary>
public static partial class PastedTarget
{
    private const int Longest = 2000;

    /// <summary>The target with plain fields, or a refusal with the wrong field as its code. Reading it again changes nothing.</summary>
    public static Outcome<NotificationTarget> Read(NotificationTarget sent)
    {
        if (Array.Find(LinesOf(sent), field => field.Text?.Length > Longest).Name is { } tooLong)
        {
            return new Refusal(tooLong, $"It must be one line of up to {Longest} characters.");
        }

        var target = sent with
        {
            Url = PastedText.Address(sent.Url),
            Secret = PastedText.Password(sent.Secret),
            To = PastedText.Value(sent.To),
            From = PastedText.Value(sent.From),
            Server = PastedText.Value(sent.Server),
            Security = PastedText.Value(sent.Security)?.ToLowerInvariant(),
            User = PastedText.Value(sent.User),
            Topic = Removable(sent.Topic),
            Helo = Removable(sent.Helo),
        };
        return target.Kind switch
        {
            "mail" => PastedMail.Read(target),
            "sendmail" => target with { To = PastedMail.Recipients(target.To) },
            "ntfy" => Ntfy(target),
            "gotify" => Gotify(target),
            "matrix" => Matrix(target),
            "telegram" => PastedTelegram.Read(target),
            "slack" or "discord" or "teams" when ChannelLink().IsMatch(target.Url ?? string.Empty) =>
                new Refusal("url", "This is the link to a channel. Create a webhook for the channel, and give the webhook's address."),
            _ => target,
        };
    }

    /// <summary>What a person should know about how a target was understood; null when there is nothing.</summary>
    public static string? Notice(NotificationTarget sent) => sent.Kind is "telegram" ? PastedTelegram.Notice(sent) : null;

    /// <summary>Whether ntfy takes a text as the name of a topic.</summary>
    public static bool IsNtfyTopic(string text) => NtfyTopic().IsMatch(text);

    /// <summary>The fields that hold one line, by their names in the API.</summary>
    public static (string Name, string? Text)[] LinesOf(NotificationTarget target) =>
    [
        ("url", target.Url), ("secret", target.Secret), ("to", target.To), ("from", target.From), ("server", target.Server),
        ("user", target.User), ("dashboard", target.Dashboard), ("fingerprint", target.Fingerprint), ("topic", target.Topic),
        ("helo", target.Helo),
    ];

    /// <summary>The target with the <c>user:password</c> of an address in its own fields.</summary>
    internal static Outcome<NotificationTarget> WithSignIn(NotificationTarget target, string signIn)
    {
        var parts = signIn.Split(':', 2).Select(Uri.UnescapeDataString).ToArray();
        var user = PastedText.Value(parts[0]);
        var password = PastedText.Password(parts.ElementAtOrDefault(1));
        if (PastedText.Differ(user, target.User))
        {
            return new Refusal("user", "The address has another user. Give it only once.");
        }

        if (PastedText.Differ(password, target.Secret))
        {
            return new Refusal("secret", "The address has another password. Give it only once.");
        }

        return target with { User = user ?? target.User, Secret = password ?? target.Secret };
    }

    /// <summary>The target with the token of an address as its secret.</summary>
    internal static Outcome<NotificationTarget> WithToken(NotificationTarget target, string? inAddress)
    {
        var token = PastedText.Token(target.Secret);
        if (PastedText.Differ(token, inAddress))
        {
            return new Refusal("secret", "The address has another token. Give it only once.");
        }

        token ??= inAddress;
        if (token is not null && (token.Any(letter => letter is <= ' ' or > '~') || token.Contains("://", StringComparison.Ordinal)))
        {
            return new Refusal("secret", "It must be the token alone. A token has no spaces, and is not an address. Copy it again.");
        }

        return target with { Secret = token };
    }

    // An empty text removes the stored value, and null keeps it.
    private static string? Removable(string? text) => text is null ? null : PastedText.Value(text) ?? string.Empty;

    private static Outcome<NotificationTarget> Ntfy(NotificationTarget target)
    {
        // ntfy's own programs would send this to their public server, where anyone who guesses the topic can read it.
        if (target.Url is not null && IsNtfyTopic(target.Url))
        {
            return new Refusal("url", "It must name the server and the topic, such as https://ntfy.example.org/my-topic.");
        }

        if (target.Url is not null && AddressWithSignIn().Match(target.Url) is { Success: true } address)
        {
            // A token in the place of the user must not be stored as one: users are shown.
            var signIn = address.Groups["signIn"].Value;
            var isToken = signIn.StartsWith("tk_", StringComparison.Ordinal) && signIn.Split(':') is ([_] or [_, ""]);
            var signedIn = isToken ? WithToken(target, signIn.TrimEnd(':')) : WithSignIn(target, signIn);
            if (signedIn.IsRefused)
            {
                return signedIn;
            }

            target = signedIn.Value with { Url = address.Result("${scheme}${rest}") };
        }

        if (target.Url is not null)
        {
            target = target with { Url = NtfyEndpoint().Replace(target.Url, "${topic}") };
        }

        if (target.User is not null || target.Secret is null)
        {
            return target;
        }

        // A token has no colon, so this is user:password.
        var secret = PastedText.Token(target.Secret) ?? string.Empty;
        if (BasicHeader().Match(secret) is { Success: true } basic && Base64.IsValid(basic.Groups[1].Value))
        {
            secret = Encoding.UTF8.GetString(Convert.FromBase64String(basic.Groups[1].Value));
        }

        if (secret.Split(':', 2) is not [var user, var password] || password.StartsWith("//", StringComparison.Ordinal))
        {
            return WithToken(target, null);
        }

        return target with { User = PastedText.Value(user), Secret = PastedText.Password(password) };
    }

    private static Outcome<NotificationTarget> Gotify(NotificationTarget target)
    {
        if (target.Url is not { } url)
        {
            return WithToken(target, null);
        }

        return WithToken(target with { Url = url.Split('?', '#')[0] }, PastedText.Parameter(url, "token"));
    }

    private static Outcome<NotificationTarget> Matrix(NotificationTarget target)
    {
        var room = target.To;
        if (room is not null && RoomLink().Match(room) is { Success: true } link)
        {
            var sigil = link.Groups["withoutSigil"].Success ? "!" : string.Empty;
            room = sigil + Uri.UnescapeDataString(link.Groups["room"].Value);
        }

        if (room is not null && NoRoomId().IsMatch(room))
        {
            return new Refusal(
                "to", "It must be the room's id, such as !abc:example.org, not its name. In Element it is under Settings, Advanced.");
        }

        if (target.Url is not { } url)
        {
            return WithToken(target with { To = room }, null);
        }

        var homeserver = url.Split('?', '#')[0].Split("/_matrix")[0];
        if (homeserver.Contains("://matrix.to/", StringComparison.OrdinalIgnoreCase))
        {
            return new Refusal("url", "It must be the homeserver, such as https://matrix.example.org. The room's link goes into to.");
        }

        return WithToken(target with { Url = homeserver, To = room }, PastedText.Parameter(url, "access_token"));
    }

    [GeneratedRegex(@"\A[-_A-Za-z0-9]{1,64}\z")]
    private static partial Regex NtfyTopic();

    [GeneratedRegex(@"\A(?<scheme>https?://)(?<signIn>[^/]*)@(?<rest>.*)\z", RegexOptions.IgnoreCase)]
    private static partial Regex AddressWithSignIn();

    // The addresses for subscribing and for publishing by GET.
    [GeneratedRegex(@"\A(?<topic>[^/]+//[^/]+/[-_A-Za-z0-9]+)/(json|sse|ws|raw|publish|send|trigger)/?(?=\?|\z)")]
    private static partial Regex NtfyEndpoint();

    [GeneratedRegex(@"\Abasic\s+(\S+)\z", RegexOptions.IgnoreCase)]
    private static partial Regex BasicHeader();

    [GeneratedRegex(
        @"\A((https://)?matrix\.to/#/|https?://[^#]+#/room/|(?<withoutSigil>matrix:roomid/))(?<room>[^/?]+)", RegexOptions.IgnoreCase)]
    private static partial Regex RoomLink();

    // An alias, a person, or a link of another form.
    [GeneratedRegex(@"\A([#@]|matrix:|https?://)", RegexOptions.IgnoreCase)]
    private static partial Regex NoRoomId();

    [GeneratedRegex(
        @"\Ahttps://(([a-z]+\.)?discord\.com/channels/|[a-z0-9.-]+\.slack\.com/(client|archives)/|teams\.microsoft\.com/l/)",
        RegexOptions.IgnoreCase)]
    private static partial Regex ChannelLink();
}
