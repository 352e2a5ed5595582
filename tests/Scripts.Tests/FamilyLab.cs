using NannyOrleans.Tests.Support;

namespace NannyOrleans.Scripts.Tests;

/// <summary>
/// A lab with one real container for each family beside Debian's, whose own package manager has the lab's packages, each with a newer
/// version. A test resets its own family's lab alone.
/// </summary>
public sealed class FamilyLab : IAsyncLifetime
{
    private const int Vmid = 300;
    private static readonly string Lab = BuiltProgram.Of("Lab");
    private readonly Dictionary<(string Family, bool IsMachine), string> directories = [];

    /// <summary>True when <c>NANNY_TEST_DNF=5</c> makes all tests of dnf use dnf 5 instead of dnf 4.</summary>
    internal static bool UsesDnf5 { get; } = Environment.GetEnvironmentVariable("NANNY_TEST_DNF") is "5";

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    /// <summary>A container of a family, as new: all four packages are pending. Skips where there can be none, which is a failure in CI.</summary>
    /// <param name="family">Its package manager; or <c>compose</c> or <c>podman</c>, for one with an engine and a registry.</param>
    /// <param name="isMachine">Whether it can pass for a machine (<see cref="FamilyContainer.PatchAsMachine"/>).</param>
    internal async Task<FamilyContainer> Container(string family, bool isMachine = false)
    {
        if (!Environment.IsPrivilegedProcess || !File.Exists("/usr/bin/lxc-start"))
        {
            const string reason = "Real package managers run in LXC containers, which need root and the Debian package lxc.";
            Assert.SkipWhen(Environment.GetEnvironmentVariable("CI") is null or "", reason);
            Assert.Fail(reason);
        }

        if (directories.TryGetValue((family, isMachine), out var directory))
        {
            await Command.Succeed(Lab, "reset", "--dir", directory);
        }
        else
        {
            directory = Path.Combine(Path.GetTempPath(), $"nanny-family-{Guid.NewGuid():n}"[..24]);
            directories[(family, isMachine)] = directory;
            var plan = $"{directory}.plan";
            var kind = family switch
            {
                "compose" => "docker",
                "podman" => "podman",
                "apt" => "systemd",
                "unattended" => "packages=cron,curl,needrestart,tzdata,unattended-upgrades", // the benchmark's base
                "docker-unit" => "packages=busybox-static,docker-cli,docker.io",
                "bind" => "packages=bind9,dpkg-repack",
                "dnf" when UsesDnf5 => "family=dnf5",
                _ => $"family={family}",
            };
            var guest = $"guest {Vmid} lxc pve1 on {family} {kind}{(isMachine ? " privileged" : "")}";
            await File.WriteAllLinesAsync(plan, ["host 1 pve1 10.99.0.11 9.2", guest]);
            await Command.Succeed(Lab, "up", "--plan", plan, "--dir", directory);
            File.Delete(plan);
        }

        var script = family switch
        {
            "dnf5" => "dnf",
            "unattended" or "bind" => "apt",
            _ => family,
        };
        var container = new FamilyContainer(script, $"{directory}/hosts/pve1/usr/sbin/pct", Vmid);
        if (ChosenAwk.Name is { } awk)
        {
            await container.InstallAwk(awk);
        }

        return container;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var directory in directories.Values)
        {
            await Command.Succeed(Lab, "down", "--dir", directory);
        }
    }
}

/// <summary>The classes that share one lab. <see cref="FamilyTests"/> takes as long as they together, and has its own.</summary>
[CollectionDefinition(nameof(FamilyLab))]
public sealed class FamilyLabUsers : ICollectionFixture<FamilyLab>;

/// <summary>One container of the lab.</summary>
internal sealed class FamilyContainer(string family, string pct, int vmid)
{
    private static readonly string[] Clean = ["env", "-i", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "LANG=C.UTF-8"];

