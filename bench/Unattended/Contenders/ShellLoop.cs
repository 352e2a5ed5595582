using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>A script of cron on each host, every Sunday: <c>loop.sh</c>. cron mails what it prints. It restarts no host.</summary>
internal sealed class ShellLoop(Homelab homelab) : IContender
{
    private readonly List<Message> mails = [];

    public Task Install(Scenario scenario) =>
        Task.WhenAll(Machine.Guests.Where(guest => guest != Machine.Wiki).Select(guest => homelab.Run(guest, "others", "set-up")));

    public IEnumerable<Moment> ListMoments(Scenario scenario) => Moment.ListDaily(scenario, hour: 3)
        .Where(at => at.DayOfWeek is DayOfWeek.Sunday).Select(at => new Moment(at, "loop", Machine.All));

    public async Task Act(Moment moment)
    {
        var runs = Machine.Hosts.Select(host => Command.Run(homelab.OnHost(host.Name, Command.Script("loop", host.Name))));
        foreach (var mail in (await Task.WhenAll(runs)).Where(printed => printed.Length > 0))
        {
            var failed = Machine.All.Where(machine => mail.Contains($"{machine.Name} has failed", StringComparison.Ordinal));
            var topic = mail.Contains("Failed to fetch", StringComparison.Ordinal) ? Topic.MirrorDown : Topic.Failure;
            mails.Add(new(mail.Split('\n')[0], new Claim(topic, [.. failed])));
        }
    }

    public Task Pass(DateTimeOffset until) => Task.CompletedTask;

    public Task Check(Machine machine) => Task.CompletedTask;

    public Task<List<OwnerAction>> Answer() => Task.FromResult(new List<OwnerAction>());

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
