using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>Debian's unattended-upgrades on each guest and host, every morning, with needrestart and reboots.</summary>
internal sealed class UnattendedUpgrades(Homelab homelab) : IContender
{
    private readonly List<Machine> machines = [.. Machine.All.Where(machine => machine != Machine.Wiki)];
    private readonly List<Message> emails = [];

    public Task Install(Scenario scenario) => Task.WhenAll(machines.Select(machine => homelab.Run(machine, "others", "set-up")));

    // Debian's timer is at 06:00. The hosts' is an hour later, so that no reboot interrupts a guest's update.
    public IEnumerable<Moment> ListMoments(Scenario scenario)
    {
        foreach (var at in Moment.ListDaily(scenario, hour: 6))
        {
            yield return new(at, "guests", Machine.Guests) { Scope = UpdateScope.Packages };
            yield return new(at.AddHours(1), "hosts", Machine.Hosts) { Scope = UpdateScope.Packages };
        }
    }

    public async Task Act(Moment moment)
    {
        var due = machines.Intersect(moment.Installs).ToList();
        var outputs = await Task.WhenAll(due.Select(machine => homelab.Run(machine, "others", "unattended-upgrades")));
        foreach (var (machine, output) in due.Zip(outputs))
        {
            var subjects = (await homelab.Run(machine, "others", "mail")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
            emails.AddRange(subjects.Select(subject => new Message(subject, new Claim(Topic.Failure, machine))));
            if (output.Trim() is "reboot")
            {
                await Reboot(machine);
            }
        }
    }

    public Task Pass(DateTimeOffset until) => Task.CompletedTask;

    public Task Check(Machine machine) => Task.CompletedTask;

    public Task<List<OwnerAction>> Answer() => Task.FromResult(new List<OwnerAction>());

    public Task<Statement> Read()
    {
        var statement = new Statement(NotFine: null, [.. emails]);
        emails.Clear();
        return Task.FromResult(statement);
    }

    public async Task<bool> UpgradeWiki()
    {
        await ByHand.UpgradeWiki(homelab);
        machines.Add(Machine.Wiki);
        return true;
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private async Task Reboot(Machine machine)
    {
        // A careful administrator has the guest with the passphrase send an email instead.
        if (machine == Machine.Vault)
        {
            emails.Add(new($"{machine} needs a reboot", new Claim(Topic.RebootRequired, machine)));
            return;
        }

        Console.WriteLine($"  {machine} reboots");
        if (machine.IsHost)
        {
            await homelab.RebootHost(machine);
        }
        else
        {
            await homelab.Restart(machine);
        }
    }
}
