using System.Globalization;
using System.Text;
using CliWrap;
using CliWrap.Buffered;
using NannyOrleans.Lab.Base;
using NannyOrleans.Lab.Commands;
using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Guests;

/// <summary>Real containers of LXC, in a lxcpath of the lab's own, so that two labs can have the same vmids.</summary>
internal sealed class Containers(LabDirectory directory) : IGuests
{
    /// <summary>As Proxmox VE looks: a container that runs has a command socket, and reading their list starts no process.</summary>
    public IReadOnlySet<int> Running()
    {
        var running = new HashSet<int>();
        var start = $" @{directory.Lxc}/";
        foreach (var line in File.ReadLines("/proc/net/unix"))
        {
            var at = line.IndexOf(start, StringComparison.Ordinal);
            if (at < 0 || !line.EndsWith("/command", StringComparison.Ordinal)) { continue; }
            var name = line.AsSpan(at + start.Length);
            if (int.TryParse(name[..^"/command".Length], CultureInfo.InvariantCulture, out var vmid)) { running.Add(vmid); }
        }

        return running;
    }

    /// <summary>The container's first process, found by its number in there: faster than asking `lxc-info` for each.</summary>
    public int? InitPid(int vmid) => ControlGroups.Hierarchies().Select(top => $"{top}/{directory.Tag}/lxc/{vmid}/ns").Where(Directory.Exists).Take(1)
        .SelectMany(ControlGroups.Members)
        .Where(pid => Processes.Lines($"/proc/{pid}/status").Any(line => line.StartsWith("NSpid:", StringComparison.Ordinal) && line.Split('\t') is [_, _, "1"]))
        .Select(pid => (int?)pid).FirstOrDefault();

    public string? Start(int vmid, GuestConf conf)
    {
        // The log goes to a file: a container's monitor outlives this process, and a pipe it held would keep its reader waiting.
        var log = $"{directory.Container(vmid)}/start.log";
        var failure = "";
        var layers = File.ReadAllText($"{directory.Container(vmid)}/base").Split(':')
            .Select(layer => conf["unprivileged"] is "1" ? new ShiftedLayers(directory).Ready(layer) : layer);
        using var root = MountedRoot.Lay(directory.Container(vmid), string.Join(':', layers));
        foreach (var network in Enum.GetValues<ContainerNetwork>())
        {
            if (network is ContainerNetwork.Named && ContainerConfig.NamesTaken(vmid, conf)) { continue; }
            // A port of the bridge gets its name there. A container that cannot be heard must not look like one that is silent.
            if (network is not ContainerNetwork.Unnamed && new Bridge(directory).Has(vmid)) { continue; }
            LabDirectory.Replace($"{directory.Container(vmid)}/config", ContainerConfig.Generate(directory, vmid, conf, network));
            var why = TryStart(vmid, log);
            if (why is null) { return null; }
            if (why.Contains("cgroups", StringComparison.Ordinal))
            {
                // The groups of its last run were about to go.
                CleanUp(vmid);
                why = TryStart(vmid, log);
                if (why is null) { return null; }
            }

            failure += why; // of each try: the last one may only have stumbled over what the first left
            if (!why.Contains("network", StringComparison.Ordinal)) { break; }
            CleanUp(vmid);
        }

        // A start that a killed `up` left under way may have come first: then this one fails, and the container runs.
        return Running().Contains(vmid) ? null : failure;
    }

    private string? TryStart(int vmid, string log)
    {
        File.Delete(log);
        var started = Run("lxc-start", "-P", directory.Lxc, "-n", Text(vmid), "-o", log, "-l", "ERROR");
        return started.ExitCode is 0 ? null : File.Exists(log) ? File.ReadAllText(log) : started.StandardError;
    }

    // A container's monitor takes a moment to go, and sometimes leaves its groups: either would make the next start fail.
    private void CleanUp(int vmid)
    {
        for (var look = 0; look < 100 && Running().Contains(vmid); look++) { Thread.Sleep(20); }
        if (Running().Contains(vmid)) { return; }
        ControlGroups.Remove($"{directory.Tag}/lxc.monitor/{vmid}");
        ControlGroups.Remove($"{directory.Tag}/lxc/{vmid}");
    }

