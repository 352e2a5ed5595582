using System.Text.RegularExpressions;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Domain.Tests.Notifications;

public sealed class MessageWordsTests
{
    private const string Since = "Tue 2 Feb 2027, 13:00 (Europe/Berlin)";
    private const string Until = "Tue 2 Feb 2027, 14:00 (Europe/Berlin)";
    private const string Sender = "Sent by NannyOrleans on nanny.example.org.";

    private static readonly DateTimeOffset Noon = new(2027, 2, 2, 12, 0, 0, TimeSpan.Zero);
    private static readonly MessageWords Words = new("nanny.example.org", TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin"));
    private static readonly Alert Ceph = new("ceph", AlertLevel.Warning, "key", "lab: Ceph: OSD_DOWN", "/clusters/lab") { BeganAt = Noon };

    [Fact]
    public void An_alert_is_said_once_with_severity_time_and_server() =>
        Assert.Equal(["Warning: lab: Ceph: OSD_DOWN", "Run ceph health detail.", $"Since {Since}. {Sender}"], Said(Of(Ceph)));

    [Fact]
    public void Its_end_says_how_bad_it_was_and_for_how_long() => Assert.Equal(
        ["Resolved: lab: Ceph: OSD_DOWN", $"Warning from {Since} until {Until}. {Sender}"],
        Said(Of(Ceph with { EndedAt = Noon.AddHours(1) })));

    [Fact]
    public void Several_have_the_worst_severity_and_the_earliest_time() => Assert.Equal(
        ["Error: Ceph is not healthy (2)", "Run ceph health detail.", "far: Ceph: PG_DAMAGED", Ceph.Text, $"Since {Since}. {Sender}"],
        Said(Of(Ceph with { Text = "far: Ceph: PG_DAMAGED", Severity = AlertLevel.Error, BeganAt = Noon.AddHours(1) }, Ceph)));

    [Fact]
    public void A_digest_does_not_begin_with_its_title()
    {
        var digest = Digest.Of("1", new Dictionary<string, RosterMachine>(), [], [], [], [], Noon);

        Assert.Equal(
            [
                "Info: Digest: No machine was updated", "Machines: 0 up to date, 0 with pending work, 0 urgent, 0 not checked.",
                $"From {Since} until {Until}. {Sender}",
            ],
            Said(digest with { Since = Noon, Until = Noon.AddHours(1) }));
    }

    [Fact]
    public void A_long_text_is_divided_after_its_first_statement()
    {
        var details = string.Join(' ', Enumerable.Repeat("word", 40));

        var said = Said(Of(Ceph with { Text = $"lab: web has no space left: {details}" }));

        Assert.Equal(["Warning: lab: web has no space left", details], said[..2]);
    }

    [Theory]
    [InlineData("word ")]
    [InlineData("x")]
    [InlineData("x😀")]
    [InlineData("😀")]
    public void A_long_text_without_a_statement_loses_and_repeats_nothing(string piece)
    {
        var text = $"a{string.Concat(Enumerable.Repeat(piece, 150))}z";

        var said = Said(Of(Ceph with { Text = text }));

        Assert.InRange(said[0].Length, 60, 130);
        Assert.False(char.IsLowSurrogate(said[1][1]));
        Assert.Equal($"Warning:{text.Replace(" ", "")}", $"{said[0]}{said[1]}".Replace("……", "").Replace(" ", ""));
    }

    [Fact]
    public void Time_and_server_stay_when_the_lines_are_cut()
    {
        var message = Of([.. Enumerable.Range(0, 500).Select(number => Ceph with { Text = $"cluster {number} is not well" })]);

        var lines = Words.ForPeople(message, 1200).Lines;

        Assert.Matches(@"^… and 4\d\d more$", lines[^2]);
        Assert.Equal($"Since {Since}. {Sender}", lines[^1]);
    }

    [Fact]
    public void The_shorter_forms_keep_severity_time_and_server_and_the_plain_one_has_nothing_of_the_alert()
    {
        string[] rest = ["The full text could not be delivered. Open the link to read it.", $"Since {Since}. {Sender}"];
        var plain = Of(Ceph) with { Form = MessageForm.Plain };

        Assert.Equal(["Warning: lab: Ceph: OSD_DOWN", .. rest], Said(Of(Ceph) with { Form = MessageForm.TitleAndLink }));
        Assert.Equal(["Warning: See the dashboard", .. rest], Said(plain));
        Assert.True(plain.InItsForm() is { Title: "See the dashboard", Page: "/alerts", Alerts: [] });
    }

    [Fact]
    public void The_test_message_is_a_warning_that_names_product_and_server()
    {
        var test = Words.Test("1", "admin", Noon);

        Assert.Equal(AlertLevel.Warning, test.Severity);
        Assert.Equal(
            [
                "Test", "This is NannyOrleans on nanny.example.org. admin has tested this target.", "This test has the priority of a warning.",
                $"On {Since}.",
            ],
            Said(test));
    }

    [Theory]
    [InlineData("https://nanny.example.org:8443", "nanny.example.org")]
    [InlineData("http://localhost:8080", "machine")]
    [InlineData("https://192.0.2.7", "machine")]
    [InlineData("https://[2001:db8::1]", "machine")]
    [InlineData(null, "machine")]
    public void The_server_has_the_name_of_its_links_or_of_its_machine(string? dashboard, string server) =>
        Assert.Equal(server, MessageWords.Of(dashboard, "machine", TimeZoneInfo.Utc).Server);

    [Fact]
    public void No_cure_of_the_update_script_comes_beside_the_alerts_own()
    {
        var root = AppContext.BaseDirectory[..AppContext.BaseDirectory.LastIndexOf("/tests/", StringComparison.Ordinal)];
        var cures = Regex.Matches(File.ReadAllText($"{root}/src/Scripts/common.sh"), """(?m)^ +([a-z-]+)\) cure=['"](.+)['"] ;;$""");

        Assert.Contains(cures, cure => cure.Groups[1].Value is "hook-failed");
        Assert.All(cures, cure =>
        {
            var code = cure.Groups[1].Value;
            var line = FailureAdvice.Line("web", new(code, $"It has failed. {cure.Groups[2].Value}"));
            Assert.Matches(@": It has failed\.( This machine's clock says .* UTC\.)?$", line);
            Assert.Contains(FailureAdvice.Of(code).Cure, Said(Of(Ceph with { Code = code, Text = line })));
        });
    }

    [Theory]
    [InlineData("hook-failed", "web failed. Mend what the script complains of; the next update runs it again.", "update runs")]
    [InlineData("release-mismatch", "Nothing was installed. Write \"bookworm\" there.", "Write")]
    [InlineData("database-damaged", "apk cannot read its database. Restore it from a backup; apk cannot repair it.", "backup")]
    [InlineData("agent-offline", "It is offline. Run on the host: systemctl status nannyagent", "systemctl")]
    public void A_text_with_its_own_cure_has_one_cure(string code, string text, string words) =>
        Assert.Single(Said(Of(Ceph with { Code = code, Text = text })), line => line.Contains(words));

    [Fact]
    public void The_scripts_cure_stays_where_the_alerts_cure_is_another() => Assert.EndsWith(
        "Give this machine more memory.",
        Said(Of(Ceph with { Kind = "campaign-halted", Text = "It has halted. Give this machine more memory." }))[0]);

    private static Message Of(params Alert[] alerts) => Message.Of("1", alerts);

    private static string[] Said(Message message)
    {
        var shown = Words.ForPeople(message);
        return [shown.Title, .. shown.Lines];
    }
}
