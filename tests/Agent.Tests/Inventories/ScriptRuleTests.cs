using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Agent.Tests.Inventories;

/// <summary>
/// Four rules stand in the scripts and in C#: a script acts where no agent is, and an agent answers without a script. Each has one table
/// of cases, which both must pass. A row says so where they differ on purpose.
/// </summary>
[NotQuick]
public sealed class ScriptRuleTests : IDisposable
{
    private const string Apt = "apt-update.sh";

    private readonly LabHost host = new();

    public void Dispose() => host.Dispose();

    [Theory]
    [MemberData(nameof(OldCodeSearchTests.Mappings), MemberType = typeof(OldCodeSearchTests))]
    public async Task Old_code_is_the_same_for_the_script(string rights, int inode, string path, bool isOld)
    {
        new ProcessFiles(host).Add("/system.slice/web.service", "web", $"7f00-7f10 {rights} 00000000 fc:01 {inode}      {path}");

        Assert.Equal((isOld ? "web" : "", ""), await OldProcesses());
    }

    [Theory]
    [MemberData(nameof(OldCodeSearchTests.Groups), MemberType = typeof(OldCodeSearchTests))]
    public async Task A_process_has_the_same_name_in_the_script(string group, string name, string services, string others)
    {
        new ProcessFiles(host).Add(group, name, ProcessFiles.OldLibrary, pid: (group, name) is ("/init.scope", "systemd") ? 1 : null);
        Directory.CreateDirectory(host.Host.At("/run/systemd/system"));

        // A task names the manager of a user's units, which it never restarts. An inventory names the programs.
        var isOfUser = group.Contains("/user@0.service/", StringComparison.Ordinal);
        Assert.Equal(isOfUser ? ("user@0", "") : (services, others), await OldProcesses());
    }

    [Theory]
    [InlineData("6.1.0-9-amd64", "6.1.0-9-amd64", "", "", false)]
    [InlineData("6.1.0-9-amd64", "6.1.0-9-amd64 6.1.0-30-amd64", "", "", true)] // by version, not by name
    [InlineData("6.1.0-30-amd64", "6.1.0-9-amd64 6.1.0-30-amd64 6.1.0-30-amd64.old", "", "", false)]
    [InlineData("6.1.0-30-amd64", "6.1.0-9-amd64", "", "", false)] // a restart would bring an older one
    [InlineData("6.8.0-47-generic", "6.8.0-47-generic 6.8.0-48-generic", "", "", true)]
    [InlineData("6.12.41+deb13-cloud-amd64", "6.12.41+deb13-cloud-amd64 6.12.48+deb13-amd64", "", "", false)] // of another kind
    [InlineData("6.12.74+deb13+1-amd64", "6.12.74+deb13+1-amd64 6.12.74+deb13-amd64 6.12.80+deb13-rt-amd64", "", "", false)]
    [InlineData("6.12.74+deb13-amd64", "6.12.74+deb13+1-amd64 6.12.74+deb13-amd64", "", "", true)]
    [InlineData("6.1.0-9-amd64", "", "", "", null)] // started from outside, with a kernel that nobody here knows
    [InlineData("6.8.12-9-pve", "6.8.12-9-pve 6.8.12-13-pve", "", "", true)]
    [InlineData("6.14.8-2-pve", "6.8.12-13-pve 6.14.8-2-pve", "", "", false)]
    [InlineData("6.8.12-9-pve", "6.8.12-9-pve 6.8.12-13-pve", "6.8.12-9-pve", "", false)]
    [InlineData("6.8.12-13-pve", "6.8.12-9-pve 6.8.12-13-pve", "6.8.12-9-pve", "", true)]
    [InlineData("6.8.12-9-pve", "6.8.12-9-pve 6.8.12-13-pve", "6.8.12-9-pve", "6.8.12-13-pve", true)]
    [InlineData("6.8.12-9-pve", "6.8.12-9-pve", "6.8.12-4-pve", "", null)] // the pinned one is gone
    public async Task Both_know_whether_the_next_start_brings_another_kernel(
        string running, string installed, string pinned, string pinnedOnce, bool? isWanted)
    {
        var releases = installed.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Array.ForEach(releases, release => host.Write($"boot/vmlinuz-{release}", ""));
        host.Write("var/lib/dpkg/status", string.Concat(releases.Select(release => HostFiles.Package($"proxmox-kernel-{release}-signed"))));
        foreach (var (file, release) in new[] { ("proxmox-boot-pin", pinned), ("next-boot-pin", pinnedOnce) }.Where(pin => pin.Item2 != ""))
        {
            host.Write($"etc/kernel/{file}", $"{release}\n");
        }

        Assert.Equal(isWanted, new MachineKernels(host.Host).Look(running).IsBehind);
        Assert.Equal(isWanted, await ScriptWants(asHost: ""));
        if (running.EndsWith("-pve", StringComparison.Ordinal))
        {
            Assert.Equal(isWanted, new PveKernels(host.Host).Next([]).Release is { } next ? next != running : null);
            Assert.Equal(isWanted, await ScriptWants(asHost: "1"));
        }

        async Task<bool?> ScriptWants(string asHost)
        {
            var said = await host.Run(Apt, $$"""
                uname() { [ "$1" != -r ] || echo '{{running}}'; }
                is_container() { false; }
                host={{asHost}}
                restart_wanted
                """);
            return said is "null" ? null : bool.Parse(said);
        }
    }