    /// <summary>Stops all of one container's processes, or lets them go on.</summary>
    public static void Freeze(LabDirectory directory, int vmid, bool frozen)
    {
        var ended = Run(frozen ? "lxc-freeze" : "lxc-unfreeze", "-P", directory.Lxc, "-n", Text(vmid));
        if (ended.ExitCode is not 0) { throw new LabFailure($"{vmid}: {ended.StandardError.Trim()}"); }
    }

    public void Kill(int vmid) => Run("lxc-stop", "-P", directory.Lxc, "-n", Text(vmid), "--kill");

    public bool Shutdown(int vmid, TimeSpan timeout) =>
        Run("lxc-stop", "-P", directory.Lxc, "-n", Text(vmid), "--nokill", "--timeout", timeout.TotalSeconds.ToString("0", CultureInfo.InvariantCulture)).ExitCode is 0;

    public Answer Attach(int vmid, bool keepEnvironment, IReadOnlyList<byte[]> command)
    {
        string[] words = ["lxc-attach", "-P", directory.Lxc, "-n", Text(vmid), keepEnvironment ? "--keep-env" : "--clear-env", "--"];
        return new Answer.Becomes(
            Programs.Find("lxc-attach")!,
            [.. words.Select(Encoding.UTF8.GetBytes), .. command],
            [
                new("PATH", "/sbin:/bin:/usr/sbin:/usr/bin"),
                // Proxmox VE drops these two: they name the host's files.
                new("SSL_CERT_FILE", null), new("SSL_CERT_DIR", null),
            ],
            WorkingDirectory: null);
    }

    public void Make(PlannedGuest guest, string baseDirectory)
    {
        var container = directory.Container(guest.Vmid);
        var isNew = !File.Exists($"{container}/upper/etc/hostname");
        // overlayfs wants its work directory on the file system of the upper one.
        foreach (var part in new[] { "rootfs", "olwork", "upper/etc" }) { Directory.CreateDirectory($"{container}/{part}"); }
        if (isNew) { File.WriteAllText($"{container}/upper/etc/hostname", guest.Name + "\n"); }
        foreach (var made in isNew && !guest.IsPrivileged ? new[] { "upper", "upper/etc", "upper/etc/hostname" } : [])
        {
            Native.ChangeOwner($"{container}/{made}", ShiftedLayers.FirstId);
        }

        if (isNew && guest.HasNoShell)
        {
            HideShell(container, guest);
        }

        LabDirectory.Replace($"{container}/way.sh", Resource.Text("way.sh"));
        // Several are laid over each other, the first on top.
        var below = guest.Family is "apt" ? baseDirectory : $"{new FamilyLayer(baseDirectory).Ready(guest.Family)}/upper:{baseDirectory}";
        if (guest.IsDebian12)
        {
            var layer = guest switch
            {
                { Packages: { } packages } => Debian12Layer.With(packages),
                { HasSystemd: true } => Debian12Layer.Services,
                _ => Debian12Layer.Small,
            };
            (below, var archive) = layer.Ready(Path.GetDirectoryName(baseDirectory)!);
            new Bridge(directory).Serve(layer.Name, archive);
        }
        else if (guest.Packages is not null)
        {
            below = PackageLayers.Over(baseDirectory, guest.Packages);
        }
        else if (guest.HasSystemd)
        {
            below = DebianLayer.Services.Over(baseDirectory);
        }

        if (guest.Engine is { } engine)
        {
            below = new DebianLayer(engine).Over(baseDirectory);
        }

        if (isNew) { CronMinutes.Scatter($"{container}/upper", below.Split(':'), guest.IsPrivileged ? 0u : ShiftedLayers.FirstId); }
        if (guest.IsOnBridge) { File.WriteAllText($"{container}/{Bridge.Mark}", ""); }
        LabDirectory.Replace($"{container}/base", below);
    }

