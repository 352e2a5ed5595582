using System.Globalization;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Agent.Diagnoses.Verdicts;

namespace NannyOrleans.Agent.Diagnoses;

/// <summary>What is concluded from what a system says of itself: a container's, or a machine's own.</summary>
internal static class InsideChecks
{
    /// <summary>All checks, each of them unknown where there was nothing to conclude from.</summary>
    /// <param name="look">What was seen.</param>
    /// <param name="whyNot">Why nobody looked; null when somebody did.</param>
    /// <param name="osType">What its configuration takes it for; null when it has none.</param>
    /// <param name="expectedFamily">The family a person or discovery takes it for; null when none is known.</param>
    public static IReadOnlyList<Check> Of(LookInside look, string? whyNot, string? osType, string? expectedFamily)
    {
        return
        [
            One("os", inside => Os(inside, osType, expectedFamily)),
            One("package-manager", PackageManager),
            One("package-sources", Sources),
            One("network", inside => Network(inside, look)),
            One("disk-space", DiskSpace),
            One("memory", Memory),
            One("package-database", Database),
        ];

        Check One(string name, Func<InsideSeen, Check?> check) => look.Seen is { } inside && whyNot is null && check(inside) is { } found
            ? found
            : Unknown(name,
                whyNot ?? (look.Problem is { } problem ? $"the system could not be examined completely: {problem}" : "it did not say"));
    }

    private static Check? Os(InsideSeen inside, string? osType, string? expectedFamily)
    {
        if (inside.Os is not { } os || inside.PackageTools is null)
        {
            return null;
        }

        var (name, found) = (os.PrettyName ?? os.Id, FamilyOf(inside.PackageTools));
        if (found is null)
        {
            return Problem("os", $"it is {name}, which has no supported package manager", "Update it by hand, and take it out of your schedules.");
        }

        if (expectedFamily is not null && expectedFamily != found)
        {
            return Problem("os", $"it is {name} of the family '{found}', but is treated as '{expectedFamily}'", $"Correct it: PATCH the guest's platform_family to \"{found}\", or to null to have it detected.");
        }

        return osType is not null && FamilyOfOsType(osType) is { } configured && configured != found
            ? Warning("os", $"it is {name}, but its configuration says ostype {osType}",
                "Correct ostype in the container's configuration: Proxmox VE uses it at every start. If the family is still wrong, PATCH platform_family.")
            : Ok("os", $"it is {name}, family '{found}'");
    }

    private static Check? PackageManager(InsideSeen inside) => inside.PackageTools switch
    {
        null => null,
        [] => Problem("package-manager", "it has no package manager that is known (apt-get, dnf, yum, zypper, pacman, apk)", "Update it in another way, and take it out of your schedules."),
        var tools => Ok("package-manager", $"it has {Some(tools)}"),
    };

    private static Check? Sources(InsideSeen inside)
    {
        if (inside.Sources is not { } files)
        {
            return null;
        }

        if (files.Where(file => file.Text is null).Select(file => file.Path).ToList() is { Count: > 0 } unread)
        {
            return Problem("package-sources", $"cannot be read: {Some(unread)}",
                "Set the owner of these files to root, and their mode to 0644.");
        }

        var enabled = files.SelectMany(file => PackageSources.EnabledIn(file.Path, file.Text!)).ToList();
        return enabled.Count is 0
            ? Problem("package-sources", files.Count is 0 ? "no file names a package source" : "no package source is enabled", "Enable the distribution's repositories in it.")
            : Ok("package-sources", $"{enabled.Count.ToString(CultureInfo.InvariantCulture)} enabled{(PackageSources.HostOf(enabled) is { } host ? $", such as one at {host}" : string.Empty)}"); // not the address: it may hold a password
    }

