using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>A script of cron on each host, every Sunday: <c>loop.sh</c>. cron mails what it prints. It restarts no host.</summary>
internal sealed class ShellLoop(Homelab homelab) : IContender
{
    private readonly List<Message> mails = [];

    public Task Install(DateTimeOffset now) =>
        Task.WhenAll(Machine.Guests.Where(guest => guest != Machine.Wiki).Select(guest => homelab.Run(guest, "others", "set-up")));

    // A Sunday without news is left out: it would find nothing to do.
    public Moment? NextMoment(DateTimeOffset now, bool hasNews)
    {
        var sunday = new DateTimeOffset(now.UtcDateTime.Date, TimeSpan.Zero).AddDays(-(int)now.DayOfWeek).AddHours(2);
        return hasNews ? new(sunday > now ? sunday : sunday.AddDays(7), Machine.All) : null;
    }

    public async Task Act(Moment moment)
    {
        var runs = Machine.Hosts.Select(host => Command.Run(homelab.OnHost(host.Name, Command.Script("loop", host.Name))));
        foreach (var mail in (await Task.WhenAll(runs)).Where(printed => printed.Length > 0))
        {
            mails.Add(new(mail, [.. Machine.All.Where(machine => mail.Contains($"{machine.Name} has failed", StringComparison.Ordinal))]));
        }
    }

    public Task Pass(DateTimeOffset until) => Task.CompletedTask;

    public Task Check(Machine machine) => Task.CompletedTask;

    public Task<List<string>> Answer() => Task.FromResult(new List<string>());

    public Task<Statement> Read()
    {
        var statement = new Statement(NotFine: null, [.. mails]);
        mails.Clear();
        return Task.FromResult(statement);
    }

    public async Task<bool> UpgradeWiki()
    {
        await ByHand.UpgradeWiki(homelab);
        return true;
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
