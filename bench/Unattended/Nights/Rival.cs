namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>unattended-upgrades or the shell loop in one night. <c>rival.sh</c> has their settings, and <c>loop.sh</c> the loop.</summary>
internal sealed class Rival(Options options, int seed, Lab lab, Template template, string logs, CancellationToken cancellationToken)
    : IUpdater
{
    /// <summary>The packages that each guest has in a rival's night.</summary>
    public const string Packages = "needrestart,unattended-upgrades";

    private readonly List<string> emails = [];
    private int countedEmails;
    private string? hostOutcome;

    public IReadOnlyList<string> GuestSchedules => [options.With];

    public Task Install() => Task.WhenAll(Guest.All.Select(guest => Command.Run(lab.BuildCommand(guest, BuildStep("set-up-guest")))));

    public async Task<string> RunSchedule(string name)
    {
        if (name is Options.ShellLoop)
        {
            await RunLoop("guests", options.RebootsGuests ? "true" : "false");
            return "in the order of the guests' IDs";
        }

        // Debian's timer has a random delay of up to an hour, so the guests rarely overlap.
        var guests = Guest.All.ToArray();
        new Random(seed).Shuffle(guests);
        foreach (var guest in guests)
        {
            await Upgrade(guest);
        }

        return $"in the order {string.Join(' ', guests.Select(guest => guest.Name))}";
    }

    public async Task StartHostSchedule()
    {
        var earlierEmails = emails.Count;
        if (options.With is Options.ShellLoop)
        {
            await RunLoop("node", Lab.Node);
        }
        else
        {
            template.CopyArchive($"{lab.NodeRoot}/var/tmp/debian");
            await Command.Run(lab.BuildNodeCommand(BuildStep("set-up-node")));
            await RunLogged(Lab.Node, lab.BuildNodeCommand(BuildStep("upgrade")));
            ReadMailbox(lab.NodeRoot);
        }

        // The node's own system can't reboot it in the lab, so the judge does that for both rivals.
        if (emails.Count > earlierEmails)
        {
            hostOutcome = "failed.";
        }
        else if ((await Command.Try(lab.BuildNodeCommand(BuildStep("has-new-kernel")))).ExitCode is 0)
        {
            await Command.Run("env", lab.NodePath, "systemctl", "reboot");
        }
        else
        {
            hostOutcome = "no kernel was installed.";
        }
    }

    public Task<string?> FindOutcomeOfHostSchedule() => Task.FromResult(hostOutcome);

    public Task OnNodeOff() => Task.CompletedTask;

    public void OnNodeBoot() => hostOutcome = "completed.";

    public async Task WaitUntilIdle()
    {
        await Task.WhenAll(Guest.All.Select(WaitForBoot));

        // Some services only answer a while after systemd has started them.
        await Task.Delay(TimeSpan.FromSeconds(20), cancellationToken);
    }

    public Task<IMorning> ReadMorning() => Task.FromResult<IMorning>(new Emails(emails[countedEmails..]));

    public Task<List<Notification>> CollectNotifications()
    {
        var notifications = emails[countedEmails..].ConvertAll(email => new Notification(email));
        countedEmails = emails.Count;
        return Task.FromResult(notifications);
    }

    public Task SaveState() => File.WriteAllLinesAsync($"{logs}/emails.txt", emails);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    // cron sends all that a job prints as one email.
    private async Task RunLoop(params string[] arguments)
    {
        var output = await Command.Run(["env", lab.NodePath, $"LOG={logs}/updates.log", .. Scripts.BuildCommand("loop.sh", arguments)]);
        if (output.Length > 0)
        {
            emails.Add(output.Trim());
        }
    }

    private async Task Upgrade(Guest guest)
    {
        cancellationToken.ThrowIfCancellationRequested();
        await RunLogged(guest.Name, lab.BuildCommand(guest, BuildStep("upgrade")));

        // This stands for Automatic-Reboot, because the lab's containers can't reboot themselves.
        if (options.RebootsGuests && (await Command.Try(lab.BuildCommand(guest, "test", "-e", "/run/reboot-required"))).ExitCode is 0)
        {
            await lab.RunPct("reboot", guest);
            await WaitForBoot(guest);
        }

        ReadMailbox($"{lab.GetFolder(guest)}/upper");
    }

    private async Task RunLogged(string machine, string[] command)
    {
        var ended = await Command.Try(command);
        await File.AppendAllTextAsync($"{logs}/updates.log", $"== {machine}: exit code {ended.ExitCode}\n{ended.Output}{ended.Errors}");
    }

    private void ReadMailbox(string root)
    {
        var mailbox = $"{root}/var/log/email-subjects";
        if (File.Exists(mailbox))
        {
            emails.AddRange(File.ReadLines(mailbox));
        }
    }

    private Task<Command> WaitForBoot(Guest guest) => Command.Try(lab.BuildCommand(guest, "timeout", "180", "sh", "-c", Site.BootWait));

    private static string[] BuildStep(params string[] arguments) => Scripts.BuildCommand("rival.sh", arguments);
}
