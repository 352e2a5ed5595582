using System.Text.Json;
using System.Text.RegularExpressions;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Scenarios.Tests;

public sealed class DeliveryTests
{
    private static readonly string[] Kinds = ["mail", "webhook"];

    [Fact]
    public async Task No_notification_quotes_a_commands_output_though_the_alert_does()
    {
        await using var fleet = await InProcessFleet.Start();
        fleet.Watches = true;
        await fleet.Grains.Alerting().PutTarget("hook", new() { Kind = "webhook" });
        await fleet.Grains.Alerting().PutRule("problems", new() { Kinds = ["patch-failed"], WaitSeconds = 0 });
        await fleet.AddCluster(1, Guest("web"));
        var detail = $"exit code 1: {QuotedOutput.Of("postgres://billing:S3cret@localhost")}";
        fleet.OtherSources = (_, job) => job is PatchJob { Mode: PatchMode.Apply }
            ? Task.FromResult(new JobReport(job.Id, JobOutcome.Failed, detail) { Code = JobCode.ScriptFailed })
            : null;

        await fleet.Batch(PatchMode.Apply);

        Assert.Contains("S3cret", (await fleet.OpenAlerts("patch-failed"))[0].Text);
        await fleet.Until(() => Task.FromResult(fleet.Inbox.Received.Count), count => count > 0, "the notification");
        var message = fleet.Inbox.Received.First().Message;
        Assert.EndsWith("exit code 1", message.Lines[0]);
        Assert.DoesNotContain("S3cret", JsonSerializer.Serialize(message));
    }

    // No target can confirm to a server that dies while it sends: then the message under way comes again, with its id.
    [Theory]
    [InlineData(60, 2)]
    [InlineData(1200, 4, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task Each_failure_is_in_one_message_to_each_target_though_the_server_dies_while_it_sends(int count, int crashes)
    {
        await using var fleet = await InProcessFleet.Start();
        fleet.Watches = true;
        foreach (var kind in Kinds)
        {
            await fleet.Grains.Alerting().PutTarget(kind, new() { Kind = kind });
        }

        await fleet.Grains.Alerting().PutRule("problems", new() { Kinds = ["patch-failed"], WaitSeconds = 0 });
        string[] names = [.. Enumerable.Range(0, count).Select(number => $"ct{number:D4}")];
        await fleet.AddCluster(4, [.. names.Select(name => Guest(name))]);
        fleet.AtWork = _ => Task.FromResult(false);
        foreach (var wave in names.Chunk(count / crashes))
        {
            var before = fleet.Inbox.Received.Count;
            fleet.Inbox.LosesAnswers = true;
            await fleet.StartBatch(PatchMode.Apply, guest => wave.Contains(guest.Name));
            await fleet.Until(() => Task.FromResult(fleet.Inbox.Received.Count), now => now > before, "a message under way");
            await fleet.Restart();
            fleet.Inbox.LosesAnswers = false;
            await fleet.Until(() => Task.FromResult(Kinds.All(kind => Named(kind).Contains(wave[^1]))), all => all, "the last of a wave");
        }

        await fleet.Until(() => Task.FromResult(Kinds.Min(kind => Named(kind).Count())), least => least >= count, "all failures");
        await fleet.Pass(TimeSpan.FromSeconds(10)); // for any that comes twice
        Assert.All(Kinds, kind => Assert.Equal(names, Named(kind).Order(StringComparer.Ordinal)));
        var repeats = Kinds.Sum(kind => Messages(kind).Count() - Messages(kind).DistinctBy(message => message.Id).Count());
        Assert.InRange(repeats, crashes, 2 * crashes * Kinds.Length); // the last tick before a restart may try once more

        IEnumerable<Message> Messages(string kind) =>
            fleet.Inbox.Received.Where(received => received.Kind == kind).Select(received => received.Message);

        IEnumerable<string> Named(string kind) =>
            Messages(kind).DistinctBy(message => message.Id).SelectMany(message => message.Alerts)
                .Select(alert => Regex.Match(alert.Text, @"ct\d{4}(?= has no space)").Value);
    }
}
