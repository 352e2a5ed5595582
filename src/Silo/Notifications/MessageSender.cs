using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using MailKit.Net.Smtp;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Grains.Notifications;
using NannyOrleans.Silo.Audit;

namespace NannyOrleans.Silo.Notifications;

/// <summary>
/// Sends by a target's protocol. Its fields are stored under a key that is derived from the audit log's, which no database has.
/// </summary>
internal sealed class MessageSender(AuditKey key, TimeProvider clock) : IMessageSender, IDisposable
{
    private const int Nonce = 12;
    private const int Tag = 16;
    private const int LongestAnswer = 500;

    // Without a propagator no trace records the address, which is a secret.
    private readonly Lazy<HttpClient> http = new(() => new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        ActivityHeadersPropagator = null,
        PooledConnectionLifetime = TimeSpan.FromMinutes(5),
    }));

    public Outcome<StoredTarget> Seal(NotificationTarget target, StoredTarget known)
    {
        // A secret is never sent to another server than the one that it was given for.
        if (known.Shown.Kind == target.Kind && known.Sealed is not "" && Open(known) is var old
            && (target.Url ?? old.Url, target.Server) == (old.Url, old.Server))
        {
            target = target with { Url = old.Url, Secret = target.Secret ?? old.Secret };
        }

        if (TargetFields.Problem(target) is { } wrong)
        {
            return wrong;
        }

        var plain = JsonSerializer.SerializeToUtf8Bytes(target);
        var box = RandomNumberGenerator.GetBytes(Nonce + Tag + plain.Length);
        using var cipher = Cipher();
        cipher.Encrypt(box.AsSpan(0, Nonce), plain, box.AsSpan(Nonce + Tag), box.AsSpan(Nonce, Tag));
        return known with
        {
            Shown = target with { Url = null, Secret = null },
            Host = target.Url is null ? target.Server : new Uri(target.Url).Authority,
            Sealed = Convert.ToBase64String(box),
        };
    }

    public async Task<SendResult> Send(StoredTarget target, Message message)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(20), clock);
        SendResult result;
        var whole = Open(target);
        try
        {
            result = await Task.Run(() => whole.Kind switch
            {
                "mail" => Mails.BySmtp(whole, message, limit.Token),
                "sendmail" => Mails.BySendmail(whole, message, limit.Token),
                _ => Post(whole, message, limit.Token),
            });
        }
        catch (Exception failure) when (message.Lines.Count > 1 && failure
            is HttpRequestException { StatusCode: HttpStatusCode.RequestEntityTooLarge }
            or SmtpCommandException { ErrorCode: SmtpErrorCode.MessageNotAccepted, StatusCode: >= SmtpStatusCode.CommandUnrecognized })
        {
            // It would block all later messages.
            return await Send(target, message with { Lines = ["The whole text was refused. The link has it."], Alerts = [] });
        }
        catch (Exception failure)
        {
            // MailKit's failures have no common base, and each of them is the target's answer.
            result = new(false, limit.IsCancellationRequested ? "No answer within 20 seconds." : failure.GetBaseException().Message);
        }

        string?[] secrets = [whole.Secret, .. whole.Url is null ? [] : new Uri(whole.Url).PathAndQuery.Split('/', '?', '&', '=')];
        var answer = secrets.Where((secret, at) => secret?.Length > (at is 0 ? 3 : 7))
            .Aggregate(result.Answer, (text, secret) => text.Replace(secret!, "***", StringComparison.Ordinal));
        return result with { Answer = Message.Line(answer.Trim(), LongestAnswer) };
    }

    public void Dispose() => (http.IsValueCreated ? http.Value : null)?.Dispose();

    private async Task<SendResult> Post(NotificationTarget target, Message message, CancellationToken limit)
    {
        using var request = WebRequests.Of(target, message, clock.GetUtcNow());
        using var answer = await http.Value.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit);
        if (answer.StatusCode is HttpStatusCode.RequestEntityTooLarge)
        {
            answer.EnsureSuccessStatusCode();
        }

        // More than is shown, so that a secret at the cut is whole when it is masked.
        var (body, length) = (new byte[16 * LongestAnswer], 0);
        try
        {
            length = await (await answer.Content.ReadAsStreamAsync(limit)).ReadAtLeastAsync(body, body.Length, false, limit);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The status has said whether it arrived.
        }

        return new(
            answer.IsSuccessStatusCode, $"{(int)answer.StatusCode} {answer.ReasonPhrase} {Encoding.UTF8.GetString(body, 0, length)}");
    }

    private NotificationTarget Open(StoredTarget target)
    {
        var box = Convert.FromBase64String(target.Sealed);
        var plain = new byte[box.Length - Nonce - Tag];
        using var cipher = Cipher();
        cipher.Decrypt(box.AsSpan(0, Nonce), box.AsSpan(Nonce + Tag), box.AsSpan(Nonce, Tag), plain);
        return JsonSerializer.Deserialize<NotificationTarget>(plain)!;
    }

    private AesGcm Cipher() => new(key.Authenticate("notification targets"u8), Tag);
}
