using System.Text.RegularExpressions;
using MimeKit;
using NannyOrleans.Tests.Postgres;
using static NannyOrleans.Api.Tests.Schedules.SimulatedFleet;

namespace NannyOrleans.Api.Tests.Alerts;

public sealed class DeliveryTests(SharedPostgres postgres)
{
    // Neither SMTP nor HTTP can confirm to a process that is being killed: then the one message under way comes again, with its id.
    [Theory]
    [InlineData(false, 1200, 4)]
    [InlineData(true, 120, 1)]
    public async Task Each_failure_is_in_one_mail_and_one_webhook_though_the_server_is_killed(bool onPostgres, int count, int kills)
    {
        await using var world = await Receivers.Start();
        await using var fleet =
            await Start(false, onPostgres ? await postgres.NewDatabase() : null, Looking, ("SSL_CERT_FILE", world.Certificate));
        await fleet.Put("notifications/targets/hook", new { kind = "webhook", url = world.Web });
        await fleet.Put("notifications/targets/mail", new
        {
            kind = "mail",
            to = "ops@example.org",
            server = $"localhost:{world.MailPort}",
            security = "starttls",
            user = "nanny",
            secret = Receivers.Password,
        });
        await fleet.Put("notifications/rules/problems", new { wait_seconds = 0 });
        string[] names = [.. Enumerable.Range(0, count).Select(number => $"ct{number:D4}")];
        await fleet.AddCluster(4, [.. names.Select((name, at) => Guest(name, $"wave{at % kills}"))]);
        fleet.AtWork = _ => Task.Delay(100).ContinueWith(_ => false, TaskScheduler.Default);
        for (var wave = 0; wave < kills; wave++)
        {
            var had = world.Mails.Length;
            await fleet.Add("patches", $$"""{"filter":"tags=='wave{{wave}}'","mode":"apply"}""");
            await fleet.Until(() => Task.FromResult(world.Mails.Length), mails => mails > had, "a mail");
            world.Break();
            await fleet.KillAndRestart();
            world.Mend();
        }

        Func<(string Id, string Text)[]>[] receivers =
        [
            () => [.. world.Mails.Select(file => MimeMessage.Load(file)).Select(mail => (mail.MessageId!, mail.TextBody!))],
            () => [.. world.Posts().Select(post => (post.Id, $"{post.Json["text"]}"))],
        ];
        foreach (var read in receivers)
        {
            var all = await fleet.Until(() => Task.FromResult(read()), some => Named(some).Distinct().Count() == count, "all failures");
            var repeats = all.Length - all.Distinct().Count();
            Assert.Equal(names, Named(all).Order(StringComparer.Ordinal));
            Assert.InRange(repeats, 0, kills);
            TestContext.Current.TestOutputHelper!.WriteLine($"{count} failures, {kills} kills: {all.Length} messages, {repeats} repeated");
        }

        static IEnumerable<string> Named((string Id, string Text)[] messages) =>
            messages.Distinct().SelectMany(one => Regex.Matches(one.Text, @"ct\d{4}(?= has no space)")).Select(found => found.Value);
    }
}
