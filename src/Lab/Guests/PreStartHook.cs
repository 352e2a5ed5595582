using System.Globalization;
using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Guests;

/// <summary>The checks of pve-container before each start, by the version that the host's dpkg status names.</summary>
internal sealed class PreStartHook(LabDirectory directory, string host, int vmid)
{
    private readonly ContainerFiles files = new(directory.Container(vmid));

    /// <summary>Why the container's Debian is refused; null when it starts.</summary>
    /// <remarks>Only a container that has changed its release is judged: the lab's own Debian 13 starts on hosts of all releases.</remarks>
    public string? Refusal()
    {
        if (files.ChangedLine("/etc/debian_version") is not { } line) { return null; }
        var number = string.Join('.', line.Trim().Split('.').Take(2));
        if (!double.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var debian)) { return null; }
        if (Installed() is not { } installed || installed >= new Version(6, 0, 12)) { return null; }

        var knowsPointReleases = installed >= new Version(6, 0, 10) || (installed.Major is 5 && installed >= new Version(5, 3, 1));
        var newest = installed.Major < 5 ? 12 : 13;
        var isKnown = knowsPointReleases ? debian < 15 : debian <= newest;
        return isKnown ? null : $"unsupported debian version '{number}'";
    }

    /// <summary>LXC's output when the hook fails. The reason is not in it.</summary>
    public string Failure() => "run_buffer: 322 Script exited with status 255\n"
        + $"lxc_init: 844 Failed to run lxc.hook.pre-start for container \"{vmid}\"\n"
        + $"__lxc_start: 2027 Failed to initialize container \"{vmid}\"\n";

    /// <summary>The lines of a start that succeeds with a warning; empty without one.</summary>
    public string Warnings(GuestConf conf)
    {
        if (conf.HasNesting || files.SystemdVersion() is not (> 241 and var systemd)) { return ""; }
        return Installed() >= new Version(6, 0, 19)
            ? $"WARN: Systemd {systemd} detected. You may need to enable nesting.\nTask finished with 1 warning(s)!\n"
            : "";
    }

    private Version? Installed()
    {
        const string Field = "Version: ";
        var line = Processes.Lines($"{directory.Host(host)}/var/lib/dpkg/status")
            .SkipWhile(one => one is not "Package: pve-container").FirstOrDefault(one => one.StartsWith(Field, StringComparison.Ordinal));
        return Version.TryParse(line?[Field.Length..].Replace('-', '.'), out var version) ? version : null;
    }
}
