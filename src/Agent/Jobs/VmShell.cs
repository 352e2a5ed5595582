using System.Globalization;
using System.Security.Cryptography;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>Runs the scripts of <see cref="VmRun"/> for one job in its VM. Each of them may run twice.</summary>
internal sealed class VmShell(Host host, PatchVm job, GuestChannel channel)
{
    private const int OutputLimit = 1024 * 1024;
    private const int SmallestPiece = 16 * 1024;
    private const int SilentTries = 3;
    private static readonly TimeSpan ExecLimit = TimeSpan.FromSeconds(90);

    // Also for a job that waits for no lock: most freezes last a second or two.
    private static readonly TimeSpan UsualFreeze = TimeSpan.FromMinutes(2);

    private static readonly Cause Confined = new(
        JobCode.GuestExecForbidden,
        "SELinux in the VM keeps its guest agent from changing the system; install the agent in the VM, "
        + "or run there: semanage permissive -a virt_qemu_ga_t");

    private readonly Programs programs = new(host);
    private int piece = FetchedOutput.Piece;

    /// <inheritdoc cref="GuestChannel.Frozen"/>
    public TimeSpan Frozen => channel.Frozen;

    /// <summary>
    /// Says why nothing can be started in a VM; null when it can. Asked first, such a job is refused and not interrupted.
    /// </summary>
    public static async Task<Cause?> WhyUnworkable(
        Host host, PatchVm job, JournalEntry entry, JobProgress progress, TimeProvider clock, CancellationToken wanted)
    {
        var channel = new GuestChannel(host, job.Vmid, clock)
        {
            FreezeLimit = TimeSpan.FromSeconds(job.WaitSeconds) + UsualFreeze,
            WaitsFor = progress.WaitsFor,
        };
        var shell = new VmShell(host, job, channel);
        var problem = await Insist(() => shell.Try(wanted));
        if (channel.Frozen > TimeSpan.Zero)
        {
            entry.ThrowIfTooLate();
        }

        return problem;
    }

    /// <summary>Starts the job; null when the VM says so. Whether it runs is only known from a look.</summary>
    /// <param name="command">What runs the script.</param>
    /// <param name="script">The file of the script.</param>
    /// <param name="input">A file that may be written meanwhile.</param>
    /// <param name="stopping">Ends the wait.</param>
    public async Task<Cause?> Start(IReadOnlyList<string> command, string script, string input, CancellationToken stopping)
    {
        var text = await File.ReadAllBytesAsync(script, stopping);
        if (Convert.ToHexStringLower(SHA256.HashData(text)) != job.Script.Sha256)
        {
            return new(JobCode.ScriptRefused, DetachedRun.Changed);
        }

        byte[] packed = [.. VmRun.Pack(command), .. text];
        DurableFile.Write(input, packed);
        try
        {
            var hash = Convert.ToHexStringLower(SHA256.HashData(packed));
            return await Insist(async () =>
            {
                var (said, problem) = await Run(VmRun.Start, [VmRun.Systemd, hash, .. VmRun.Unpack], stopping, input);
                return said?.Trim() is "damaged" ? new(JobCode.ScriptRefused, "the script arrived incomplete") : problem;
            });
        }
        finally
        {
            File.Delete(input);
        }
    }

    /// <summary>Looks at the run, and fetches a piece of one output of at most a length.</summary>
    public async Task<(VmLook? Seen, Cause? Problem)> Look(bool errors, long offset, int length, CancellationToken stopping)
    {
        length = Math.Min(length, piece);
        string[] arguments =
            [errors ? "err" : "out", offset.ToString(CultureInfo.InvariantCulture), length.ToString(CultureInfo.InvariantCulture)];
        var (output, problem) = await Run(VmRun.Look, arguments, stopping);

        // qm waits 5 s for an answer, and the guest agent gives each once. A slow VM would never get a large one through.
        if (problem == GuestExec.TimedOut)
        {
            piece = Math.Max(SmallestPiece, piece / 4);
        }

        var seen = output is null ? null : VmRun.Parse(output, errors, offset, length);
        return (seen, problem ?? (seen is null ? new(JobCode.CommandFailed, "the VM's answer cannot be read") : null));
    }

    /// <summary>Runs a script with FOLDER, JOB and further arguments.</summary>
    public Task<(string? Output, Cause? Problem)> Run(
        string script, IReadOnlyList<string> arguments, CancellationToken stopping, string? input = null)
    {
        string[] command =
        [
            "guest", "exec", job.Vmid.ToString(), "--timeout", "60", "--pass-stdin", input is null ? "0" : "1", "--",
            "sh", "-c", script, "nanny", VmRun.Folder, job.Id.ToString(), .. arguments,
        ];
        return channel.Exec(() => programs.Run("qm", command, ExecLimit, OutputLimit, stopping, "qm guest exec", input), stopping);
    }

    // The guest agent has one line, and is deaf while it freezes the file systems for somebody else. Each try waits some seconds in qm.
    private static async Task<Cause?> Insist(Func<Task<Cause?>> work)
    {
        var problem = await work();
        for (var tries = 1; tries < SilentTries && problem?.Code is JobCode.GuestAgentSilent; tries++)
        {
            problem = await work();
        }

        return problem;
    }

    private async Task<Cause?> Try(CancellationToken wanted)
    {
        if (job.AsksSystem)
        {
            // A frozen guest agent does not name its system.
            var system = await channel.AskSystem(wanted);
            if (system is null && !await channel.UntilThawed(wanted))
            {
                return GuestExec.Frozen;
            }

            if (UncoveredSystem.Of(system ?? await channel.AskSystem(wanted), osType: null) is { } uncovered)
            {
                return new(JobCode.NotCovered, uncovered.Reason);
            }
        }

        var (said, problem) = await Run(VmRun.Ready, [], wanted);
        return said?.Trim() is "confined" ? Confined : problem;
    }
}
