using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Silo.Audit;

namespace NannyOrleans.Silo.Notifications;

/// <summary>
/// Sends by a target's protocol. Its fields are stored under a key that is derived from the audit log's, which no database has.
/// </summary>
internal sealed class MessageSender(AuditKey key, TimeProvider clock) : IMessageSender, IDisposable
{
    private const int LongestAnswer = 600;

    // Among the encrypted fields. Earlier releases have not written it: they took every 2xx, so their targets may be imitations.
    private const string ReceiptMark = "NeedsReceipt";

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(20);

    private readonly SecretBox box = new(key.Authenticate("notification targets"u8));
    private readonly Lazy<HttpClient> http = new(() => ClientFor(TargetTrust.Of(new())));

    public Outcome<StoredTarget> Seal(NotificationTarget target, StoredTarget known)
    {
        var old = known.Sealed is "" || known.Shown.Kind != target.Kind ? null : Open(known);
        var read = TargetFields.Read(target, old);
        if (read.IsRefused)
        {
            return read.Refusal;
        }

        target = read.Value;
        var host = target.Url is null ? target.Server : new Uri(target.Url).Authority;
        var fields = JsonSerializer.SerializeToNode(target)!;
        if (old is null || host != known.Host || NeedsReceipt(known))
        {
            fields[ReceiptMark] = true;
        }

        return known with
        {
            Shown = target with { Url = null, Secret = null },
            Host = host,
            Sealed = box.Seal(fields.ToJsonString()),
        };
    }

    public Dictionary<string, string> MarkSecrets(StoredTarget target)
    {
        var whole = Open(target);
        var markingKey = key.Authenticate("marks of secrets"u8);
        var secrets = new Dictionary<string, string?> { ["url"] = whole.Url, ["secret"] = whole.Secret };
        return secrets.Where(field => field.Value is not null).ToDictionary(
            field => field.Key, field => Convert.ToHexString(HMACSHA256.HashData(markingKey, Encoding.UTF8.GetBytes(field.Value!))));
    }

    public async Task<SendResult> Send(StoredTarget target, Message message, TimeZoneInfo zone)
    {
        try
        {
            var whole = Open(target);
            var needsReceipt = NeedsReceipt(target);
            return await Task.Run(() => Try(whole, message, zone, needsReceipt));
        }
        catch (Exception failure) when (failure is CryptographicException or FormatException or JsonException)
        {
            // Without the failure's own text, which may have a part of the address.
            return new(false, "The stored fields of this target can't be used. Delete the target and create it again.")
            {
                Failure = SendFailure.Misconfigured,
            };
        }
    }

    public void Dispose()
    {
        if (http.IsValueCreated)
        {
            http.Value.Dispose();
        }
    }

    // Without a propagator no trace records the address, which is a secret.
    private static HttpClient ClientFor(TargetTrust trust) => new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        ActivityHeadersPropagator = null,
        AutomaticDecompression = DecompressionMethods.All,
        PooledConnectionLifetime = TimeSpan.FromMinutes(5),
        SslOptions = trust.SslOptions(),
    });

    private static SendResult OfConnection(Exception failure, string host, int port) =>
        new(false, ConnectionProblem.Describe(failure, host, port)) { Fingerprint = ConnectionProblem.FingerprintOf(failure) };

    private static async Task<SendResult> Mail(NotificationTarget target, Message message, CancellationToken limit)
    {
        try
        {
            if (target.Kind is "sendmail")
            {
                return await Mails.BySendmail(target, message, limit);
            }

            return await Mails.BySmtp(target, message, limit);
        }
        catch (Exception failure)
        {
            // MailKit's failures have no common base, and each of them is the target's answer.
            var cause = limit.IsCancellationRequested ? "No answer within 20 seconds." : failure.GetBaseException().Message;
            return MailAnswers.Of(failure) ?? new(false, cause);
        }
    }

    private async Task<SendResult> Try(NotificationTarget target, Message message, TimeZoneInfo zone, bool needsReceipt)
    {
        using var limit = new CancellationTokenSource(AnswerTimeout, clock);
        var words = MessageWords.Of(target.Dashboard, Environment.MachineName, zone);
        SendResult result;
        if (target.Kind is "mail" or "sendmail")
        {
            result = await Mail(target, words.ForPeople(message), limit.Token);
            result = result with { Answer = new SecretMask(target).Line(result.Answer, LongestAnswer) };
        }
        else
        {
            result = await Post(target, message, words, needsReceipt, limit.Token);
        }

        // A certificate that is not trusted stays so.
        return result.Fingerprint is null ? result : result with { Failure = SendFailure.Misconfigured };
    }

    private async Task<SendResult> Post(
        NotificationTarget target, Message message, MessageWords words, bool needsReceipt, CancellationToken limit)
    {
        using var request = WebRequests.Of(target, message, words, clock.GetUtcNow());
        var address = request.RequestUri!;

        // A connection that one target trusts must not serve another.
        var trust = TargetTrust.Of(target);
        using var ownClient = trust.IsOwn ? ClientFor(trust) : null;
        try
        {
            using var response = await (ownClient ?? http.Value).SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit);
            var answer = await WebAnswer.Read(response, clock.GetUtcNow(), limit);
            return new Receipts(target, address, answer).Judge(needsReceipt);
        }
        catch (Exception failure)
        {
            var result = OfConnection(failure, address.Host, address.Port);
            return result with { Answer = new SecretMask(target).Line(result.Answer, LongestAnswer) };
        }
    }

    private NotificationTarget Open(StoredTarget target) => JsonSerializer.Deserialize<NotificationTarget>(Decrypt(target))!;

    private bool NeedsReceipt(StoredTarget target)
    {
        using var fields = JsonDocument.Parse(Decrypt(target));
        return fields.RootElement.TryGetProperty(ReceiptMark, out _);
    }

    private string Decrypt(StoredTarget target) =>
        box.Open(target.Sealed) ?? throw new CryptographicException("The target was stored with another key, or is damaged.");
}