    // To overlayfs, a character device 0:0 hides the file of that name in the layers below.
    private static void HideShell(string container, PlannedGuest guest)
    {
        Directory.CreateDirectory($"{container}/upper/usr/bin");
        foreach (var made in guest.IsPrivileged ? [] : new[] { "upper/usr", "upper/usr/bin" })
        {
            Native.ChangeOwner($"{container}/{made}", ShiftedLayers.FirstId);
        }

        foreach (var program in (string[])["sh", "dash", "bash", "env", "cat"])
        {
            _ = Cli.Wrap("mknod").WithArguments([$"{container}/upper/usr/bin/{program}", "c", "0", "0"])
                .ExecuteAsync().Task.GetAwaiter().GetResult();
        }
    }

    public void Reset(PlannedGuest guest, string baseDirectory)
    {
        foreach (var part in new[] { "upper", "olwork" })
        {
            var path = $"{directory.Container(guest.Vmid)}/{part}";
            if (Directory.Exists(path)) { Directory.Delete(path, recursive: true); }
        }

        Make(guest, baseDirectory);
    }

    public void Clone(int vmid, string? snapshot, int newId)
    {
        var (original, container) = (new GuestDisk(directory, isContainer: true, vmid), directory.Container(newId));
        Remove(newId);
        Directory.CreateDirectory(container);
        var archive = snapshot is null ? $"{container}/clone.tar" : original.SnapshotFile(snapshot);
        if (snapshot is null) { original.Keep(archive); }
        if (!new GuestDisk(directory, isContainer: true, newId).PutBack(archive)) { throw new LabFailure($"cannot copy {archive}"); }
        File.Delete($"{container}/clone.tar");
        if (!new ContainerFiles(container).HasSystemd) { return; }

        // Proxmox VE empties it, and systemd makes a new one. It is unlinked first: a link in there must not be followed out here.
        File.Delete($"{container}/upper/etc/machine-id");
        File.WriteAllText($"{container}/upper/etc/machine-id", "\n");
        _ = Cli.Wrap("/bin/chown").WithArguments([$"--reference={container}/upper", $"{container}/upper/etc/machine-id"])
            .ExecuteAsync().Task.GetAwaiter().GetResult();
    }

    public void Remove(int vmid)
    {
        if (Directory.Exists(directory.Container(vmid))) { Directory.Delete(directory.Container(vmid), recursive: true); }
    }

    public void Clear()
    {
        ControlGroups.Thaw(directory.Tag);
        // Monitors and starts that a killed `up` left behind come first: they could make what is removed below anew.
        Processes.KillAll(() => ControlGroups.Under(directory.Tag).SelectMany(ControlGroups.Members).Concat(Processes.Find(IsOurs)).Distinct());
        ControlGroups.Remove(directory.Tag);
        new Bridge(directory).Remove();
    }

    /// <summary>LXC's monitors and tools working in this lab's lxcpath.</summary>
    private bool IsOurs(string[] words) => words[0].StartsWith($"[lxc monitor] {directory.Lxc} ", StringComparison.Ordinal)
        || words[0].StartsWith($"[lxc monitor] {directory.Roots} ", StringComparison.Ordinal)
        || (Path.GetFileName(words[0]).StartsWith("lxc-", StringComparison.Ordinal) && (words.Contains(directory.Lxc) || words.Contains(directory.Roots)));

    /// <remarks>
    /// Where LXC finds `newuidmap`, it wants root's users in /etc/subuid, as Proxmox VE enters them: this path does not have it.
    /// </remarks>
    private static BufferedCommandResult Run(string program, params string[] arguments) => Cli.Wrap(Programs.Find(program)!)
        .WithEnvironmentVariables(e => e.Set("PATH", "/usr/sbin:/sbin"))
        .WithArguments(arguments).WithValidation(CommandResultValidation.None).ExecuteBufferedAsync().Task.GetAwaiter().GetResult();

    private static string Text(int vmid) => vmid.ToString(CultureInfo.InvariantCulture);
}
