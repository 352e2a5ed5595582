using NannyOrleans.Agent.Linux;

namespace NannyOrleans.Agent.Inventories;

/// <summary>Reads the state of <c>boot-once.sh</c>, which documents these files.</summary>
internal sealed class BootTrialFiles(Host host)
{
    /// <summary>The lasting pin of <c>proxmox-boot-tool</c>.</summary>
    public const string Pin = "/etc/kernel/proxmox-boot-pin";

    private const string State = "/etc/nannyagent/boot-once";

    /// <summary>True while the script has anything on this host.</summary>
    public bool Exist => Directory.Exists(host.At(State));

    /// <summary>True from before the reboot until the script has decided and cleaned up.</summary>
    public bool IsUnderWay => File.Exists(host.At($"{State}/trial"));

    /// <summary>True when the lasting pin is the script's, and not the owner's choice of a kernel.</summary>
    public bool OwnsPin()
    {
        var texts = new HostTexts(host);
        if (texts.Value(Pin, []) is not { } pinned)
        {
            return false;
        }

        if (texts.Value($"{State}/trial", []) is { } trial)
        {
            var kernels = trial.Split(' ');
            return kernels[0] == pinned || (kernels.ElementAtOrDefault(1) == pinned && File.Exists(host.At($"{State}/failed")));
        }

        return texts.Value($"{State}/pin", []) == pinned
            && File.GetLastWriteTimeUtc(host.At($"{State}/pin")) == File.GetLastWriteTimeUtc(host.At(Pin));
    }

    /// <summary>The kernels that have failed, the latest first; empty once the owner has removed or replaced our pin.</summary>
    public FailedKernel[] ReadFailures()
    {
        var lines = OwnsPin() ? new HostTexts(host).Read($"{State}/failed", [])?.Split('\n') : null;
        var pairs = (lines ?? []).Chunk(2).Where(pair => pair.Length is 2);
        return [.. pairs.Select(pair => new FailedKernel(PlainText.Of(pair[0], 200), PlainText.Of(pair[1], 200)))];
    }
}

/// <summary>A kernel from which the host has fallen back, and why.</summary>
internal sealed record FailedKernel(string Release, string Reason);
