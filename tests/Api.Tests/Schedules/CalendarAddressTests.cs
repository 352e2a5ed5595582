using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using NannyOrleans.Api.Freezes;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts.Freezes;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Silo.Audit;
using static NannyOrleans.Api.Tests.Schedules.CalendarServer;

namespace NannyOrleans.Api.Tests.Schedules;

public sealed class CalendarAddressTests
{
    private const string Text = "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nBEGIN:VEVENT\r\nUID:1\r\nSUMMARY:Büro\r\n"
        + "DTSTART;VALUE=DATE:20261224\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n";

    private static readonly byte[] Calendar = Encoding.UTF8.GetBytes(Text);
    private readonly FakeTimeProvider clock = new(Some.Noon);

    [Theory]
    [InlineData("webcal://cal.example/a.ics", "https://cal.example/a.ics")]
    [InlineData("WEBCALS://Cal.Example:8443/A.ics", "https://cal.example:8443/A.ics")]
    [InlineData("webcal://https://cal.example/a.ics", "https://cal.example/a.ics")]
    [InlineData("HTTP://cal.example/?u=webcal://b.example/", "http://cal.example/?u=webcal://b.example/")]
    [InlineData(" <https://cal.example/a.ics>\r\n", "https://cal.example/a.ics")]
    [InlineData("\u201Chttps://cal.example/a.ics\u200B\u201D\u00A0", "https://cal.example/a.ics")]
    [InlineData("https://cal.example/long\r\n  er.ics", "https://cal.example/longer.ics")]
    [InlineData("cal.example/My Team.ics", "https://cal.example/My%20Team.ics")]
    [InlineData("https://cal.example/de.german%23holiday%40group/basic.ics", "https://cal.example/de.german%23holiday%40group/basic.ics")]
    [InlineData("https://a@b.example:p@ss@cal.example/a@b.example/", "https://a%40b.example:p%40ss@cal.example/a@b.example/")]
    [InlineData("http://nas:5232/dav/a@b.example/a.ics", "http://nas:5232/dav/a@b.example/a.ics")]
    [InlineData("https://ann:pw@nas/a.ics?user=a@b.example", "https://ann:pw@nas/a.ics?user=a@b.example")]
    [InlineData("http://[::1]:5232/a.ics", "http://[::1]:5232/a.ics")]
    public void An_address_is_taken_as_it_is_pasted_and_again_as_it_is_stored(string pasted, string meant)
    {
        var address = PastedAddress.Read(pasted).Value;

        Assert.Equal(meant, address.AbsoluteUri);
        Assert.Equal(meant, PastedAddress.Read(address.OriginalString).Value.AbsoluteUri);
    }

    [Fact]
    public void A_stored_address_stays_possible_where_a_new_one_is_not_clear()
    {
        var stored = new Uri("http://nas:5232/ann@example.org/freezes/");

        Assert.Contains("%40", PastedAddress.Read(stored.OriginalString).Problem);
        Assert.Same(stored, PastedAddress.Read(stored.OriginalString, stored).Value);
    }

    [Fact]
    public async Task A_password_is_stored_encrypted_and_no_calendar_is_read_without_it()
    {
        using var server = new CalendarServer(_ => Answer(200, Calendar));
        var secrets = new SecretBox(RandomNumberGenerator.GetBytes(32));
        var typed = new Freeze("f", []) { Url = new Uri($"http://ann:s3cr%40t@{server.Authority}/a.ics?b=1") };

        var stored = typed.Sealed(secrets);

        Assert.Equal($"http://{server.Authority}/a.ics?b=1", stored.Url!.OriginalString);
        Assert.DoesNotContain("s3cr%40t", Encoding.Latin1.GetString(Convert.FromBase64String(stored.SealedUrl!)));
        Assert.Same(stored, stored.Sealed(secrets));
        Assert.Same(typed, typed.Opened(secrets));
        Assert.Equal(typed.Url!.OriginalString, stored.Opened(secrets).Url!.OriginalString);

        var withOtherKey = await CalendarAddress.Fetch(stored.Opened(new SecretBox(new byte[32])), clock).Within("the refusal");
        Assert.Contains("audit.key", withOtherKey.Refusal?.Message);
        Assert.Empty(server.Requests);

        var read = await CalendarAddress.Fetch(stored.Opened(secrets), clock).Within("the calendar");
        Assert.Null(read.Refusal);
        Assert.Contains(Convert.ToBase64String("ann:s3cr@t"u8), Assert.Single(server.Requests));
    }

