using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Silo.Notifications;

namespace NannyOrleans.Silo.Tests.Notifications;

/// <summary>What is stored of a target that people paste. Fields are written as <c>name=value|name=value</c>.</summary>
public sealed class PastedTargetTests
{
    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
    private static readonly string Print = Certificates.Root.Fingerprint();
    private static readonly string Root = $"{Certificates.Root.ExportCertificatePem()}\n";
    private static readonly string Intermediate = $"{Certificates.Intermediate.ExportCertificatePem()}\n";

    [Theory]
    [InlineData("gotify", "url=https://g.lan/message?token=X", "url=https://g.lan/message|secret=X")]
    [InlineData("gotify", "url=\"g.lan/sub/message?priority=5&token=A%2Eb\" ", "url=https://g.lan/sub/message|secret=A.b")]
    [InlineData("gotify", "url=https://g.lan/message?token=X|secret=X ", "url=https://g.lan/message|secret=X")]
    [InlineData("gotify", "url=https://g.lan/#/applications|secret=X-Gotify-Key: X", "url=https://g.lan/|secret=X")]
    [InlineData("gotify", "url=https://g.lan|secret= X \r\n", "url=https://g.lan|secret=X")]
    [InlineData("gotify", "url=https://g.lan|secret=\u201cX\u201d\u200b\u00a0", "url=https://g.lan|secret=X")]
    [InlineData("gotify", "url=https://g.lan|secret=?token=X", "url=https://g.lan|secret=X")]
    [InlineData("ntfy", "url=https://n.lan/t|secret=Bearer tk_1", "url=https://n.lan/t|secret=tk_1")]
    [InlineData("ntfy", "url=https://n.lan/t|secret='Authorization: bearer tk_1'", "url=https://n.lan/t|secret=tk_1")]
    [InlineData("ntfy", "url=https://n.lan/t|secret=ann:pass: word", "url=https://n.lan/t|secret=pass: word|user=ann")]
    [InlineData("ntfy", "url=https://n.lan/t|secret=Basic YW5uOnB3", "url=https://n.lan/t|secret=pw|user=ann")]
    [InlineData("ntfy", "url=https://n.lan/t|secret=:tk_1", "url=https://n.lan/t|secret=tk_1")]
    [InlineData("ntfy", "url=https://n.lan/t|secret= \"a:b\" \n|user=ann ", "url=https://n.lan/t|secret= \"a:b\" |user=ann")]
    [InlineData("ntfy", "url=https://n.lan/t|secret=|user=", "url=https://n.lan/t")]
    [InlineData("ntfy", "url=https://ann:p%40w@n.lan/t", "url=https://n.lan/t|secret=p@w|user=ann")]
    [InlineData("ntfy", "url=ann:p@w#1@n.lan/t", "url=https://n.lan/t|secret=p@w#1|user=ann")]
    [InlineData("ntfy", "url=https://tk_1@n.lan/t", "url=https://n.lan/t|secret=tk_1")]
    [InlineData("ntfy", "url=https://:tk_1@n.lan/t", "url=https://n.lan/t|secret=tk_1")]
    [InlineData("ntfy", "url=https://n.lan:8443/t?email=a@b.c", "url=https://n.lan:8443/t?email=a@b.c")]
    [InlineData("ntfy", "url=ntfy.sh/my-topic", "url=https://ntfy.sh/my-topic")]
    [InlineData("ntfy", "url=ntfy:8080/t", "url=https://ntfy:8080/t")]
    [InlineData("ntfy", "url=<https://n.lan/t/json>", "url=https://n.lan/t")]
    [InlineData("ntfy", "url=https://n.lan/json", "url=https://n.lan/json")]
    [InlineData("slack", "url= `https://hooks.slack.com/services/T/B/x`\n", "url=https://hooks.slack.com/services/T/B/x")]
    [InlineData("webhook", "url=https://w.lan/a?token=X|secret=Bearer key", "url=https://w.lan/a?token=X|secret=Bearer key")]
    [InlineData("telegram", "secret=bot1:A|to= 5 ", "secret=1:A|to=5")]
    [InlineData("telegram", "secret=https://api.telegram.org/bot1:A/getUpdates|to=\u22121005", "secret=1:A|to=-1005")]
    [InlineData("telegram", "secret=api.telegram.org/bot1%3AA|to=@ops_room", "secret=1:A|to=@ops_room")]
    [InlineData(
        "telegram",
        "url=https://api.telegram.org/bot1:A/sendMessage?chat_id=-5&message_thread_id=7&text=x",
        "secret=1:A|to=-5|topic=7")]
    [InlineData("telegram", "url=http://tg.lan:8081/bot1:A/|to=5", "url=http://tg.lan:8081|secret=1:A|to=5")]
    [InlineData("telegram", "secret=1:A|to=https://t.me/c/1234567890/42/99", "secret=1:A|to=-1001234567890|topic=42")]
    [InlineData("telegram", "secret=1:A|to=t.me/c/1234567890/99?thread=42", "secret=1:A|to=-1001234567890|topic=42")]
    [InlineData("telegram", "secret=1:A|to=https://t.me/c/1234567890/99", "secret=1:A|to=-1001234567890")]
    [InlineData("telegram", "secret=1:A|to=https://t.me/c/1234567890/1/99", "secret=1:A|to=-1001234567890")]
    [InlineData("telegram", "secret=1:A|to=https://t.me/ops_room", "secret=1:A|to=@ops_room")]
    [InlineData("telegram", "secret=1:A|to=https://web.telegram.org/a/#-1005_42", "secret=1:A|to=-1005|topic=42")]
    [InlineData("telegram", "secret=1:A|to=-1005:42", "secret=1:A|to=-1005|topic=42")]
    [InlineData("telegram", "secret=1:A|to=-1005|topic=https://t.me/c/5/42", "secret=1:A|to=-1005|topic=42")]
    [InlineData(
        "matrix",
        "url=https://m.lan|secret=syt|to=https://matrix.to/#/!abc:m.lan?via=m.lan",
        "url=https://m.lan|secret=syt|to=!abc:m.lan")]
    [InlineData(
        "matrix",
        "url=https://m.lan|secret=syt|to=https://matrix.to/#/%21abc%3Am.lan/$event",
        "url=https://m.lan|secret=syt|to=!abc:m.lan")]
    [InlineData(
        "matrix",
        "url=https://m.lan|secret=syt|to=https://app.element.io/#/room/!abc:m.lan",
        "url=https://m.lan|secret=syt|to=!abc:m.lan")]
    [InlineData(
        "matrix",
        "url=https://m.lan|secret=syt|to=matrix:roomid/abc:m.lan?via=m.lan",
        "url=https://m.lan|secret=syt|to=!abc:m.lan")]
    [InlineData("matrix", "url=m.lan/_matrix/client/v3/sync?access_token=syt|to='!abc'", "url=https://m.lan|secret=syt|to=!abc")]
    [InlineData(
        "mail",
        "to=a@b.c|server= smtp.example.org:587 |security=STARTTLS",
        "to=a@b.c|server=smtp.example.org:587|security=starttls")]
    [InlineData("mail", "to=a@b.c|server=smtps://m.lan/", "to=a@b.c|server=m.lan|security=tls")]
    [InlineData("mail", "to=a@b.c|server=ssl://m.lan:465|security=SSL/TLS", "to=a@b.c|server=m.lan:465|security=tls")]
    [InlineData("mail", "to=a@b.c|server=smtp://a%40b.c:p/w@m.lan:25", "secret=p/w|to=a@b.c|server=m.lan:25|user=a@b.c")]
    [InlineData("mail", "to=a@b.c|server=[m.lan]:587", "to=a@b.c|server=m.lan:587")]
    [InlineData("mail", "to=a@b.c|server=fd00::25", "to=a@b.c|server=[fd00::25]")]
    [InlineData("mail", "to=a@b.c|server=[fd00::25]:25", "to=a@b.c|server=[fd00::25]:25")]
    [InlineData("mail", "to=a@b.c|server=m.lan|helo= nanny.example.org. ", "to=a@b.c|server=m.lan|helo=nanny.example.org")]
    [InlineData("mail", "to=a@b.c|server=m.lan|helo=192.0.2.7", "to=a@b.c|server=m.lan|helo=[192.0.2.7]")]
    [InlineData("mail", "to=a@b.c|server=m.lan|helo=[IPv6:fd00::7]", "to=a@b.c|server=m.lan|helo=[IPv6:fd00::7]")]
    [InlineData("sendmail", "to=a@b.c;d@e.f; ", "to=a@b.c, d@e.f")]
    [InlineData("sendmail", "to=a@b.c d@e.f\r\nroot", "to=a@b.c, d@e.f, root")]
    [InlineData("sendmail", "to='a@b.c'; <d@e.f>, mailto:g@h.i", "to=a@b.c, d@e.f, g@h.i")]
    [InlineData("sendmail", "to=\"Doe; Ann\" <a@b.c>; J\u00f6rg M. <d@e.f>", "to=\"Doe; Ann\" <a@b.c>, J\u00f6rg M. <d@e.f>")]
    [InlineData("sendmail", "to=Doe, Ann <a@b.c>; van Dijk, Jan <d@e.f>", "to=\"Doe, Ann\" <a@b.c>, \"van Dijk, Jan\" <d@e.f>")]
    [InlineData("sendmail", "to=root, Ann <a@b.c>", "to=root, Ann <a@b.c>")]
    [InlineData("sendmail", "to=root|from=root", "to=root|from=root")]
    [InlineData("sendmail", "to=a@b.c <a@b.c>, d@e.f (Dan, at home)", "to=a@b.c <a@b.c>, d@e.f (Dan, at home)")]
    public void A_pasted_value_is_understood(string kind, string pasted, string stored)
    {
        var read = TargetFields.Read(Target(kind, pasted), null);

        Assert.Equal((null, Target(kind, stored)), (read.Refusal, read.Value));
        Assert.Equal(read.Value, TargetFields.Read(read.Value!, read.Value).Value);
        Assert.Equal(read.Value, TargetFields.Read(Target(kind, pasted), read.Value).Value);
    }