    private static Check? Network(InsideSeen inside, LookInside look) => (inside.HasDefaultRoute, look.LookedUp, look.Resolves) switch
    {
        (null, _, _) => null,
        (false, _, true) => Warning("network", $"there is no default route, though {look.LookedUp} has an address", "That is fine if its repositories are in its own network. Otherwise give it a gateway."),
        (false, _, _) => Problem("network", "there is no default route: it reaches its own network at most", "Give it a gateway (for a container: net0 … gw=), or find out why DHCP gave it none."),
        (true, null, _) => Ok("network", "there is a default route; its package sources name no host to look up"),
        (true, { } name, true) => Ok("network", $"there is a default route, and {name} has an address"),
        (true, { } name, false) => Problem("network", $"the name of its repository, {name}, cannot be resolved", "Check its /etc/resolv.conf (for a container also nameserver in its configuration), and whether that server answers."),
        (true, { } name, null) => Unknown("network", $"there is a default route, but it cannot be told whether {name} can be resolved"),
    };

    private static Check? DiskSpace(InsideSeen inside) => inside.FreeKibibytes is not [var root, var var] ? null : Math.Min(root, var) switch
    {
        < NeededKibibytes and var least => Problem("disk-space", $"only {Mebibytes(least)} MiB are free on {(root <= var ? "/" : "/var")}; an update needs {NeededKibibytes / 1024}",
            "Remove what is not needed (package caches, logs, old kernels), or enlarge the disk (of a container: pct resize)."),
        < AmpleKibibytes and var least => Warning("disk-space", $"{Mebibytes(least)} MiB are free on {(root <= var ? "/" : "/var")}", "Enough for small updates only; make room before a large one."),
        var least => Ok("disk-space", $"{Mebibytes(least)} MiB are free"),
    };

    private static Check? Memory(InsideSeen inside) => inside.MemoryKibibytes switch
    {
        null => null,
        < LittleMemoryKibibytes and { } little => Warning("memory", $"only {Mebibytes(little)} MiB of memory are available", "The package manager may run out of memory. Give the machine more, or stop a program."),
        { } some => Ok("memory", $"{Mebibytes(some)} MiB of memory are available"),
    };

    private static Check? Database(InsideSeen inside) => inside.Database switch
    {
        _ when inside.DatabaseLost is { } lost => Problem("package-database", $"the package database is lost, or a part of it: {lost}", (inside.DatabaseCopies, inside.PackageTools) switch
        {
            ([_, ..] copies, _) => $"Replace /var/lib/dpkg/status with the newest complete copy: {Some(copies)}",
            (_, ["dnf" or "yum" or "zypper", ..]) => "Try: rpm --rebuilddb. Else restore /var/lib/rpm or /usr/lib/sysimage/rpm from a backup.",
            _ => "Restore it from a backup or a snapshot: without it nothing can be updated.",
        }),
        null => null,
        [] => Ok("package-database", "no package is half-configured"),
        var wrong => Warning("package-database", $"an earlier run was interrupted: {Some(wrong)}",
            inside.PackageTools is [var tool, ..] && Repairs.TryGetValue(tool, out var repair) ? $"The next update tries to repair it; by hand: {repair}" : "Repair it by hand."),
    };

    private static string? FamilyOf(IReadOnlyList<string> tools) => tools.Select(tool => tool switch
    {
        "apt-get" => "debian",
        "dnf" or "yum" => "rhel",
        "zypper" => "suse",
        "pacman" => "arch",
        "apk" => "alpine",
        _ => null,
    }).FirstOrDefault(family => family is not null);

    private static string? FamilyOfOsType(string osType) => osType switch
    {
        "debian" or "ubuntu" or "devuan" => "debian",
        "centos" or "fedora" or "openeuler" => "rhel",
        "opensuse" => "suse",
        "archlinux" => "arch",
        "alpine" => "alpine",
        _ => null, // unmanaged and the like say nothing
    };

    private static string Mebibytes(long kibibytes) => (kibibytes / 1024).ToString(CultureInfo.InvariantCulture);

    private static readonly Dictionary<string, string> Repairs = new(StringComparer.Ordinal)
    {
        ["apt-get"] = "dpkg --configure -a && apt-get -f install",
        ["dnf"] = "rpm --rebuilddb",
        ["yum"] = "rpm --rebuilddb",
        ["zypper"] = "rpm --rebuilddb",
        ["pacman"] = "make sure that no pacman runs, then remove /var/lib/pacman/db.lck",
        ["apk"] = "apk fix",
    };

    private const long NeededKibibytes = 50 * 1024;
    private const long AmpleKibibytes = 500 * 1024;
    private const long LittleMemoryKibibytes = 64 * 1024;
}