    [Theory]
    [InlineData("", "must begin with")]
    [InlineData("/srv/secret.ics", "must begin with")]
    [InlineData("secret.ics", "must begin with")]
    [InlineData("ftp://ann:secret@cal.example/a.ics", "must begin with")]
    [InlineData("https://", "host or port")]
    [InlineData("https://ann:secret#1@cal.example/a.ics", "%23")]
    [InlineData("https://ann:my@secret/1@cal.example/a.ics", "%2F")]
    [InlineData("https://ann:123/secret@cal.example/a.ics", "%2F")]
    [InlineData("https://cal.example/secret.ics\nhttps://cal.example/b.ics", "several addresses")]
    public void A_text_that_is_no_address_gets_its_cure_and_is_not_repeated(string pasted, string cure)
    {
        var problem = PastedAddress.Read(pasted).Problem;

        Assert.Contains(cure, problem);
        Assert.DoesNotContain("secret", problem);
    }

    [Theory]
    [InlineData("gzip", "gzip")]
    [InlineData("zlib", "deflate")]
    [InlineData("deflate", "deflate")]
    [InlineData("br", "br")]
    [InlineData("gzip", "x-gzip")]
    [InlineData("gzip", "identity")]
    public async Task A_compressed_calendar_is_read_and_its_limit_counts_unpacked(string packing, string named)
    {
        var large = Encoding.UTF8.GetBytes(Text.PadRight(4 << 20));

        IsRead(await Fetch(Answer(200, Packed(Calendar, packing), $"Content-Encoding: {named}")));
        IsRefused(await Fetch(Answer(200, Packed(large, packing), $"Content-Encoding: {named}")), "more than 4 MiB");
    }

    [Theory]
    [InlineData("utf-8", "text/calendar; charset=utf8")]
    [InlineData("utf-8", "text/calendar; charset=\"UTF-16\"")]
    [InlineData("utf-8", "text/html; charset=nonsense")]
    [InlineData("latin1", "text/calendar; charset=windows-1252")]
    [InlineData("latin1", "text/calendar; charset=utf-8")]
    [InlineData("utf-16", "application/octet-stream")]
    public async Task The_charset_and_type_that_a_server_names_do_not_matter(string encoding, string type) =>
        IsRead(await Fetch(Answer(200, Encoding.GetEncoding(encoding).GetBytes(Text), $"Content-Type: {type}")));

    [Theory]
    [InlineData("ann:secret", "ann:secret")]
    [InlineData("ann%40example.org:s%2F%23%3F%25%3A", "ann@example.org:s/#?%:")]
    [InlineData("ann@example.org:p@ss w+rd:100%", "ann@example.org:p@ss w+rd:100%")]
    [InlineData(@"OFFICE\jörg:gr%C3%BCn", @"OFFICE\jörg:grün")]
    [InlineData("token", "token:")]
    public async Task User_and_password_are_sent_with_the_headers_that_servers_ask_for(string typed, string meant)
    {
        using var server = new CalendarServer(_ => Answer(200, Calendar));

        IsRead(await Fetch($"http://{typed}@{server.Authority}/a.ics?export#top"));

        var request = Assert.Single(server.Requests);
        Assert.StartsWith("GET /a.ics?export HTTP/1.1\n", request);
        Assert.Contains($"Authorization: Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(meant))}\n", request);
        Assert.Matches("User-Agent: Mozilla/5.0 .*Chrome/.* NannyOrleans\n", request);
        Assert.Contains("Accept: text/calendar", request);
    }

    [Theory]
    [InlineData(301, "Basic realm=\"r\"")]
    [InlineData(302, "Digest realm=\"r\", nonce=\"n\", qop=\"auth\"")]
    [InlineData(308, "Basic realm=\"r\"")]
    public async Task A_password_follows_a_redirect_on_its_own_server_and_never_to_another(int status, string challenge)
    {
        using var other = new CalendarServer(_ => Answer(401, [], $"WWW-Authenticate: {challenge}"));
        using var own = new CalendarServer(request => request.Split(' ')[1] switch
        {
            "/away" => Answer(status, [], $"Location: http://{other.Authority}/a.ics"),
            "/moved" => Answer(status, [], "Location: a.ics"),
            _ when request.Contains($"Authorization: {challenge.Split(' ')[0]} ") => Answer(200, Calendar),
            _ => Answer(401, [], $"WWW-Authenticate: {challenge}"),
        });

        IsRead(await Fetch($"http://ann:secret@{own.Authority}/moved"));
        IsRefused(await Fetch($"http://ann:secret@{own.Authority}/away"), "a password is not sent on");
        Assert.DoesNotContain("Authorization", Assert.Single(other.Requests));
    }