    [Theory]
    [InlineData("gotify", "url=https://g.lan/message?token=X|secret=Y", "secret", "another token")]
    [InlineData("gotify", "url=https://g.lan|secret=two words", "secret", "token alone")]
    [InlineData("gotify", "url=https://g.lan|secret=https://g.lan/message?token=X", "secret", "token alone")]
    [InlineData("gotify", "url=https://g.lan|secret= ", "secret", "needs it")]
    [InlineData("ntfy", "url=https:/n.lan/t", "url", "http or https")]
    [InlineData("ntfy", "url=n.lan", "url", "end with the topic")]
    [InlineData("ntfy", "url=https://n.lan/my topic", "url", "end with the topic")]
    [InlineData("ntfy", "url=my-topic", "url", "name the server")]
    [InlineData("ntfy", "url=https://ann:pw@n.lan/t|user=bob", "user", "another user")]
    [InlineData("ntfy", "url=https://n.lan/t|topic=7", "topic", "end of its address")]
    [InlineData("ntfy", "url=https://n.lan/t|helo=a.lan", "helo", "Only email")]
    [InlineData("discord", "url=https://discord.com/channels/1/2", "url", "Create a webhook")]
    [InlineData("slack", "url=https://acme.slack.com/archives/C1", "url", "Create a webhook")]
    [InlineData("webhook", "url=https://ann:pw@w.lan/", "url", "without a password")]
    [InlineData("telegram", "secret=1:A|to=https://t.me/+AbCd", "to", "invitation")]
    [InlineData("telegram", "secret=1:A|to=https://t.me/joinchat/AbCd", "to", "invitation")]
    [InlineData("telegram", "secret=1:A|to=https://web.telegram.org/k/#-5", "to", "chat's id")]
    [InlineData("telegram", "secret=1:A|to=5|topic=Alerts", "topic", "number")]
    [InlineData("telegram", "secret=1:A|to=t.me/c/5/42/99|topic=7", "topic", "another topic")]
    [InlineData("matrix", "url=https://m.lan|secret=syt|to=https://matrix.to/#/%23ops:m.lan", "to", "room's id")]
    [InlineData("matrix", "url=https://m.lan|secret=syt|to=#ops:m.lan", "to", "room's id")]
    [InlineData("matrix", "url=https://matrix.to/#/!a:b|secret=s|to=!a:b", "url", "homeserver")]
    [InlineData("mail", "to=a@b.c|server=smtps://m.lan|security=starttls", "security", "means tls")]
    [InlineData("mail", "to=a@b.c|server=tls://m.lan", "server", "like smtp.example.org")]
    [InlineData("mail", "to=a@b.c|server=https://m.lan", "server", "like smtp.example.org")]
    [InlineData("mail", "to=a@b.c|server=a@b.c", "server", "like smtp.example.org")]
    [InlineData("mail", "to=a@b.c|server=m.lan:99999", "server", "like smtp.example.org")]
    [InlineData("mail", "to=a@b.c|server=m.lan 587", "server", "like smtp.example.org")]
    [InlineData("mail", "to=a@b.c|server=m.lan|helo=nanny", "helo", "full name")]
    [InlineData("mail", "to=a@b.c|server=m.lan|helo=a.lan\r\nRSET", "helo", "one line")]
    [InlineData("sendmail", "to=a@b.c, d@", "to", "email addresses")]
    [InlineData("sendmail", "to=a@b.c, Ann Doe", "to", "email addresses")]
    [InlineData("sendmail", "to=Ann <a@b.c> Bob <d@e.f>", "to", "email addresses")]
    [InlineData("sendmail", "to=a@b.c\nBcc: d@e.f", "to", "email addresses")]
    [InlineData("sendmail", "to=;", "to", "needs it")]
    public void A_wrong_value_is_refused_with_its_field_and_cure(string kind, string pasted, string field, string cure)
    {
        var refusal = TargetFields.Read(Target(kind, pasted), null).Refusal;

        Assert.Equal(field, refusal?.Code);
        Assert.Contains(cure, refusal!.Message);
    }

