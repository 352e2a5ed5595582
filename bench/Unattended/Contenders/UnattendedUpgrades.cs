using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>Debian's unattended-upgrades in each guest, every morning, with needrestart. It does nothing for hosts and images.</summary>
internal sealed class UnattendedUpgrades(Homelab homelab) : IContender
{
    private readonly List<Machine> guests = [.. Machine.Guests.Where(guest => guest != Machine.Wiki)];

    public Task Install(DateTimeOffset now) => Task.WhenAll(guests.Select(guest => homelab.Run(guest, "others", "set-up")));

    // Debian's timer is at 06:00. A day without news is left out: it would find nothing to do.
    public Moment? NextMoment(DateTimeOffset now, bool hasNews)
    {
        var today = new DateTimeOffset(now.UtcDateTime.Date, TimeSpan.Zero).AddHours(5);
        return hasNews ? new(today > now ? today : today.AddDays(1), Machine.Guests) : null;
    }

    public Task Act(Moment moment) => Task.WhenAll(guests.Select(guest => homelab.Run(guest, "others", "unattended-upgrades")));

    public Task Pass(DateTimeOffset until) => Task.CompletedTask;

    public Task Check(Machine machine) => Task.CompletedTask;

    public Task<List<string>> Answer() => Task.FromResult(new List<string>());

    public async Task<Statement> Read()
    {
        List<Message> messages = [];
        foreach (var guest in guests)
        {
            if (await homelab.Run(guest, "others", "mail") is { Length: > 0 } mail)
            {
                messages.Add(new(mail, [guest]));
            }
        }

        return new(NotFine: null, messages);
    }

    public async Task<bool> UpgradeWiki()
    {
        await ByHand.UpgradeWiki(homelab);
        guests.Add(Machine.Wiki);
        return true;
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
