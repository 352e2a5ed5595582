using System.CommandLine;
using NannyOrleans.Lab.Verbs;

namespace NannyOrleans.Lab;

/// <summary>The verbs about one guest as a person types them.</summary>
internal static class GuestCommands
{
    public static IEnumerable<Command> All() =>
    [
        Machine(), Migrate(), MigrationTakes(), Backup(), Destroy(), Ha(), Lock(),
        OfGuest("unlock", "Take a guest's lock away.", (verbs, vmid) => verbs.Lock(vmid, null)),
        OfGuest("freeze", "Stop all of a container's processes.", (verbs, vmid) => verbs.Freeze(vmid, frozen: true)),
        OfGuest("thaw", "Let a frozen container go on.", (verbs, vmid) => verbs.Freeze(vmid, frozen: false)),
        Conf(), Snapshot(), Heard(), Serve(),
    ];

    private static Command Heard()
    {
        var command = new Command("heard", "Count the frames that the bridge has heard, by the MAC address of their sender.");
        command.SetAction((parsed, _) => CommandLine.Guarded(() =>
        {
            Console.Out.Write(new Guests.Bridge(LabDirectory.At(parsed.GetValue(CommandLine.Dir))).Heard());
            return Task.FromResult(0);
        }));
        return command;
    }

    private static Command Serve()
    {
        var name = new Argument<string>("NAME");
        name.AcceptLegalFileNamesOnly();
        var folder = new Argument<string>("DIR") { Description = "While it does not exist, the answer is 503." };
        const string Description = $"Serve a directory as http://{Guests.Bridge.Address}/NAME, and print the bridge's network namespace.";
        var command = new Command("serve", Description) { name, folder };
        command.SetAction((parsed, _) => CommandLine.Guarded(() =>
        {
            var directory = LabDirectory.At(parsed.GetValue(CommandLine.Dir));
            directory.RequirePlan();
            var bridge = new Guests.Bridge(directory);
            bridge.Serve(parsed.GetValue(name)!, Path.GetFullPath(parsed.GetValue(folder)!));
            Console.Out.WriteLine(bridge.NetworkNamespace());
            return Task.FromResult(0);
        }));
        return command;
    }

    private static Command Conf()
    {
        var vmid = Vmid();
        var key = new Argument<string>("KEY") { Description = "mp0, hostpci0, onboot, ..." };
        var value = new Argument<string?>("VALUE")
        {
            Description = "As in the file; without it the key goes away.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("conf",
            "Set a key of a guest's conf, also one that `pct set` and `qm set` have not in this lab.") { vmid, key, value };
        command.SetAction((parsed, _) => CommandLine.Guarded(() =>
        {
            OnGuest(parsed).Conf(parsed.GetValue(vmid), parsed.GetValue(key)!, parsed.GetValue(value));
            return Task.FromResult(0);
        }));
        return command;
    }

    private static Command Snapshot()
    {
        var vmid = Vmid();
        var name = new Argument<string>("NAME");
        var command = new Command("snapshot", "Write a snapshot's section into a guest's conf. Its disks stay as they are.") { vmid, name };
        command.SetAction((parsed, _) => CommandLine.Guarded(() =>
        {
            OnGuest(parsed).Snapshot(parsed.GetValue(vmid), parsed.GetValue(name)!);
            return Task.FromResult(0);
        }));
        return command;
    }

    private static Command Machine()
    {
        var vmid = Vmid();
        var power = new Argument<string>("on|off|paused|deaf|silent|strict");
        power.AcceptOnlyFromAmong("on", "off", "paused", "deaf", "silent", "strict");
        var command = new Command("vm",
            "Switch a VM on or off, pause it, let it ignore that it shall shut down, or stop or restrict its guest agent.") { vmid, power };
        command.SetAction((parsed, _) => CommandLine.Guarded(() =>
        {
            OnGuest(parsed).Machine(parsed.GetValue(vmid), parsed.GetValue(power)!);
            return Task.FromResult(0);
        }));
        return command;
    }

    private static Command Migrate()
    {
        var vmid = Vmid();
        var host = CommandLine.Host();
        var command = new Command("migrate", "Move a guest to another host; a running one is stopped and started there.") { vmid, host };
        command.SetAction((parsed, _) => CommandLine.Guarded(() =>
        {
            OnGuest(parsed).Migrate(parsed.GetValue(vmid), parsed.GetValue(host)!);
            return Task.FromResult(0);
        }));
        return command;
    }

    private static Command MigrationTakes()
    {
        var seconds = new Argument<double>("SECONDS") { Description = "From the lock in the conf until the guest is at the target; 0 at first." };
        var command = new Command("migration-takes", "Set how long the disks of a guest take to another host.") { seconds };
        command.SetAction((parsed, _) => CommandLine.Guarded(() =>
        {
            OnGuest(parsed).MigrationTakes(parsed.GetValue(seconds));
            return Task.FromResult(0);
        }));
        return command;
    }

    private static Command Backup()
    {
        var vmid = Vmid();
        var what = new Argument<string>("begin|end");
        what.AcceptOnlyFromAmong("begin", "end");
        var command = new Command("backup",
            "Let a backup of a guest begin or end: its lock, and a task vzdump in its host's list.") { vmid, what };
        command.SetAction((parsed, _) => CommandLine.Guarded(() =>
        {
            OnGuest(parsed).Backup(parsed.GetValue(vmid), parsed.GetValue(what) is "begin");
            return Task.FromResult(0);
        }));
        return command;
    }

    private static Command Destroy()
    {
        var vmid = Vmid();
        var command = new Command("destroy", "Stop a guest and remove it for good.") { vmid };
        command.SetAction((parsed, _) => CommandLine.Guarded(() =>
        {
            OnGuest(parsed).Destroy(parsed.GetValue(vmid));
            return Task.FromResult(0);
        }));
        return command;
    }

    private static Command Ha()
    {
        var action = new Argument<string>("add|remove");
        action.AcceptOnlyFromAmong("add", "remove");
        var vmid = Vmid();
        var command = new Command("ha", "Let HA manage a guest, or leave it alone.") { action, vmid };
        command.SetAction((parsed, _) => CommandLine.Guarded(() =>
        {
            OnGuest(parsed).Ha(parsed.GetValue(vmid), parsed.GetValue(action) is "add");
            return Task.FromResult(0);
        }));
        return command;
    }

    private static Command Lock()
    {
        var vmid = Vmid();
        var why = new Argument<string>("LOCK") { Description = "backup, snapshot, migrate, rollback, ..." };
        var command = new Command("lock", "Lock a guest in its conf, as a backup does.") { vmid, why };
        command.SetAction((parsed, _) => CommandLine.Guarded(() =>
        {
            OnGuest(parsed).Lock(parsed.GetValue(vmid), parsed.GetValue(why)!);
            return Task.FromResult(0);
        }));
        return command;
    }

    private static Command OfGuest(string name, string description, Action<GuestVerbs, int> run)
    {
        var vmid = Vmid();
        var command = new Command(name, description) { vmid };
        command.SetAction((parsed, _) => CommandLine.Guarded(() =>
        {
            run(OnGuest(parsed), parsed.GetValue(vmid));
            return Task.FromResult(0);
        }));
        return command;
    }

    private static GuestVerbs OnGuest(ParseResult parsed) =>
        new(LabDirectory.At(parsed.GetValue(CommandLine.Dir)), Console.Error.WriteLine);

    private static Argument<int> Vmid() => new("VMID") { Description = "A guest: 100, 101, 200, ..." };
}