    [Theory]
    [InlineData("ntfy", "url=https://n.lan/t|secret=tk|fingerprint=PRINT", "", "url=https://n.lan/t|secret=tk|fingerprint=PRINT")]
    [InlineData(
        "ntfy",
        "url=https://n.lan/t|secret=tk|ca_certificate=ROOT",
        "url=https://n.lan/t",
        "url=https://n.lan/t|secret=tk|ca_certificate=ROOT")]
    [InlineData(
        "ntfy",
        "url=https://n.lan/t|secret=tk|fingerprint=PRINT",
        "fingerprint=PRINT",
        "url=https://n.lan/t|secret=tk|fingerprint=PRINT")]
    [InlineData("ntfy", "url=https://n.lan/t|secret=tk|fingerprint=PRINT", "fingerprint=", "url=https://n.lan/t|secret=tk")]
    [InlineData(
        "ntfy",
        "url=https://n.lan/t|secret=tk|fingerprint=PRINT",
        "url=https://n.lan/t|secret=tk|ca_certificate=ROOT",
        "url=https://n.lan/t|secret=tk|ca_certificate=ROOT")]
    [InlineData(
        "ntfy",
        "url=https://n.lan/t|secret=tk|fingerprint=PRINT",
        "url=https://n.lan/other",
        "url=https://n.lan/other|fingerprint=PRINT")]
    [InlineData("ntfy", "url=https://n.lan/t|secret=tk|fingerprint=PRINT", "url=https://other.lan/t", "url=https://other.lan/t")]
    [InlineData("ntfy", "url=https://n.lan/t|secret=tk|fingerprint=PRINT", "url=http://n.lan/t", "url=http://n.lan/t")]
    [InlineData("ntfy", "url=https://n.lan/t|secret=tk", "fingerprint=PRINT", "refused: url")]
    [InlineData("ntfy", "url=https://n.lan/t|secret=tk|fingerprint=PRINT", "url=https://n.lan/t|fingerprint=OTHER", "refused: secret")]
    [InlineData("ntfy", "url=https://n.lan/t|secret=tk", "url=t", "refused: url")]
    [InlineData(
        "ntfy",
        "url=https://n.lan/t|secret=tk",
        "url=https://n.lan/t|secret=tk|fingerprint=PRINT|ca_certificate=ROOT",
        "refused: fingerprint")]
    [InlineData("ntfy", "url=https://n.lan/t|secret=tk", "url=http://n.lan/t|ca_certificate=ROOT", "refused: ca_certificate")]
    [InlineData("slack", "url=https://n.lan/t", "ca_certificate=ROOT", "refused: url")]
    [InlineData(
        "webhook",
        "url=https://n.lan/t|secret=tk",
        "url=https://n.lan/t|fingerprint=PRINT",
        "url=https://n.lan/t|secret=tk|fingerprint=PRINT")]
    [InlineData("gotify", "url=https://g.lan|secret=X", "ca_certificate=ROOT", "refused: secret")]
    [InlineData("gotify", "url=https://g.lan|secret=X", "secret=X|ca_certificate=ROOT", "url=https://g.lan|secret=X|ca_certificate=ROOT")]
    [InlineData("gotify", "url=https://g.lan/message?token=X|secret=X ", "", "url=https://g.lan/message|secret=X")]
    [InlineData(
        "mail",
        "secret=pw|to=a@b.c|server=m.lan|user=u|fingerprint=PRINT|helo=a.lan",
        "to=a@b.c|server=M.lan|user=u",
        "secret=pw|to=a@b.c|server=M.lan|user=u|fingerprint=PRINT|helo=a.lan")]
    [InlineData(
        "mail",
        "secret=pw|to=a@b.c|server=m.lan|user=u|helo=a.lan",
        "to=a@b.c|server=m.lan|user=u|helo=",
        "secret=pw|to=a@b.c|server=m.lan|user=u")]
    [InlineData("mail", "secret=pw|to=a@b.c|server=m.lan|user=u", "to=a@b.c|server=m.lan|user=u|fingerprint=PRINT", "refused: secret")]
    [InlineData("mail", "secret=pw|to=a@b.c|server=m.lan|user=u", "to=a@b.c|server=m.lan|user=u|security=none", "refused: secret")]
    [InlineData("mail", "secret=pw|to=a@b.c|server=m.lan|user=u", "to=a@b.c|server=other.lan|user=u", "refused: secret")]
    [InlineData("mail", "to=a@b.c|server=m.lan", "to=a@b.c|server=m.lan|fingerprint=PRINT", "to=a@b.c|server=m.lan|fingerprint=PRINT")]
    [InlineData("webhook", "url=https://w.lan", "template=[\"{{secret}}\"]", "refused: secret")]
    [InlineData("webhook", "url=https://w.lan|secret=k", "template=[\"{{secret}}\"]", "refused: secret")] // it has only signed
    [InlineData(
        "webhook", "url=https://w.lan|secret=k|template=[\"{{secret}}\"]", "template=[1,\"{{secret}}\"]",
        "url=https://w.lan|secret=k|template=[1,\"{{secret}}\"]")]
    [InlineData(
        "webhook", "url=https://w.lan|secret=k|template=[\"{{secret}}\"]", "url=https://other.lan|template=[\"{{secret}}\"]",
        "refused: secret")]
    [InlineData(
        "webhook", "url=https://w.lan|secret=k|template=[\"{{secret}}\"]",
        "url=https://w.lan|template=[\"{{secret}}\"]|fingerprint=PRINT", "refused: secret")]
    [InlineData("telegram", "secret=1:A|to=-5|topic=7", "to=-5", "secret=1:A|to=-5|topic=7")]
    [InlineData("telegram", "secret=1:A|to=-5|topic=7", "to=-6", "secret=1:A|to=-6")]
    [InlineData("telegram", "secret=1:A|to=-5", "url=https://tg.lan|to=-5", "refused: secret")]
    [InlineData("telegram", "url=https://tg.lan|secret=1:A|to=-5", "secret=https://api.telegram.org/bot2:B|to=-5", "secret=2:B|to=-5")]
    public void A_change_keeps_what_it_leaves_out_but_no_secret_for_another_place(string kind, string old, string sent, string expected)
    {
        var read = TargetFields.Read(Target(kind, sent), Target(kind, old));

        if (expected.StartsWith("refused: ", StringComparison.Ordinal))
        {
            Assert.Equal(expected, $"refused: {read.Refusal?.Code}");
        }
        else
        {
            Assert.Equal((null, Target(kind, expected)), (read.Refusal, read.Value));
        }
    }

