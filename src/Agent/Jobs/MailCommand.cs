using System.Text;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary><c>sendmail root</c>. The headers are made here, so that no text of the server's can add one.</summary>
internal sealed class MailCommand(MailRoot job) : IHostCommand
{
    /// <inheritdoc/>
    public string Name => "sendmail";

    /// <inheritdoc/>
    public ExitCodeMeaning Meaning => ExitCodeMeaning.Done;

    /// <inheritdoc/>
    public bool IsEndedWhenLate => true;

    /// <inheritdoc/>
    public Task<CommandLook> Look(CancellationToken cancellationToken)
    {
        var subject = Encoding.UTF8.GetBytes($"NannyOrleans: {PlainText.Of(job.Subject, 150)}");
        var text = Encoding.UTF8.GetBytes(job.Text[..Math.Min(job.Text.Length, MailRoot.MaxText)]);
        var mail = $"""
            To: root
            Subject: =?utf-8?b?{Convert.ToBase64String(subject)}?=
            MIME-Version: 1.0
            Content-Type: text/plain; charset=utf-8
            Content-Transfer-Encoding: base64

            {Convert.ToBase64String(text, Base64FormattingOptions.InsertLineBreaks).ReplaceLineEndings("\n")}
            """;
        return Task.FromResult(CommandLook.Run("sh", "-c", """printf '%s\n' "$1" | sendmail -i root""", "mail", mail));
    }
}
