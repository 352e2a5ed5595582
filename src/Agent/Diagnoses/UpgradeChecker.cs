using System.Text;
using NannyOrleans.Agent.Linux;

namespace NannyOrleans.Agent.Diagnoses;

/// <summary>Runs Proxmox's own <c>pve8to9 --full</c>. The server reads its output.</summary>
internal sealed class UpgradeChecker(Host host)
{
    private const string Program = "pve8to9";

    // The real one prints about 10 kB. Output that is cut has no summary, so it counts as not known.
    private const int OutputLimit = 256 * 1024;

    private readonly Programs programs = new(host);

    /// <summary>Runs it, and writes what it printed to a file.</summary>
    /// <returns>Why it did not run to its end; null when it did. That says nothing about what it found.</returns>
    public async Task<Cause?> Run(string outputFile, TimeSpan limit, CancellationToken cancellationToken)
    {
        if (programs.Find(Program) is null)
        {
            return Cause.Unknown($"{Program} is not installed. Update this host to Proxmox VE 8.4 first.");
        }

        // Outside the agent's unit: it reads block devices, activates storages, and mounts the stopped containers.
        var end = await programs.RunApart(Program, ["--full"], limit, OutputLimit, cancellationToken);
        DurableFile.Write(outputFile, Encoding.UTF8.GetBytes(end.Output));
        return end.Problem is null ? null : Cause.Unknown(end.Problem);
    }
}