    [Theory]
    [InlineData("telegram", "to=t.me/c/5/42", "set topic to 42")]
    [InlineData("telegram", "to=t.me/c/5/42|topic=42", null)]
    [InlineData("telegram", "to=t.me/c/5/42/99", null)]
    public void What_could_be_meant_otherwise_is_said(string kind, string pasted, string? expected)
    {
        var notice = PastedTarget.Notice(Target(kind, pasted));

        Assert.True(expected is null ? notice is null : notice?.Contains(expected, StringComparison.Ordinal) is true, notice);
    }

    [Fact]
    public void A_fingerprint_is_read_as_tools_print_it()
    {
        var digits = Print.Replace(":", null, StringComparison.Ordinal);
        string[] right =
        [
            Print, Print.ToLowerInvariant(), digits, Print.Replace(':', ' '), $"\"{Print}\"\r\n", $"{Print}.",
            $"sha256 Fingerprint={Print}", $"Fingerprint (sha256): {Print}", $"SHA-256\t{digits}", $"sha256:{digits}", $"\u200E{digits}",
            $"SHA256 Fingerprint={Print}", Print.Insert(48, "\n"),
        ];
        string[] wrong = [$"SHA1 Fingerprint={Print[..59]}", Print[..59], Print[3..], $"{Print}:00", $"{digits[1..]}G", Root, "true", "*"];

        Assert.All(right, text => Assert.Equal(Print, PastedTrust.Fingerprint(text).Value));
        Assert.All(wrong, text => Assert.Equal("fingerprint", PastedTrust.Fingerprint(text).Refusal?.Code));
    }

