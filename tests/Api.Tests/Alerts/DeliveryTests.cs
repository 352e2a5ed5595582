using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using MimeKit;
using NannyOrleans.Tests.Postgres;
using static NannyOrleans.Api.Tests.Schedules.SimulatedFleet;

namespace NannyOrleans.Api.Tests.Alerts;

/// <summary>Real servers, killed while they send to real targets. The large counts are in <c>Scenarios.Tests</c>.</summary>
[NotQuick]
public sealed class DeliveryTests(SharedPostgres postgres)
{
    // Neither SMTP nor HTTP can confirm to a process that is being killed: then the one message under way comes again, with its id.
    [Theory]
    [InlineData(false, 8, 1)]
    [InlineData(true, 24, 1, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(false, 120, 2, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task Each_failure_is_in_one_mail_and_one_webhook_though_the_server_is_killed(bool onPostgres, int count, int kills)
    {
        await using var world = await Receivers.Start();
        await using var fleet =
            await Start(false, onPostgres ? await postgres.NewDatabase() : null, Looking, ("SSL_CERT_FILE", world.Certificate));
        await fleet.Put("notifications/targets/hook", new { kind = "webhook", url = world.Web });
        await fleet.Put("notifications/targets/mail", new
        {
            kind = "mail",
            to = "gone@example.org, ops@example.org",
            server = $"localhost:{world.MailPort}",
            security = "starttls",
            user = "nanny",
            secret = Receivers.Password,
        });

        // A rule that also selects schedule-ran gets the run's report 30 seconds later, which lists every failure again.
        string[] kinds = ["patch-failed"];
        await fleet.Put("notifications/rules/problems", new { wait_seconds = 0, kinds });
        string[] names = [.. Enumerable.Range(0, count).Select(number => $"ct{number:D4}")];
        await fleet.AddCluster(4, [.. names.Select((name, at) => Guest(name, $"wave{at % kills}"))]);
        var tried = new ConcurrentQueue<string>();
        fleet.AtWork = async work =>
        {
            tried.Enqueue(work.Name);
            await Task.Delay(100);
            return false;
        };
        for (var wave = 0; wave < kills; wave++)
        {
            // By a schedule, which both servers on PostgreSQL tick: no guest may be updated twice.
            await fleet.Add(
                "schedules", $$"""{"name":"s{{wave}}","action":"patch-guests","filter":"tags=='wave{{wave}}'","when":"0 0 29 2 *"}""");
            await fleet.Add($"schedules/s{wave}/runs", string.Empty);
            await Received(Mails, (wave * count / kills) + 1);
            world.Break();
            await fleet.KillAndRestart();
            world.Mend();
        }

        foreach (var all in new[] { await Received(Mails, count), await Received(Posts, count) })
        {
            var repeats = all.Length - all.Distinct().Count();
            Assert.Equal(names, Named(all).Order(StringComparer.Ordinal));
            Assert.InRange(repeats, 0, kills);
            TestContext.Current.TestOutputHelper!.WriteLine($"{count} failures, {kills} kills: {all.Length} messages, {repeats} repeated");
        }

        Assert.Equal(names, tried.Order(StringComparer.Ordinal));

        (string, string)[] Mails() =>
            [.. world.Mails.Select(file => MimeMessage.Load(file)).Select(one => (one.MessageId!, $"{one.Subject}\n{one.TextBody}"))];

        (string, string)[] Posts() => [.. world.Posts().Select(post => (post.Id, $"{post.Json["text"]}"))];

        // Waits for as long as more arrive, and reads seldom: the server needs the processor.
        async Task<(string, string)[]> Received(Func<(string, string)[]> read, int least)
        {
            for (var had = 0; had < least;)
            {
                had = await fleet.Until(
                    () => Task.Delay(500).ContinueWith(_ => Named(read()).Distinct().Count(), TaskScheduler.Default),
                    has => has > had, $"{least} failures");
            }

            return read();
        }

        // A failure is either a line of its night's report or an alert of its own.
        static IEnumerable<string> Named((string Id, string Text)[] messages) => messages.Distinct()
            .SelectMany(one => Regex.Matches(one.Text, @"(?<=Failed: )ct\d{4}|ct\d{4}(?= has no space)")).Select(found => found.Value);
    }

    [Fact]
    [Long]
    public async Task A_message_that_its_target_refuses_with_400_does_not_block_the_next()
    {
        await using var world = await Receivers.Start();
        await using var fleet = await Start(setsClock: false, postgres: null, Looking);
        await fleet.Put("notifications/targets/hook", new { kind = "webhook", url = $"{world.Web}/picky" });
        await fleet.Put("notifications/rules/problems", new { wait_seconds = 0 });
        await fleet.AddCluster(1, Guest("unwelcome"), Guest("later"));
        fleet.AtWork = _ => Task.FromResult(false);

        Assert.Matches(@"nanny_notifications_refused_total\{.*""passed-over"".*\} 0\b", await Metrics());
        await fleet.Batch("apply", "name=='unwelcome'");
        await Arrives("The full text could not be delivered");
        await fleet.Batch("apply", "name=='later'");
        await Arrives("later has no space");

        await fleet.Until(Metrics, text => Regex.IsMatch(text, @"""passed-over"".*\} 1\b"), "the count in the metrics");
        var status = (await fleet.Admin.Get("/api/notifications/targets")).Is(200).Json[0].GetProperty("status");
        Assert.Equal(1, status.GetProperty("passed_over").GetInt32());
        Assert.Contains("hook has refused messages: 0 shortened, 1 passed over.", await fleet.Ctl("notification", "target", "list"));

        async Task<string> Metrics() => (await fleet.Admin.Get("/metrics")).Is(200).Body;

        Task Arrives(string text) =>
            fleet.Until(() => Task.FromResult(world.Posts()), posts => posts.Any(post => post.Body.Contains(text)), text);
    }
}
