using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Inventories;

/// <summary>A guest that runs.</summary>
/// <param name="Vmid">Its number.</param>
/// <param name="First">A container's first process, a VM's QEMU; null when it is not known.</param>
internal sealed record RunningGuest(Vmid Vmid, ProcessStat? First);

/// <summary>One pass over all processes in search of old code. It shares nothing, so that one that hangs can be left behind.</summary>
/// <param name="hostProc">Where the host's own processes are listed.</param>
/// <param name="kernelProc">Where those of its guests are; the same on a real host.</param>
/// <param name="hanging">Directories of processes in which earlier passes still hang.</param>
internal sealed class ProcessPass(string hostProc, string kernelProc, IReadOnlyCollection<string> hanging)
{
    private readonly FileBytes file = new(1024 * 1024);
    private readonly MappedFiles maps = new();
    private readonly Dictionary<string, (OldProcesses Found, int? Init)> containersByGroup = new(StringComparer.Ordinal);
    private volatile string? current;
    private volatile bool isGivenUp;

    /// <summary>The host's own processes.</summary>
    public OldProcesses Host { get; } = new();

    /// <summary>Those of each container that was asked for.</summary>
    public Dictionary<Vmid, OldProcesses> Containers { get; } = [];

    /// <summary>The VMs whose QEMU runs old code.</summary>
    public SortedSet<int> OldVms { get; } = [];

    /// <summary>The containers whose <c>lxc-start</c> does.</summary>
    public SortedSet<int> OldMonitors { get; } = [];

    /// <summary>Why it is not known whether old code is a reason for a restart of the host; null when it is known.</summary>
    public string? RebootProblem { get; private set; }

    /// <summary>The directory of the process that is being read; null when none is.</summary>
    public string? Current => current;

    /// <summary>Has it end as soon as it can. What it has found is of no use then.</summary>
    public void GiveUp() => isGivenUp = true;

    /// <summary>Reads the processes. This may never come back: a process that hangs in the kernel can keep its maps locked.</summary>
    public ProcessPass Run(IReadOnlyList<RunningGuest> containers, IReadOnlyList<RunningGuest> vms)
    {
        foreach (var container in containers)
        {
            Place(container);
        }

        Walk(hostProc, isHosts: true);
        if (kernelProc != hostProc && containersByGroup.Count > 0)
        {
            Walk(kernelProc, isHosts: false);
        }

        foreach (var vm in vms)
        {
            if (vm.First is { } qemu)
            {
                LookAtHelper(DirectoryOf(qemu), vm.Vmid, OldVms);
            }
        }

        foreach (var found in Containers.Values)
        {
            if (found.Met is 0)
            {
                found.Fail("none of its processes was found in its control group");
            }
        }

        return this;
    }

    /// <summary>Notes that nothing is known.</summary>
    public ProcessPass Fail(IReadOnlyList<RunningGuest> containers, string problem)
    {
        FailHost(problem);
        foreach (var container in containers)
        {
            Containers[container.Vmid] = new();
            Containers[container.Vmid].Fail(problem);
        }

        return this;
    }

    private void FailHost(string problem)
    {
        Host.Fail(problem);
        RebootProblem ??= problem;
    }

    // The first process says what stands above lxc/VMID.
    private void Place(RunningGuest container)
    {
        var found = new OldProcesses();
        Containers[container.Vmid] = found;
        var group = $"/lxc/{container.Vmid}";
        if (container.First is { } init && file.Read($"{DirectoryOf(init)}/cgroup") is 0)
        {
            var own = ProcessGroups.ContainerOf(ProcessGroups.Of(file.Content));
            if (own is not null && own.EndsWith(group, StringComparison.Ordinal))
            {
                group = own;
            }
            else if (SharesOurPids(init))
            {
                Look(DirectoryOf(init), string.Empty, isInit: true, found); // a guest without namespaces is this one process
                return;
            }
        }

        containersByGroup[group] = (found, container.First?.Pid);
    }

    private bool SharesOurPids(ProcessStat process)
    {
        try
        {
            var ours = new FileInfo($"{kernelProc}/self/ns/pid").LinkTarget;
            return ours is not null && ours == new FileInfo($"{DirectoryOf(process)}/ns/pid").LinkTarget;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false; // its processes are then not found, which is said
        }
    }

