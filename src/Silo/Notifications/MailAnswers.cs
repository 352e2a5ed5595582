using MailKit.Net.Smtp;
using MailKit.Security;
using NannyOrleans.Domain.Notifications;

namespace NannyOrleans.Silo.Notifications;

/// <summary>Judges what an SMTP server has refused.</summary>
internal static class MailAnswers
{
    /// <summary>The result for a refusal; null for a failure that is no answer of the server.</summary>
    public static SendResult? Of(Exception failure)
    {
        const string CheckSignIn = "Check the target's user and password.";
        return failure switch
        {
            RecipientsRefusedException nobody => Failed(nobody.Failure, nobody.Message),
            SmtpCommandException refusal => Of(refusal),
            AuthenticationException { InnerException: SmtpCommandException { StatusCode: < SmtpStatusCode.CommandUnrecognized } } =>
                Failed(SendFailure.Temporary, failure.Message),
            AuthenticationException =>
                Failed(SendFailure.Misconfigured, $"The sign-in was refused: {failure.Message.TrimEnd('.')}. {CheckSignIn}"),
            MailKit.ServiceNotAuthenticatedException =>
                Failed(SendFailure.Misconfigured, $"The mail server wants a sign-in or TLS: {failure.Message.TrimEnd('.')}. {CheckSignIn}"),
            NotSupportedException => Failed(
                SendFailure.Misconfigured,
                $"{failure.Message} Use a port with TLS for a sign-in, or create the target without a user."),
            _ => null,
        };
    }

    /// <summary>What it means that a connection has ended before or in its greeting.</summary>
    public static SendFailure OfGreeting(Exception failure)
    {
        var isLasting = failure is NotSupportedException or SmtpCommandException { StatusCode: >= SmtpStatusCode.CommandUnrecognized };
        return isLasting ? SendFailure.Misconfigured : SendFailure.Temporary;
    }

    private static SendResult Of(SmtpCommandException refusal)
    {
        var code = (int)refusal.StatusCode;
        var said = $"{code} {refusal.Message}";
        if (code < 500)
        {
            return Failed(SendFailure.Temporary, said);
        }

        if (refusal.ErrorCode is SmtpErrorCode.SenderNotAccepted)
        {
            var failure = MailFailures.OfAddress(code, refusal.Message, isRecipient: false);
            if (failure is SendFailure.Misconfigured)
            {
                said = $"The sender was refused: {said.TrimEnd('.')}. Set from to an address that this mail server accepts.";
            }

            return Failed(failure, said);
        }

        if (refusal.ErrorCode is SmtpErrorCode.RecipientNotAccepted)
        {
            return Failed(MailFailures.OfAddress(code, refusal.Message, isRecipient: true), said);
        }

        // Both the answer to DATA and the one to the text. A refusal that is not about the text meets the plain text too.
        return Failed(SendFailure.Refused, said);
    }

    private static SendResult Failed(SendFailure failure, string text) => new(false, text) { Failure = failure };
}

/// <summary>An SMTP server has refused every recipient.</summary>
internal sealed class RecipientsRefusedException(string message, IEnumerable<SendFailure> failures) : IOException(message)
{
    /// <summary>The refusal that leaves the most hope: one recipient is enough.</summary>
    public SendFailure Failure { get; } = failures.DefaultIfEmpty().Min();
}
