using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using MailKit.Net.Smtp;
using MailKit.Security;
using MimeKit;
using NannyOrleans.Domain.Notifications;

namespace NannyOrleans.Silo.Notifications;

/// <summary>Sends a message as email: plain text, and also HTML if it has a report.</summary>
internal static class Mails
{
    /// <summary>Accepts a local user such as <c>root</c> as an address, which is what sendmail on a node usually gets.</summary>
#pragma warning disable CS0618 // Without it, MimeKit would drop root from the recipients of stored targets.
    public static readonly ParserOptions AddressSyntax = new() { AllowAddressesWithoutDomain = true };
#pragma warning restore CS0618

    public static Uri? ServerOf(string text)
    {
        if (Uri.TryCreate($"smtp://{text}", UriKind.Absolute, out var server)
            && server is { PathAndQuery: "/", UserInfo: "", Fragment: "", Host: not "", Port: not 0 })
        {
            return server;
        }

        return null;
    }

    // Given the whole list, the parser takes the root of "root, Ann <ann@example.org>" for a part of her name.
    public static MailboxAddress[] Recipients(string text) =>
    [
        .. PastedMail.Split(text)
            .SelectMany(recipient => InternetAddressList.TryParse(AddressSyntax, recipient, out var all) ? all.Mailboxes : []),
    ];

    /// <summary>How a target's mail is encrypted, and to which port it goes.</summary>
    public static (SecureSocketOptions Security, int Port) WayOf(NotificationTarget target)
    {
        var server = ServerOf(target.Server!)!;
        var hasOwnTrust = TargetTrust.Of(target).IsOwn;
        var (security, usualPort) = (target.Security, server) switch
        {
            ("tls", _) or (null, { Port: 465 }) => (SecureSocketOptions.SslOnConnect, 465),
            ("none", _) => (SecureSocketOptions.None, 25),
            (null, { IsLoopback: true }) when hasOwnTrust => (SecureSocketOptions.StartTls, 25),
            (null, { IsLoopback: true }) => (SecureSocketOptions.None, 25),
            _ => (SecureSocketOptions.StartTls, 587),
        };
        return (security, server.Port < 0 ? usualPort : server.Port);
    }

