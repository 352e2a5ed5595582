using System.Globalization;
using NannyOrleans.Lab.Cluster;
using NannyOrleans.Lab.Guests;

namespace NannyOrleans.Lab.Commands;

/// <summary>`pvenode startall` and `stopall`. As in Proxmox VE, a guest that fails is named, and the command still succeeds.</summary>
internal sealed class Pvenode(LabHost host)
{
    private static readonly CommandSpec StartAll = new(
        "startall", TakesVmid: false, TakesRest: false, [CommandOption.Boolean("force"), CommandOption.Text("vms")],
        "pvenode startall [OPTIONS]");

    private static readonly CommandSpec StopAll = new(
        "stopall", TakesVmid: false, TakesRest: false,
        [CommandOption.Boolean("force-stop"), CommandOption.Integer("timeout", 0), CommandOption.Text("vms")], "pvenode stopall [OPTIONS]");

    private readonly PlacedGuests guests = new(host.Directory, host.Plan);

    public Answer Run(IReadOnlyList<string> words, Func<string, string[], Answer> runGuestCommand)
    {
        if (words is not ["startall" or "stopall", ..] || !words.Contains("--vms"))
        {
            return Answer.Dies(255, "nanny-lab: only `pvenode startall` and `stopall` with --vms are in this lab");
        }

        var arguments = Arguments.Parse(words[0] is "startall" ? StartAll : StopAll, [.. words.Skip(1)]);
        if (arguments.Wrong is { } wrong) { return wrong; }
        var chosen = arguments.Options["vms"].Split(',')
            .Select(vmid => guests.On(host.Name, int.Parse(vmid, CultureInfo.InvariantCulture)));
        var waves = StartupOrder.Group(chosen.OfType<PlacedGuest>());
        var task = HostTask.Begin(host.Directory, host.Name, words[0], "");
        var failures = words[0] is "startall" ? Start(waves, arguments, runGuestCommand) : Stop(waves, arguments, runGuestCommand);
        new ClusterFiles(host.Directory, host.Plan).Publish();
        task.End(null);
        return new Answer.Ends(0, "", string.Concat(failures));
    }

    private static string ProgramOf(PlacedGuest guest) => guest.Kind is "lxc" ? "pct" : "qm";

    private static string Describe(string verb, PlacedGuest guest, Answer answer) => answer is Answer.Ends { Code: not 0 } failed
        ? $"{verb} {(guest.Kind is "lxc" ? "CT" : "VM")} {guest.Vmid} failed: {failed.Err}"
        : "";

    private List<string> Start(List<PlacedGuest[]> waves, Arguments arguments, Func<string, string[], Answer> run)
    {
        var failures = new List<string>();
        foreach (var guest in waves.SelectMany(wave => wave).Where(guest => arguments.Is("force") || guest.Conf["onboot"] is "1"))
        {
            if (guests.Running().Contains(guest.Vmid)) { continue; }
            failures.Add(Describe("Starting", guest, run(ProgramOf(guest), ["start", $"{guest.Vmid}"])));
            StartupOrder.WaitAfterStart(guest);
        }

        return failures;
    }

    private List<string> Stop(List<PlacedGuest[]> waves, Arguments arguments, Func<string, string[], Answer> run)
    {
        var failures = new List<string>();
        var force = arguments.Is("force-stop", unlessGiven: true) ? "1" : "0";
        foreach (var wave in Enumerable.Reverse(waves))
        {
            var running = guests.Running();
            var stopping = wave.Where(guest => running.Contains(guest.Vmid)).Select(guest => Task.Run(() =>
            {
                var timeout = StartupOrder.Read(guest, "down")?.ToString(CultureInfo.InvariantCulture)
                    ?? arguments.Options.GetValueOrDefault("timeout", "180");
                string[] command = ["shutdown", $"{guest.Vmid}", "--timeout", timeout, "--forceStop", force];
                return Describe("Stopping", guest, run(ProgramOf(guest), command));
            }));
            failures.AddRange(Task.WhenAll(stopping).GetAwaiter().GetResult());
        }

        return failures;
    }
}
