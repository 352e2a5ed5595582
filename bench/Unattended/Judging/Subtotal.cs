namespace NannyOrleans.Bench.Unattended.Judging;

/// <summary>The results of either the guests' updates or the hosts' updates.</summary>
internal sealed class Subtotal(string name)
{
    public int Writes { get; set; }

    public int WritesLost { get; set; }

    /// <summary>The days on which a service was found broken, reported or not.</summary>
    public HashSet<DateTime> BrokenMornings { get; } = [];

    /// <summary>Those of them with a broken machine that had no bad update, so that the tool caused the outage.</summary>
    public HashSet<DateTime> CausedMornings { get; } = [];

    /// <summary>How long each good security fix from Debian waited on each machine, in days.</summary>
    public List<double> Waits { get; } = [];

    /// <summary>The same for Proxmox's kernels.</summary>
    public List<double> KernelWaits { get; } = [];

    public void Print()
    {
        Figures.Say($"{name}: acknowledged writes lost: {WritesLost} of {Writes}");
        Figures.Say($"{name}: mornings with a broken service: {BrokenMornings.Count}, {CausedMornings.Count} of them caused by the tool");
        PrintWaits("a Debian security fix", Waits);
        PrintWaits("a kernel fix", KernelWaits);
    }

    private void PrintWaits(string subject, List<double> waits)
    {
        if (waits.Count > 0)
        {
            Figures.Say($"{name}: days that {subject} waited: {waits.Average():F2} on average, {waits.Max():F2} at most");
        }
    }
}