    private void Walk(string proc, bool isHosts)
    {
        var top = isHosts ? TopGroup(proc) : string.Empty;
        try
        {
            foreach (var process in Directory.EnumerateDirectories(proc))
            {
                if (isGivenUp)
                {
                    return;
                }

                if (int.TryParse(Path.GetFileName(process.AsSpan()), NumberStyles.None, CultureInfo.InvariantCulture, out var pid))
                {
                    Sort(process, pid, isHosts, top);
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            FailAll($"the processes cannot be listed: {e.Message}");
        }

        // With hidepid, and without the right to trace, the list has the agent's own user only.
        if (proc is "/proc" && !Directory.Exists("/proc/1"))
        {
            FailAll("/proc hides processes from the agent");
        }
    }

    private void FailAll(string problem)
    {
        FailHost(problem);
        foreach (var found in Containers.Values)
        {
            found.Fail(problem);
        }
    }

    // A machine that is itself a container may see the groups of what it runs in above its own.
    private string TopGroup(string proc)
    {
        var first = file.Read($"{proc}/1/cgroup") is 0 ? ProcessGroups.Of(file.Content) : string.Empty;
        return first.EndsWith(InitScope, StringComparison.Ordinal) ? first[..^InitScope.Length] : first.TrimEnd('/');
    }

    private void Sort(string process, int pid, bool isHosts, string top)
    {
        var error = file.Read($"{process}/cgroup");
        if (error is not 0 && !MappedFiles.IsGone(error))
        {
            FailAll(FileBytes.Problem($"{process}/cgroup", error)); // it may be anybody's
            return;
        }

        // Without the file, the process has ended, or the kernel has no control groups.
        var group = ProcessGroups.Of(file.Content);
        if (ProcessGroups.ContainerOf(group) is { } own && containersByGroup.TryGetValue(own, out var container))
        {
            Look(process, group[own.Length..], pid == container.Init, container.Found);
        }
        else if (isHosts)
        {
            LookAtHosts(process, pid, group.StartsWith(top, StringComparison.Ordinal) ? group[top.Length..] : group);
        }
    }

    private void LookAtHosts(string process, int pid, string group)
    {
        if (ProcessGroups.VmOf(group) is { } vm)
        {
            LookAtHelper(process, vm, OldVms);
        }
        else if (ProcessGroups.MonitoredBy(group) is { } container)
        {
            LookAtHelper(process, container, OldMonitors);
        }
        else if (Look(process, group, pid is 1, Host) is { } problem && RebootReasons.IsReason(ProcessGroups.ServiceOf(group)))
        {
            RebootProblem ??= problem;
        }
    }

    private void LookAtHelper(string process, Vmid vmid, SortedSet<int> old)
    {
        if (Read(process, out var isOld) is { } problem)
        {
            FailHost($"guest {vmid}: {problem}");
        }
        else if (isOld)
        {
            old.Add(vmid.Value);
        }
    }

    /// <summary>Looks at a process of a system.</summary>
    /// <returns>Why it could not be read; null when it could.</returns>
    private string? Look(string process, string group, bool isInit, OldProcesses found)
    {
        found.Met++;
        if (ProcessGroups.IsLeftOut(group))
        {
            return null;
        }

        var before = maps.BytesRead;
        var isOld = false;
        var problem = found.BytesRead < MostBytes ? Read(process, out isOld) : "its processes have too many mappings to read them all";
        found.BytesRead += maps.BytesRead - before;
        if (problem is not null)
        {
            found.Fail(problem);
        }
        else if (isOld)
        {
            Name(process, group, isInit, found);
        }

        return problem;
    }

    private void Name(string process, string group, bool isInit, OldProcesses found)
    {
        var error = file.Read($"{process}/stat");
        if (MappedFiles.IsGone(error))
        {
            return;
        }

        var line = Encoding.UTF8.GetString(file.Content);
        if (!ProcessStat.TryParse(line, out var stat))
        {
            found.Fail($"{process} uses outdated libraries, and its name cannot be read");
            return;
        }

        var program = line[(line.IndexOf('(', StringComparison.Ordinal) + 1)..line.LastIndexOf(") ", StringComparison.Ordinal)];
        var isManager = program is "systemd" && (isInit || group is InitScope or $"/ns{InitScope}");
        found.Add(isManager ? "systemd" : ProcessGroups.ServiceOf(group), program, stat.StartTime);
    }

    private string? Read(string process, out bool isOld)
    {
        isOld = false;
        if (hanging.Contains(process))
        {
            return $"{process} does not answer: that process hangs in the kernel";
        }

        current = process;
        var error = maps.Read(process, out isOld);
        if (error is not 0 && !MappedFiles.IsGone(error))
        {
            error = maps.Read(process, out isOld); // the kernel refuses, too, when a process ends at that moment
        }

        current = null;
        if (error is 0 || MappedFiles.IsGone(error))
        {
            return null;
        }

        // Without its number, so that the text stays the same while processes come and go.
        return $"a process cannot be read: {Marshal.GetPInvokeErrorMessage(error)}";
    }

    private string DirectoryOf(ProcessStat process) => string.Create(CultureInfo.InvariantCulture, $"{kernelProc}/{process.Pid}");

    private const string InitScope = "/init.scope";

    /// <summary>About two million mappings: one container must not take the time of all others.</summary>
    private const long MostBytes = 256L * 1024 * 1024;
}