    /// <summary>Runs the family's script as the agent does, in one <c>pct exec</c>.</summary>
    public async Task<PatchRun> Patch(params string[] arguments)
    {
        await using var running = StartPatch(arguments);
        return PatchRun.Of(await running.End(), family);
    }

    /// <summary>The same, without waiting for its end.</summary>
    public Command StartPatch(params string[] arguments) => Command.Start(
        pct, ["exec", $"{vmid}", "--", .. Clean, "NANNY_LOCK_TIMEOUT=60", "timeout", "-k", "10", "300", "sh", "-s", "--", .. arguments], CatalogueScript.Of(family));

    /// <summary>The same as a VM's system would see it: its init was not made by LXC, and its root is that of the kernel.</summary>
    public async Task<PatchRun> PatchAsMachine(params string[] arguments) => PatchRun.Of(await Command.Run(
        pct, ["exec", $"{vmid}", "--", .. Clean, "unshare", "--pid", "--fork", "--mount-proc", "sh", "-s", "--", .. arguments], CatalogueScript.Of(family)), family);

    /// <summary>The same after a command whose mounts end with it.</summary>
    public async Task<PatchRun> PatchAfter(string command, params string[] arguments)
    {
        await using var running = StartPatchAfter(command, arguments);
        return PatchRun.Of(await running.End(), family);
    }

    /// <summary>The same, without waiting for its end.</summary>
    public Command StartPatchAfter(string command, params string[] arguments) => Command.Start(
        pct,
        ["exec", $"{vmid}", "--", .. Clean, "unshare", "--mount", "sh", "-c", $"{command}\nexec sh -s -- \"$@\"", "sh", .. arguments],
        CatalogueScript.Of(family));

    /// <summary>Runs a command in it; gives what it wrote.</summary>
    public Task<string> Run(string command) => Command.Succeed(pct, ["exec", $"{vmid}", "--", .. Clean, "sh", "-c", command]);

    public Task Reboot() => Command.Succeed(pct, "reboot", $"{vmid}");

    /// <summary>Makes <c>gawk</c>, <c>mawk</c> or <c>busybox</c> the container's awk.</summary>
    public async Task InstallAwk(string name)
    {
        string[] arguments = ["exec", $"{vmid}", "--", .. Clean, "sh", "-c", ChosenAwk.InstallCommand];
        var result = await Command.Run(pct, arguments, await ChosenAwk.Pack(name));
        Assert.True(result.ExitCode is 0, result.Errors);
    }

    /// <summary>Runs shell commands before each call of the package manager whose arguments match a <c>case</c> pattern.</summary>
    public Task Intercept(string pattern, string commands) => Run($"""
        manager=$(command -v dnf5 || command -v {family}); mv $manager /usr/bin/{family}.real
        cat >$manager <<'END'
        #!/bin/sh
        case $* in {pattern}) {commands} ;; esac
        exec {family}.real "$@"
        END
        chmod 755 $manager
        """);

    /// <summary>Marks a package as installed only for others, which lets autoremove take it, or as installed by the user.</summary>
    public Task Mark(string package, bool asDependency)
    {
        if (family is "pacman")
        {
            return Run($"pacman -D {(asDependency ? "--asdeps" : "--asexplicit")} {package}");
        }

        if (FamilyLab.UsesDnf5)
        {
            return Run($"dnf -y mark {(asDependency ? "dependency" : "user")} {package}");
        }

        return Run($"dnf mark {(asDependency ? "remove" : "install")} {package}");
    }

    /// <summary>The versions of the lab's packages that its own database has.</summary>
    public async Task<string[]> Versions() => [.. (await Run(family is "pacman" ? "pacman -Q" : "rpm -qa --qf '%{NAME} %{VERSION}-%{RELEASE}\\n'"))
        .Split('\n').Where(line => line.StartsWith("lab-", StringComparison.Ordinal)).Order(StringComparer.Ordinal)];
}