    /// <summary>Sends a mail. A connection that fails is a result with cause and cure; what the server refuses later is thrown.</summary>
    public static async Task<SendResult> BySmtp(NotificationTarget target, Message message, CancellationToken limit)
    {
        var host = ServerOf(target.Server!)!.IdnHost;
        var (security, port) = WayOf(target);

        // As for HTTPS. With the check, no server of a private authority would be trusted.
        using var client = new SmtpClient
        {
            CheckCertificateRevocation = false,
            ServerCertificateValidationCallback = TargetTrust.Of(target).Check,
        };
        using var mail = Of(target, message);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        IPAddress? ownAddress = null;
        try
        {
            await socket.ConnectAsync(host, port, limit);
            ownAddress = ((IPEndPoint)socket.LocalEndPoint!).Address;
            client.LocalDomain = target.Helo ?? MailGreeting.Of(await MailGreeting.MachineName(limit), ownAddress);
            await client.ConnectAsync(socket, host, port, security, limit);
        }
        catch (Exception failure) when (failure is SocketException or IOException or SslHandshakeException or NotSupportedException
            or OperationCanceledException or TimeoutException or SmtpProtocolException or SmtpCommandException)
        {
            var problem = GreetingProblem(failure, security, $"{host}:{port}", isConnected: ownAddress is not null);
            return new(false, problem ?? ConnectionProblem.Describe(failure, host, port))
            {
                Fingerprint = ConnectionProblem.FingerprintOf(failure),
                Failure = MailAnswers.OfGreeting(failure),
            };
        }

        if (target.User is not null)
        {
            await client.AuthenticateAsync(target.User, target.Secret!, limit);
        }

        var request = new PartialSendRequest(mail);
        var answer = await client.SendAsync(request, limit);
        await client.DisconnectAsync(quit: true, limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return new(true, $"250 {answer.ResponseText}{request.Refused}");
    }

    public static async Task<SendResult> BySendmail(NotificationTarget target, Message message, CancellationToken limit)
    {
        using var mail = Of(target, message);
        using var sendmail = Process.Start(new ProcessStartInfo("sh", ["-c", "PATH=$PATH:/usr/sbin exec sendmail -i -t 2>&1"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        await using var ending = limit.Register(() => sendmail.Kill(entireProcessTree: true));
        var said = sendmail.StandardOutput.ReadToEndAsync(limit);

        // One that has ended early says why itself.
        await mail.WriteToAsync(sendmail.StandardInput.BaseStream, limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await sendmail.StandardInput.BaseStream.DisposeAsync();
        await sendmail.WaitForExitAsync(limit);
        return new(sendmail.ExitCode is 0, $"sendmail exited with {sendmail.ExitCode}. {await said}")
        {
            Failure = sendmail.ExitCode is 0 ? null : MailFailures.OfSendmail(sendmail.ExitCode),
        };
    }

    private static string? GreetingProblem(Exception failure, SecureSocketOptions security, string server, bool isConnected)
    {
        var beginsWithTls = security is SecureSocketOptions.SslOnConnect;
        if (!isConnected)
        {
            return null;
        }

        if (failure is SmtpCommandException refusal)
        {
            return $"{server} refuses the connection: {(int)refusal.StatusCode} {refusal.Message}{CureOf(refusal.Message)}";
        }

        if (failure is NotSupportedException)
        {
            return $"{server} does not offer STARTTLS. Turn it on there, or use its port 465. "
                + "If the network is safe, set security to none: email and password are then not encrypted.";
        }

        if (beginsWithTls && ConnectionProblem.IsTlsToPlainPort(failure))
        {
            return $"{server} does not begin with TLS. Set security to starttls, or use the port for TLS, usually 465.";
        }

        if (!beginsWithTls && failure is OperationCanceledException or TimeoutException or SmtpProtocolException or IOException)
        {
            return $"{server} takes the connection, but does not greet as a mail server. "
                + "If this port expects TLS, set security to tls. Otherwise check the port.";
        }

        return null;
    }

    private static string CureOf(string answer)
    {
        if (answer.Contains("helo", StringComparison.OrdinalIgnoreCase) || answer.Contains("ehlo", StringComparison.OrdinalIgnoreCase))
        {
            return ". Set helo to a full name that the mail server accepts, such as nanny.example.org.";
        }

        return string.Empty;
    }

    private static MimeMessage Of(NotificationTarget target, Message message)
    {
        var to = Recipients(target.To!);
        var own = Recipients(target.User ?? string.Empty).FirstOrDefault(mailbox => mailbox.Domain is not "") ?? to[0];
        var mail = new MimeMessage
        {
            MessageId = $"{message.Id}@nannyorleans.invalid",
            Subject = $"NannyOrleans: {message.Title}",
            Body = CreateBody(target, message),
        };
        if (target.From is null)
        {
            mail.From.Add(new MailboxAddress("NannyOrleans", own.Address));
        }
        else
        {
            mail.From.Add(MailboxAddress.Parse(AddressSyntax, target.From));
        }

        mail.To.AddRange(to);
        mail.Headers.Add("Auto-Submitted", "auto-generated");
        mail.Prepare(EncodingConstraint.SevenBit);
        return mail;
    }

    private static MimeEntity CreateBody(NotificationTarget target, Message message)
    {
        var text = new TextPart("plain") { Text = $"{message.Text()}\n\n{target.Dashboard}{message.Page}\n" };
        if (message.Report is null)
        {
            return text;
        }

        return new MultipartAlternative { text, new TextPart("html") { Text = ReportHtml.Render(message, target.Dashboard) } };
    }

    // One address that is gone must not silence the others.
    private sealed class PartialSendRequest(MimeMessage mail) : SmtpSendRequest(mail)
    {
        private readonly List<SendFailure> failures = [];

        public string Refused { get; private set; } = string.Empty;

        public override void OnRecipientNotAccepted(MailboxAddress mailbox, SmtpResponse response)
        {
            Refused += $" {mailbox.Address} was refused: {response.ResponseText}";
            failures.Add(MailFailures.OfAddress((int)response.StatusCode, response.ResponseText, isRecipient: true));
            if ((int)response.StatusCode < 500)
            {
                base.OnRecipientNotAccepted(mailbox, response);
            }
        }

        public override void OnNoRecipientsAccepted() => throw new RecipientsRefusedException(Refused + CureOf(Refused), failures);
    }
}
