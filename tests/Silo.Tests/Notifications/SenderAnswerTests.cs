using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Silo.Audit;
using NannyOrleans.Silo.Notifications;

namespace NannyOrleans.Silo.Tests.Notifications;

/// <summary>The sender against servers on loopback that give one chosen answer.</summary>
public sealed class SenderAnswerTests : IDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly MessageSender sender = new(new(new byte[32]), TimeProvider.System);

    public SenderAnswerTests() => listener.Start();

    [Theory]
    [InlineData(".", "250 queued", null)]
    [InlineData(".", "550 5.7.1 message content rejected", SendFailure.Refused)]
    [InlineData(".", "552 5.3.4 too big", SendFailure.Refused)]
    [InlineData(".", "451 4.7.1 try again later", SendFailure.Temporary)]
    [InlineData("MAIL", "553 5.7.1 sender not owned by user", SendFailure.Misconfigured)]
    [InlineData("MAIL", "530 5.7.0 Authentication required", SendFailure.Misconfigured)]
    [InlineData("MAIL", "552 5.3.4 too big", SendFailure.Refused)]
    [InlineData("MAIL", "452 4.3.1 no space", SendFailure.Temporary)]
    [InlineData("RCPT", "550 5.1.1 user unknown", SendFailure.Gone)]
    [InlineData("RCPT", "554 5.7.1 relay access denied", SendFailure.Misconfigured)]
    [InlineData("RCPT", "450 4.2.0 greylisted", SendFailure.Temporary)]
    [InlineData("AUTH", "535 5.7.8 letter box is wrong", SendFailure.Misconfigured)]
    [InlineData("AUTH", "454 4.7.0 temporary failure", SendFailure.Temporary)]
    public async Task A_mail_servers_refusal_is_judged_by_its_step_and_code(string step, string reply, SendFailure? failure)
    {
        var serving = ServeMail(step, reply);

        var result = await Send(new()
        {
            Kind = "mail",
            To = "ops@example.org",
            Server = $"{listener.LocalEndpoint}",
            Helo = "nanny.example.org",
            User = "nanny",
            Secret = "letter box",
        });

        await serving;
        Assert.Equal((failure is null, failure), (result.Delivered, result.Failure));
        Assert.Contains(reply.Split(' ')[^1], result.Answer);
        Assert.DoesNotContain("letter box", result.Answer);
    }

    [Fact]
    public async Task A_compressed_receipt_that_repeats_a_long_message_is_read()
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true))
        {
            gzip.Write(Encoding.UTF8.GetBytes($$"""{"message":"{{new string('x', 60_000)}}","id":25}"""));
        }

        var result = await Post("gotify", $"Content-Encoding: gzip\r\nContent-Length: {packed.Length}", packed.ToArray());

        Assert.Equal(new(true, "200 OK, message 25"), result);
    }

    [Theory]
    [InlineData("gotify", false)]
    [InlineData("webhook", true)]
    public async Task An_answer_that_ends_early_is_enough_only_for_a_webhook(string kind, bool isDelivered)
    {
        var result = await Post(kind, "Content-Length: 100", "{\"id\":"u8.ToArray());
        Assert.Equal((isDelivered, isDelivered ? null : SendFailure.Temporary), (result.Delivered, result.Failure));
    }

    [Fact]
    public async Task A_target_of_an_earlier_release_needs_no_receipt_until_its_host_changes()
    {
        var fields = new NotificationTarget
        {
            Kind = "slack",
            Url = $"http://{listener.LocalEndpoint}/hook",
            Dashboard = "https://nanny.example.org",
        };
        var released = AsReleased(fields);
        var savedAgain = sender.Seal(fields with { Url = null }, released).Value!;
        var moved = sender.Seal(fields, AsReleased(fields with { Url = "http://chat.example.org/hook" })).Value!;
        var movedAndSavedAgain = sender.Seal(fields, moved).Value!;

        var delivered = new List<bool>();
        foreach (var target in new[] { released, savedAgain, moved, movedAndSavedAgain })
        {
            var sending = sender.Send(target, new("1", AlertLevel.Error, "title", ["line"], "/", []), TimeZoneInfo.Utc);
            var result = await Answer(sending, "Connection: close\r\nContent-Length: 0", []);
            delivered.Add(result.Delivered);
        }

        Assert.Equal([true, true, false, false], delivered);
    }

    public void Dispose()
    {
        sender.Dispose();
        listener.Dispose();
    }

    // A nonce, a tag, and the encrypted JSON of the fields alone.
    private static StoredTarget AsReleased(NotificationTarget fields)
    {
        var plain = JsonSerializer.SerializeToUtf8Bytes(fields);
        var box = RandomNumberGenerator.GetBytes(28 + plain.Length);
        using var cipher = new AesGcm(new AuditKey(new byte[32]).Authenticate("notification targets"u8), 16);
        cipher.Encrypt(box.AsSpan(0, 12), plain, box.AsSpan(28), box.AsSpan(12, 16));
        return new("1", fields with { Url = null }, new Uri(fields.Url!).Authority, Convert.ToBase64String(box), 0);
    }

    private Task<SendResult> Send(NotificationTarget target)
    {
        var stored = sender.Seal(target with { Dashboard = "https://nanny.example.org" }, new("1", new(), null, string.Empty, 0));
        return sender.Send(stored.Value!, new("1", AlertLevel.Error, "title", ["line"], "/", []), TimeZoneInfo.Utc);
    }

    private Task<SendResult> Post(string kind, string headers, byte[] body) =>
        Answer(Send(new() { Kind = kind, Url = $"http://{listener.LocalEndpoint}", Secret = "token" }), headers, body);

    private async Task<SendResult> Answer(Task<SendResult> sending, string headers, byte[] body)
    {
        using var client = await listener.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
        await client.Client.ReceiveAsync(new byte[8192]);
        await client.Client.SendAsync((byte[])[.. Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\n{headers}\r\n\r\n"), .. body]);
        client.Client.Shutdown(SocketShutdown.Send);
        return await sending;
    }

    private async Task ServeMail(string step, string reply)
    {
        using var client = await listener.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
        using var reader = new StreamReader(client.GetStream());
        await Say("220 mail.example.org");
        var isInText = false;
        while (await reader.ReadLineAsync() is { } line)
        {
            if (isInText && line is not ".")
            {
                continue;
            }

            var command = line.Split(' ')[0];
            isInText = command is "DATA";
            await Say(command switch
            {
                _ when command == step => reply,
                "EHLO" => "250-mail.example.org\r\n250 AUTH PLAIN",
                "AUTH" => "235 welcome",
                "DATA" => "354 go on",
                "QUIT" => "221 bye",
                _ => "250 ok",
            });
        }

        Task Say(string text) => client.Client.SendAsync(Encoding.ASCII.GetBytes($"{text}\r\n"));
    }
}
