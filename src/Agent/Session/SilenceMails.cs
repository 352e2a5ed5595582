using NannyOrleans.Agent.Configuration;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Agent.Session;

/// <summary>Writes the mails about a server, and gives them to sendmail.</summary>
/// <param name="host">This host.</param>
/// <param name="node">Its name.</param>
/// <param name="servers">The addresses of its server.</param>
internal sealed class SilenceMails(Host host, NodeName node, IReadOnlyList<Uri> servers)
{
    private const int LimitSeconds = 15;

    /// <summary>Sends one. It is not cancelled: the mail is already stored as sent.</summary>
    /// <param name="mail">Which one.</param>
    /// <param name="contact">The contact during the silence.</param>
    /// <returns>Why sendmail has not taken it; null when it has.</returns>
    public async Task<string?> Send(SilenceMail mail, ServerContact contact)
    {
        var (subject, text) = Write(mail, contact);
        var look = await new MailCommand(new MailRoot(default, LimitSeconds, subject, text)).Look(CancellationToken.None);
        var command = look.Command!;
        var end = await new Programs(host).RunApart(
            command[0], [.. command.Skip(1)], TimeSpan.FromSeconds(LimitSeconds), 1000, CancellationToken.None, "sendmail");
        return end.Problem;
    }

    private (string Subject, string Text) Write(SilenceMail mail, ServerContact contact)
    {
        var server = ServerUrl.Text(servers, ", ");
        var last = contact.LastAt is { } at ? TimeWords.Moment(at, TimeZoneInfo.Utc) : "not known";
        if (mail is SilenceMail.Back)
        {
            return ($"{node} reaches the server again", $"""
                The agent on {node} reaches the NannyOrleans server again.

                Server: {server}
                Last connection before this one: {last}

                Open the dashboard, and check the alerts for missed updates.

                """);
        }

        if (mail is SilenceMail.Refused)
        {
            return ($"The server answers again, but refuses {node}", $"""
                The NannyOrleans server answers again, but it does not accept the registration of {node}.
                This machine gets no updates from it.

                Server: {server}
                Last connection: {last}

                To use it again, run on {node}: nannyagent register
                If you have removed this machine on purpose, run there: apt purge nannyagent

                """);
        }

        var still = mail is SilenceMail.Reminder ? "still " : string.Empty;
        var silence = TimeWords.Length(TimeSpan.FromHours(Math.Floor(contact.Silence.TotalHours)));
        return ($"{node} {still}can't reach the server", $"""
            The agent on {node} has tried for {silence} to reach the NannyOrleans server.
            While the server is down, no updates are installed and no alerts are sent.

            Server: {server}
            Last connection: {last}
            Last error: {contact.LastError}

            What to do:
            1. Check that the server's machine runs. Then run there: systemctl status nanny-api
            2. If the server runs, check the way to it. Run on {node}: nannyagent doctor
            3. If you no longer use NannyOrleans, run on each host: apt purge nannyagent

            One host of a cluster sends this email. A reminder follows each week, and another email when the server is back.
            To switch this off, set "mail_without_server: false" in {AgentConfig.DefaultPath} on each host.

            """);
    }
}
