using System.Text.Json;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Tests.Notifications;

public sealed class QuotedOutputTests
{
    [Theory]
    [InlineData("web did not start again: “S3cret”. Correct that.", "web did not start again. Correct that.")]
    [InlineData("The tag cannot be set. “S3cret. More”. Try again.", "The tag cannot be set. Try again.")]
    [InlineData("“S3cret”. Free some space.", "Free some space.")]
    [InlineData("pct: exit code 1: “S3cret”; qm: exit code 2: “S3cret”", "pct: exit code 1; qm: exit code 2")]
    [InlineData("web has failed: “postgres://billing:S3c…", "web has failed")]
    [InlineData("S3cret@localhost”. Correct that.", "Correct that.")]
    [InlineData("\"nginx -t\" fails.", "\"nginx -t\" fails.")]
    public void Only_our_own_words_are_left(string message, string left) => Assert.Equal(left, QuotedOutput.Omit(message));

    [Fact]
    public void A_length_limit_shortens_the_output_before_our_own_words()
    {
        const string Words = "It failed; so did pct. Not rolled back.";
        var output = QuotedOutput.Of("cannot open “billing” with S3cret 😀\n");
        var message = $"It failed: {output}; so did pct: {output}. Not rolled back.";
        for (var longest = Words.Length; longest <= message.Length; longest++)
        {
            foreach (var shortened in new[] { PlainText.Of(message, longest), Message.Line(message, longest) })
            {
                Assert.InRange(shortened.Length, Words.Length, longest);
                Assert.Equal(Words, QuotedOutput.Omit(shortened));
            }
        }

        Assert.Contains("“cannot open", PlainText.Of(message, message.Length - 5));
    }

    [Fact]
    public void No_part_of_a_notification_keeps_it()
    {
        var text = $"web has failed: {QuotedOutput.Of($"S3cret {new string('x', 200)}")}.";
        var alert = new Alert("patch-failed", AlertLevel.Error, "key", text, "/alerts") { Cause = text };
        var report = new RunReport(text, default, "/schedules", [new(ReportTopic.Failed, "web", text)]);

        var sent = (Message.Of("1", [alert]) with { Report = report }).WithoutOutput();

        Assert.DoesNotContain("S3cret", JsonSerializer.Serialize(sent));
        Assert.Equal(("web has failed.", "web has failed."), (sent.Title, sent.Report!.Lines[0].Text));
    }
}
