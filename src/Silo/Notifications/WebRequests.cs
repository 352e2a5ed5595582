using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using NannyOrleans.Domain.Notifications;

namespace NannyOrleans.Silo.Notifications;

/// <summary>
/// A message as each service takes it. Text goes where the service reads no markup and no mentions, and is cut to the service's length.
/// </summary>
internal static partial class WebRequests
{
    private const int ChatBytes = 1200;
    private const int LongBytes = 8000;
    private const string SecretName = "secret";
    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    public static HttpRequestMessage Of(NotificationTarget target, Message message, MessageWords words, DateTimeOffset now)
    {
        var address = AddressOf(target, message);
        var body = JsonOf(target, message, words);
        var method = target.Kind is "matrix" ? HttpMethod.Put : HttpMethod.Post;
        var request = new HttpRequestMessage(method, address)
        {
            Content = new StringContent(body, Encoding.UTF8, "application/json"),
            Headers = { { "User-Agent", "NannyOrleans" }, { "Idempotency-Key", KeyOf(message) } },
        };
        if (Proof(target, body, now.ToUnixTimeSeconds()) is var (name, value))
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        return request;
    }

    public static bool IsTemplate(string template)
    {
        try
        {
            var message = new Message("x", default, "x", ["x"], "x", []);
            using var filled = JsonDocument.Parse(Fill(template, "x", message, new("x", TimeZoneInfo.Utc), "x"));
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>True for a webhook whose template has <c>{{secret}}</c>. Any other webhook only signs with its secret.</summary>
    public static bool SendsSecret(NotificationTarget target) =>
        target is { Kind: "webhook", Template: { } template }
        && Placeholder().Matches(template).Any(found => found.Groups[1].Value is SecretName);

    // A receiver may answer a key that it knows as it did before, whatever the body is.
    private static string KeyOf(Message message) => message.Form switch
    {
        MessageForm.TitleAndLink => $"{message.Id}-short",
        MessageForm.Plain => $"{message.Id}-plain",
        _ => message.Id,
    };

    // Earlier releases have stored addresses and tokens as they were pasted.
    private static string AddressOf(NotificationTarget target, Message message)
    {
        var address = new Uri(target.Url ?? "https://api.telegram.org");
        var path = address.GetLeftPart(UriPartial.Path).TrimEnd('/');
        return target.Kind switch
        {
            "ntfy" => $"{path[..(path.LastIndexOf('/') + 1)]}{address.Query}",
            "gotify" when path.EndsWith("/message", StringComparison.Ordinal) => $"{path}{address.Query}",
            "gotify" => $"{path}/message{address.Query}",
            "discord" => $"{path}?{WaitingQuery(address)}",
            "matrix" => $"{path}/_matrix/client/v3/rooms/{Uri.EscapeDataString(target.To!.Trim())}/send/m.room.message/{KeyOf(message)}",
            "telegram" => $"{path}/bot{BotPrefix().Replace(target.Secret!.Trim(), string.Empty)}/sendMessage",
            _ => target.Url!,
        };
    }

    // Without wait=true Discord answers before it has stored the message, and gives no error if it does not.
    private static string WaitingQuery(Uri address)
    {
        var pairs = address.Query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries);
        return string.Join('&', pairs.Where(pair => pair.Split('=')[0] is not "wait").Append("wait=true"));
    }

    private static string JsonOf(NotificationTarget target, Message message, MessageWords words)
    {
        var link = $"{target.Dashboard}{message.InItsForm().Page}";
        if (target is { Kind: "webhook", Template: { } template })
        {
            return Fill(template, target.Secret, message, words, link);
        }

        if (target.Kind is "webhook")
        {
            return JsonSerializer.Serialize(WebhookBody(message.MatchTitleToAlerts().InItsForm(), words, link), Json);
        }

        var shown = words.ForPeople(message, target.Kind is "gotify" ? LongBytes : ChatBytes);
        return JsonSerializer.Serialize(Body(target, shown, link), Json);
    }

    private static object WebhookBody(Message message, MessageWords words, string link) => new
    {
        message.Id,
        message.Severity,
        message.Title,
        text = message.Text(),
        link,
        message.Alerts,
        words.Server,
        since = message.Beginning(),
        message.Report,
    };

    private static object Body(NotificationTarget target, Message message, string link)
    {
        var title = message.Title;
        var level = (int)message.Severity;
        var chat = Joined(message);
        return target.Kind switch
        {
            "ntfy" => new
            {
                topic = new Uri(target.Url!).AbsolutePath.TrimEnd('/').Split('/')[^1],
                title,
                message = message.Text(),
                priority = 2 + level,
                click = link
            },
            "gotify" => new { title, message = $"{message.Text()}\n{link}", priority = 2 + (3 * level) },
            "slack" => new
            {
                text = $"{WithoutMentions(chat)}\n{link}".Replace("&", "&amp;").Replace("<", "&lt;").Replace(">", "&gt;"),
                mrkdwn = false,
                unfurl_links = false,
                unfurl_media = false,
            },
            "discord" =>
                new { content = $"```\n{chat.Replace('`', '\'')}\n```<{link}>", allowed_mentions = new { parse = Array.Empty<string>() } },
            "matrix" => new Dictionary<string, object> { ["msgtype"] = "m.text", ["body"] = $"{chat}\n{link}", ["m.mentions"] = new { } },
            "telegram" => TelegramBody(target, $"{WithoutMentions(chat)}\n{link}"),
            _ => Card(chat, link),
        };
    }

    // Telegram, Mattermost and Rocket.Chat have no switch for this.
    private static string WithoutMentions(string text) => text.Replace("@", "@\u2060", StringComparison.Ordinal);

    private static Dictionary<string, object> TelegramBody(NotificationTarget target, string text)
    {
        var body = new Dictionary<string, object>
        {
            ["chat_id"] = target.To!.Trim(),
            ["text"] = text,
            ["link_preview_options"] = new { is_disabled = true },
        };
        if (long.TryParse(target.Topic, CultureInfo.InvariantCulture, out var topic))
        {
            body["message_thread_id"] = topic;
        }

        return body;
    }

    // A text run, unlike a text block, reads no Markdown.
    private static object Card(string text, string link)
    {
        var body = text.Split('\n')
            .Select(line => new { type = "RichTextBlock", inlines = new[] { new { type = "TextRun", text = line } } });
        var card = new
        {
            type = "AdaptiveCard",
            version = "1.2",
            body,
            actions = new[] { new { type = "Action.OpenUrl", title = "Open", url = link } }
        };
        var attachment = new Dictionary<string, object> { ["contentType"] = "application/vnd.microsoft.card.adaptive", ["content"] = card };
        return new { type = "message", attachments = new[] { attachment } };
    }

    private static (string Name, string Value)? Proof(NotificationTarget target, string body, long time) => target switch
    {
        { Secret: null } => null,
        { Kind: "gotify" } => ("X-Gotify-Key", target.Secret.Trim()),
        { Kind: "ntfy", User: { } user } => ("Authorization", $"Basic {Convert.ToBase64String(Bytes($"{user}:{target.Secret}"))}"),
        { Kind: "ntfy" or "matrix" } => ("Authorization", $"Bearer {target.Secret.Trim()}"),
        { Kind: "webhook" } => ("X-Nanny-Signature", Signature(target.Secret, body, time)),
        _ => null,
    };

    private static string Signature(string secret, string body, long time)
    {
        var hash = HMACSHA256.HashData(Bytes(secret), Bytes($"{time}.{body}"));
        return $"t={time},sha256={Convert.ToHexStringLower(hash)}";
    }

    // In one pass, so that a guest with the name {{secret}} does not get it into a message.
    private static string Fill(string template, string? secret, Message message, MessageWords words, string link) =>
        Placeholder().Replace(template, found => Escaped(ValueOf(found.Groups[1].Value, secret, message, words, link)));

    private static string ValueOf(string name, string? secret, Message message, MessageWords words, string link) => name switch
    {
        SecretName when secret is not null => secret,
        "title" => message.InItsForm().Title,
        "text" => message.InItsForm().Text(LongBytes),
        "message" => Joined(words.ForPeople(message, LongBytes)),
        "severity" => $"{message.Severity}".ToLowerInvariant(),
        "server" => words.Server,
        "since" => message.Beginning()?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture) ?? string.Empty,
        "link" => link,
        "id" => message.Id,
        _ => throw new JsonException($"There is no {name}."),
    };

    private static string Joined(Message message) => $"{message.Title}\n{message.Text()}";

    private static string Escaped(string text)
    {
        var quoted = JsonSerializer.Serialize(text);
        return quoted[1..^1];
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    [GeneratedRegex(@"\{\{\s*(\w+)\s*\}\}")]
    private static partial Regex Placeholder();

    [GeneratedRegex("^bot(?=[0-9])", RegexOptions.IgnoreCase)]
    private static partial Regex BotPrefix();
}