    [Theory]
    [MemberData(nameof(RepositoryGapTests.Repositories), MemberType = typeof(RepositoryGapTests))]
    public async Task The_script_finds_the_same_gap_of_Proxmox_VE(string sources, string subscription, string? code)
    {
        // Where the enterprise repository refuses the host and no other one serves it, a check fails. That has a code of its own.
        var isRefused = subscription is not "active" && sources.Contains("enterprise", StringComparison.Ordinal);
        Assert.Equal(code is not null && isRefused ? "subscription-required" : code, await Gap(sources, subscription, "ceph-common"));
    }

    [Theory]
    [MemberData(nameof(RepositoryGapTests.CephRepositories), MemberType = typeof(RepositoryGapTests))]
    public async Task The_script_finds_the_same_gap_of_Ceph(string package, string source, string? code)
    {
        const string Pve = "deb http://download.proxmox.com/debian/pve bookworm pve-no-subscription";

        Assert.Equal(code, await Gap(source is "" ? Pve : $"{Pve}\ndeb {source}", "notfound", package));
    }

    [Theory]
    [InlineData("nginx", "docker.io/library/nginx:latest")]
    [InlineData("nginx:1.27", "docker.io/library/nginx:1.27")]
    [InlineData("library/nginx", "docker.io/library/nginx:latest")]
    [InlineData("docker.io/nginx", "docker.io/library/nginx:latest")]
    [InlineData("index.docker.io/library/nginx:1", "docker.io/library/nginx:1")]
    [InlineData("registry-1.docker.io/grafana/loki", "docker.io/grafana/loki:latest")]
    [InlineData("grafana/loki:3", "docker.io/grafana/loki:3")]
    [InlineData("ghcr.io/home/app/server:v2", "ghcr.io/home/app/server:v2")]
    [InlineData("localhost/app", "localhost/app:latest")]
    [InlineData("registry:5000/app", "registry:5000/app:latest")]
    [InlineData("registry.example.org:5000/team/app:1", "registry.example.org:5000/team/app:1")]

    // Rings have stored these names. At worst a ring waits for an image that was tested under its other name.
    [InlineData("registry.hub.docker.com/library/nginx", "docker.io/library/nginx:latest", "registry.hub.docker.com/library/nginx:latest")]
    [InlineData("Registry/app", "Registry/app:latest", "docker.io/Registry/app:latest")]
    public async Task Both_give_an_image_the_same_full_name(string image, string full, string? inRings = null)
    {
        var ofScript = await host.Run("podman-update.sh", $"registry_split_name '{image}'; echo $reg_its_host/$reg_its_name:$reg_its_tag");

        Assert.Equal((full, inRings ?? full), (ofScript, RingVersions.InFull(image)));
    }

    private async Task<(string Services, string Others)> OldProcesses()
    {
        host.Write("proc/self/maps", "");
        var names = await host.Run(Apt, """
            find_old_processes
            echo "$(cut -f 2 "$notes.old")|$(beyond "$notes.old" "$work/stale" | cut -f 2)"
            """);
        return (names.Split('|')[0], names.Split('|')[1]);
    }

    // The agent reads the sources, and the script what apt has fetched from them. So this leaves what a refresh would have left.
    private async Task<string?> Gap(string sources, string subscription, string package)
    {
        host.Write("etc/os-release", "ID=debian\nVERSION_ID=12\nVERSION_CODENAME=bookworm\n");
        host.Write("etc/apt/sources.list", $"{sources}\n");
        host.Write("work/before", $"proxmox-ve\tamd64\t8.4.0\tinstalled\n{package}\tamd64\t18.2.7-pve1\tinstalled\n");
        var log = "";
        foreach (var source in PackageRepositories.EnabledIn("sources.list", sources))
        {
            var suite = source.Suites[0];
            if (source.IsEnterprise && subscription is not "active")
            {
                log += $"Err:1 {source.Uri} {suite} InRelease\n  401  Unauthorized\n";
                continue;
            }

            var list = $"{source.Uri.Split("//")[1]}/dists/{suite}/InRelease".Replace('/', '_');
            var origin = source.IsAtProxmox ? "Proxmox" : "Others";
            host.Write(
                $"var/lib/apt/lists/{list}",
                $"Origin: {origin}\nCodename: {suite}\nSHA256:\n 0 0 {source.Components[0]}/binary-amd64/Packages\n");
        }

        host.Write("work/log", log);
        host.Write("work/apt.conf", "APT::Architecture \"amd64\";\n#clear APT::Architectures;\n");
        var codes = await host.Run(Apt, """
            host=1 native=amd64
            apt-config dump >"$work/config"
            judge_sources || { cat "$work/targets-log"; exit 1; }
            awk '($1 == "gap" || $1 == "failure") && $2 != "no-security-archive" { print $2 }' "$work/sources"
            """);
        return codes is "" ? null : codes;
    }
}