    [Fact]
    public void An_authority_is_read_as_people_paste_it_and_never_with_a_key()
    {
        var chain = Intermediate + Root;
        string[] right =
        [
            chain, chain.ReplaceLineEndings("\r\n"), chain.ReplaceLineEndings(" "), chain.ReplaceLineEndings(string.Empty),
            chain.ReplaceLineEndings("\\n"), chain.ReplaceLineEndings("\n    "), $"\uFEFF\"{chain}\"", chain + Root,
            $"subject=CN=intermediate\n{Intermediate}---\nBag Attributes\n{Root}",
        ];
        using var key = Certificates.Root.GetECDsaPrivateKey()!;
        (string Text, string Cure)[] wrong =
        [
            (Root + key.ExportPkcs8PrivateKeyPem(), "private key"), (key.ExportECPrivateKeyPem(), "private key"),
            (key.ExportSubjectPublicKeyInfoPem(), "text of a PEM file"), ("/etc/ssl/certs/ca.pem", "text of a PEM file"),
            (Root + Intermediate[..100], "not complete"), (Root.Remove(40, 4), "damaged"),
            (string.Concat(Enumerable.Repeat(Root, 9)), "at most 8"),
        ];

        Assert.All(right, text => Assert.Equal(chain, PastedTrust.Authorities(text).Value));
        Assert.All(wrong, row => Assert.Contains(row.Cure, PastedTrust.Authorities(row.Text).Refusal?.Message));
    }

    private static NotificationTarget Target(string kind, string fields)
    {
        var named = new Dictionary<string, string> { ["PRINT"] = Print, ["OTHER"] = Certificates.Stranger.Fingerprint(), ["ROOT"] = Root };
        var values = $"kind={kind}|dashboard=https://nanny.lan|{fields}".Split('|', StringSplitOptions.RemoveEmptyEntries)
            .Select(field => field.Split('=', 2))
            .ToDictionary(field => field[0], field => named.GetValueOrDefault(field[1], field[1]));
        return JsonSerializer.SerializeToElement(values).Deserialize<NotificationTarget>(Json)!;
    }
}
