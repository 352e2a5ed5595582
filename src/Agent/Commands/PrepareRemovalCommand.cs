using System.CommandLine;
using System.Text.Json;
using NannyOrleans.Agent.Drains;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Rehearsals;
using NannyOrleans.Agent.Session;
using NannyOrleans.Agent.Snapshots;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Commands;

/// <summary><c>nannyagent prepare-removal</c>, which the package runs before it is removed.</summary>
internal static class PrepareRemovalCommand
{
    public static Command Create(Func<ParseResult, Terminal> terminalOf)
    {
        var check = new Option<bool>("--check") { Description = "Only check whether a running task prevents the removal." };
        var force = new Option<bool>("--force") { Description = "Continue although a task is running. Removes no snapshot." };
        const string What = "Remove the agent's snapshots of healthy guests, and list its other snapshots and its backups. "
            + "Removing the package runs this. Exit code 1: a task must end first.";
        var command = new Command("prepare-removal", What) { check, force };
        command.SetAction((parsed, stopping) => Run(terminalOf(parsed), parsed.GetValue(check), parsed.GetValue(force), stopping));
        return command;
    }

    private static async Task<int> Run(Terminal terminal, bool checkOnly, bool force, CancellationToken stopping)
    {
        IReadOnlyList<JournalEntry> jobs = [];
        string[] obstacles;
        try
        {
            // A damaged job is never run again, so waiting for it would not help.
            jobs = [.. new JobJournal(terminal.Host, TimeProvider.System).All().Where(entry => entry.Damage is null)];
            obstacles = [.. jobs.Select(Obstacle).OfType<string>()];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            obstacles = [$"The agent's tasks cannot be read: {e.Message}"];
        }

        if (obstacles is not [])
        {
            var underWay = string.Join('\n', obstacles);
            if (!force)
            {
                return terminal.Fail(
                    AgentCommands.Failed,
                    $"{underWay}\nWithout the agent, a guest could stay stopped or ignored by HA. "
                    + "Remove the agent when this has ended.\nOnly a running agent ends a task: systemctl start nannyagent. "
                    + "To remove it anyway, set NANNY_FORCE_REMOVAL=1.");
            }

            terminal.Output.WriteLine(PlainText.Lines(
                $"{underWay}\nWithout the agent, this task will not be finished. Check each guest's state, lock and HA state."));
        }

        if (checkOnly)
        {
            return AgentCommands.Done;
        }

        try
        {
            if (await new BootTrial(terminal.Host, TimeProvider.System).Remove() is { } ofBootLoader)
            {
                terminal.Output.WriteLine(PlainText.Of(ofBootLoader, 1000));
            }

            if (await terminal.WhyMachine(null, stopping) is null)
            {
                var identity = await terminal.Identity(isMachine: false, stopping);
                await LeaveMailBoard(terminal, new MailBoard(terminal.Host, identity.Node), stopping);
                var node = new PveNode(terminal.Host, identity.Node, terminal.Reads, TimeProvider.System, stopping);
                var orphans = new OrphanedSnapshots(node, jobs, line => terminal.Output.WriteLine(PlainText.Of(line, 1000)));
                await orphans.RemoveOrNameSnapshots(mayRemove: !force);
                await orphans.NameBackups();
                await NameCopies(terminal, node);
                NameRebalancePauses(terminal, node);
                NameDrain(terminal, node);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            terminal.Output.WriteLine(PlainText.Of($"The agent's snapshots and backups cannot be listed: {e.Message}", 1000));
            terminal.Output.WriteLine("Look for snapshots named nanny-..., and for backups whose notes begin with NannyOrleans.");
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return terminal.Fail(AgentCommands.Failed, "Stopped before all snapshots and backups were checked.");
        }

        return AgentCommands.Done;
    }

    private static async Task NameCopies(Terminal terminal, PveNode node)
    {
        foreach (var mark in await node.Read(() => CopySweep.Marks(node)))
        {
            var copy = new GuestCopy(node, mark);
            if (await copy.Read() is not null)
            {
                terminal.Output.WriteLine($"Guest {mark.Copy} is a copy of guest {mark.Original} from a rehearsal. Remove it:");
                terminal.Output.WriteLine($"  pct destroy {mark.Copy} --force");
            }

            if (await copy.MarkOfSnapshot() is not null)
            {
                terminal.Output.WriteLine($"Guest {mark.Original} keeps a snapshot from a rehearsal. Check its lock, and remove it:");
                terminal.Output.WriteLine($"  pct delsnapshot {mark.Original} {mark.Snapshot}");
            }
        }

        foreach (var pause in HaPause.All(node))
        {
            terminal.Output.WriteLine($"A rehearsal has paused HA for guest {pause.Guest.Vmid}. Check its lock, and end the pause:");
            terminal.Output.WriteLine($"  {pause.Cure}");
        }
    }

    private static void NameRebalancePauses(Terminal terminal, PveNode node)
    {
        foreach (var pause in RebalancePause.ListAll(node))
        {
            terminal.Output.WriteLine($"An update has turned off HA's auto-rebalance for guest {pause.Guest.Vmid}. Turn it on again:");
            terminal.Output.WriteLine($"  ha-manager set {pause.Guest.Vmid} --auto-rebalance 1");
        }
    }

    private static void NameDrain(Terminal terminal, PveNode node)
    {
        var drain = new DrainJournal(node.Host).Read();
        if (drain.IsEmpty())
        {
            return;
        }

        terminal.Output.WriteLine("A rolling update has drained this node. To undo that:");
        if (drain.Maintenance)
        {
            terminal.Output.WriteLine($"  ha-manager crm-command node-maintenance disable {node.Name}");
        }

        foreach (var guest in drain.Guests)
        {
            terminal.Output.WriteLine(
                guest.ThroughHa ? $"  ha-manager set {guest.Vmid} --state started" : $"  pvenode startall --force 1 --vms {guest.Vmid}");
        }

        foreach (var osd in drain.NoOut)
        {
            terminal.Output.WriteLine(osd is DrainSeen.WholeCluster ? "  ceph osd unset noout" : $"  ceph osd unset-group noout {osd}");
        }
    }

    // Without quorum, the other hosts would leave the mail about a dead server to this one.
    private static async Task LeaveMailBoard(Terminal terminal, MailBoard board, CancellationToken stopping)
    {
        if ((await board.Read(stopping)).IsListed && await board.Leave() is { } problem)
        {
            terminal.Output.WriteLine(PlainText.Of($"{problem}. Remove that directory when the cluster has quorum.", 1000));
        }
    }

    // A job that only waits has changed nothing yet. A plain update's package manager is given its time when the jobs' units stop.
    private static string? Obstacle(JournalEntry entry)
    {
        var hasBegun = entry.End is null && (entry.Started is not null || entry.HasSteps || entry.WasStopped);
        if (!hasBegun)
        {
            return null;
        }

        var job = entry.Received.Job;
        var work = job switch
        {
            RollBackGuest => "A rollback",
            PatchGuest { Rehearse: true } => "A rehearsal",
            ProtectionJob or PatchJob { Protection: not null } => "A protected update",
            RebootGuest or PowerGuest or RebootHost { Plan: not null } => "A start, stop or reboot",
            MigrateGuest => "A migration",
            PatchJob when entry.WasStopped => "An update",
            _ => null,
        };
        if (work is null)
        {
            return null;
        }

        var target = job.Target is { } vmid ? $"guest {vmid}" : "this machine";
        return $"{work} of {target} is under way (task {entry.Id}).";
    }
}