    [Theory]
    [InlineData(401, "", null, "does not accept the user and password")]
    [InlineData(403, "", null, "403. It does not allow the access")]
    [InlineData(404, "secret", null, "404. There is no calendar at this address")]
    [InlineData(429, "", "Retry-After: 60", "too many requests")]
    [InlineData(503, "", null, "The fault is in that server")]
    [InlineData(206, Text, null, "206. It sends no calendar")]
    [InlineData(302, "", "Location: /secret", "redirects more than 5 times")]
    [InlineData(302, "", "Location: mailto:ann@example.org", "not a web address")]
    [InlineData(302, "", null, "302. It sends no calendar")]
    [InlineData(200, "\n<!DOCTYPE html><input type=password>", null, "a sign-in page")]
    [InlineData(200, "<html>December</html>", null, "a web page")]
    [InlineData(200, "{\"error\":\"secret\"}", null, "not an .ics file")]
    [InlineData(200, "", null, "an empty answer")]
    [InlineData(200, Text, "Content-Encoding: gzip", "can't be unpacked")]
    [InlineData(200, "packed", "Content-Encoding: compress", "compression that is not known")]
    public async Task Each_answer_without_a_calendar_has_its_own_cause(int status, string body, string? header, string cause) =>
        IsRefused(await Fetch(Answer(status, Encoding.UTF8.GetBytes(body), header ?? "Server: test")), cause);

    [Fact]
    public async Task A_server_that_asks_for_a_sign_in_gets_the_form_of_the_address()
    {
        using var server = new CalendarServer(_ => Answer(401, []));

        IsRefused(await Fetch($"http://{server.Authority}/secret"), "https://USER:PASSWORD@HOST/PATH");
    }

    [Fact]
    public async Task A_calendar_that_is_cut_off_is_not_a_shorter_one()
    {
        IsRefused(await Fetch(Answer(200, [.. Calendar, .. Calendar])[..^Calendar.Length]), "before the calendar's end");
        Assert.True((await Fetch(Answer(200, Packed(Calendar, "gzip")[..^20], "Content-Encoding: gzip"))).IsRefused);
    }

    [Fact]
    public async Task A_closed_port_and_an_untrusted_certificate_have_their_own_causes()
    {
        using var closed = new Socket(SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UtcNow.AddYears(1));
        using var server = new CalendarServer(_ => Answer(200, Calendar), certificate);

        IsRefused(await Fetch($"http://ann:secret@127.0.0.1:{((IPEndPoint)closed.LocalEndPoint!).Port}/secret"), "refused the connection");
        IsRefused(await Fetch($"webcal://ann:secret@{server.Authority}/secret"), "is not trusted");
        Assert.DoesNotContain(server.Requests, request => request.Contains("Authorization"));
    }

    [Fact]
    public async Task A_server_that_does_not_answer_is_given_up()
    {
        using var server = new CalendarServer(_ => null);
        var fetching = Fetch($"http://{server.Authority}/secret");
        await server.Asked.Within("the request");

        clock.Advance(TimeSpan.FromSeconds(10));

        IsRefused(await fetching, "did not answer within 10 seconds");
    }

    private static void IsRead(Outcome<Freeze> read)
    {
        Assert.Null(read.Refusal);
        Assert.Single(read.Value!.Periods);
    }

    private static void IsRefused(Outcome<Freeze> read, string cause)
    {
        Assert.Contains(cause, read.Refusal?.Message);
        Assert.DoesNotMatch("ann|secret(?! link)", read.Refusal!.Message.Replace("NannyOrleans", null));
    }

    private static byte[] Packed(byte[] plain, string packing)
    {
        using var packed = new MemoryStream();
        using (Stream packer = packing switch
        {
            "gzip" => new GZipStream(packed, CompressionLevel.Fastest),
            "zlib" => new ZLibStream(packed, CompressionLevel.Fastest),
            "deflate" => new DeflateStream(packed, CompressionLevel.Fastest),
            _ => new BrotliStream(packed, CompressionLevel.Fastest),
        })
        {
            packer.Write(plain);
        }

        return packed.ToArray();
    }

    private async Task<Outcome<Freeze>> Fetch(byte[] answer)
    {
        using var server = new CalendarServer(_ => answer);
        return await Fetch($"http://ann:secret@{server.Authority}/secret.ics?key=secret");
    }

    private Task<Outcome<Freeze>> Fetch(string pasted) =>
        CalendarAddress.Fetch(new("f", []) { Url = PastedAddress.Read(pasted).Value }, clock).Within("the calendar");
}
