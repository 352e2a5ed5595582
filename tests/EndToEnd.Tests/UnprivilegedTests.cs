using System.Text.Json.Nodes;
using NannyOrleans.Scripts.Tests;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>
/// Containers as Proxmox VE makes them, one of each family, and the agent as it is shipped: its unit, under a real systemd. The lab is in
/// the machine that systemd has booted, and one of its hosts is where the agent looks.
/// </summary>
[Collection(nameof(Cluster))] // its server is restarted by the others
public sealed class UnprivilegedTests(Cluster cluster)
{
    private const string Agent = $"PATH={InnerLab.Path} /usr/local/bin/nannyagent --root {InnerLab.Host}";

    private static readonly Dictionary<int, (string Family, string Os, string? Version)> Guests = new()
    {
        [500] = ("apt", "Debian GNU/Linux 13 (trixie)", "13"),
        [501] = ("dnf", "Rocky Linux 9.4 (Blue Onyx)", "9.4"),
        [502] = ("zypper", "openSUSE Leap 15.6", "15.6"),
        [503] = ("pacman", "Arch Linux", null),
    };

    private static readonly int[] Tried = [.. Guests.Keys];

    /// <summary>What the container's own package manager has.</summary>
    private const string Versions = """
        if [ -x /usr/bin/dpkg-query ]; then dpkg-query -W 'lab-*' | tr '\t' ' '
        elif [ -x /usr/bin/pacman ]; then pacman -Q
        else rpm -qa --qf '%{NAME} %{VERSION}\n' 'lab-*'; fi
        """;

    // Not the disk and the memory, which change meanwhile, and not the network, to which a lab's containers have no other end.
    private static readonly string[] Steady =
        ["node", "status", "template", "lock", "exec-as-root", "os", "package-manager", "package-sources", "package-database"];

    [Fact]
    [Long] // PackageTests updates unprivileged containers from this unit in every run
    public async Task The_shipped_unit_patches_unprivileged_containers()
    {
        Cluster.NeedContainers();
        await using var machine = await Boot();
        await Task.WhenAll(Tried.Select(vmid => Patch(machine, vmid)));
    }

    private async Task<SystemdMachine> Boot()
    {
        foreach (var family in Tried.Select(vmid => Guests[vmid].Family).Except(["apt"])) { await DebianBase.Path(family); }
        var machine = await SystemdMachine.Boot(cluster.Server.Url, InnerLab.Shared);
        try
        {
            var guests = Tried.Select(vmid => $"guest {vmid} lxc pve9 on unprivileged-{Guests[vmid].Family} family={Guests[vmid].Family}");
            await machine.StartLab("/usr/local/bin/nannyagent", guests);
            await machine.Succeed($"""
                mkdir -p {InnerLab.Host}/etc/nannyagent
                sed 's/^proxmox_mode:.*/proxmox_mode: true/' /etc/nannyagent/config.yml >{InnerLab.Host}/etc/nannyagent/config.yml
                """);
            await machine.Register(cluster.Server, Agent);
            await machine.Succeed("systemctl daemon-reload; systemctl start nannyagent");
            return machine;
        }
        catch
        {
            await machine.DisposeAsync();
            throw;
        }
    }

    private async Task Patch(SystemdMachine machine, int vmid)
    {
        var (family, os, version) = Guests[vmid];
        Assert.Contains("unprivileged: 1", await machine.Succeed($"PATH={InnerLab.Path} pct config {vmid}"), StringComparison.Ordinal);
        var row = await machine.WithJournal(cluster.Server.Until(() => Row(vmid), one => one?["os"] is not null, $"{family} to be seen"));
        Assert.Equal((os, version, null), ((string?)row!["os"], (string?)row["os_version"], (string?)row["problem"]));
        var id = (string)row["id"]!;
        // One after the other, so what is still on its way may differ once.
        await Waiting.Until(
            async () => (InShell: await DoctorInShell(machine, vmid), InService: await DoctorInService(id)),
            said => said.InShell == said.InService,
            $"the same diagnosis of {family} in a shell and in the service");

        var dryRun = await cluster.Server.PatchToEnd(id, "dry-run", "lab-tls");
        Assert.True((string?)dryRun["status"] is "succeeded", $"{family}: {dryRun}");
        Assert.Equal(["lab-db", "lab-slow", "lab-web"], dryRun["packages"]!.AsArray().Select(one => (string)one!["name"]!).Order());

        // Cancelled in the middle of a package, which is finished first.
        Task<string> Inside(string[] command) => machine.Inside(vmid, command);
        var slow = new SlowPackage(vmid, Inside);
        await slow.Hold();
        var cancelled = await cluster.Server.StartPatch(id, "apply");
        await slow.Reached();
        await cluster.Server.Cancel(cancelled);
        await cluster.Server.Until(
            () => cluster.Server.Client.GetStringAsync($"/api/patches/{cancelled}/output"),
            output => output.Contains("told to stop", StringComparison.Ordinal),
            $"the script of {family} to know");
        await slow.Release();
        var ended = await cluster.Server.Operation(cancelled, "succeeded", "failed", "interrupted", "cancelled");
        CancelTests.AssertCancelled(ended, "it ended as asked");

        var apply = await cluster.Server.PatchToEnd(id, "apply");
        Assert.True((string?)apply["status"] is "succeeded", $"{family}: {apply}");
        var versions = await Inside(["sh", "-c", Versions]);
        foreach (var (package, newest) in LabCluster.New)
        {
            Assert.Contains($"{package} {newest}", versions, StringComparison.Ordinal);
            Assert.Equal($"{newest}\n", await Inside(["cat", $"/usr/share/{package}/version"]));
        }
    }

    private async Task<JsonNode?> Row(int vmid) => (await cluster.Server.Get("/api/agents")).AsArray()
        .SingleOrDefault(row => ((string)row!["id"]!).EndsWith($"-lxc-{vmid}", StringComparison.Ordinal));

    private async Task<string> DoctorInService(string id)
    {
        var (status, started) = await cluster.Server.Send(HttpMethod.Post, $"/api/agents/{id}/diagnose");
        Assert.True(status is 202, $"{status}: {started}");
        return Shown(await cluster.Server.Until(
            () => cluster.Server.Get($"/api/diagnoses/{started!["id"]}"),
            one => (string?)one["status"] is not ("pending" or "running"),
            "the diagnosis"));
    }

    private static async Task<string> DoctorInShell(SystemdMachine machine, int vmid) =>
        Shown(JsonNode.Parse(await machine.Succeed($"{Agent} doctor {vmid} --json || [ $? -lt 4 ]"))!);

    private static string Shown(JsonNode diagnosis) => string.Join('\n', diagnosis["checks"]!.AsArray()
        .Where(check => Steady.Contains((string?)check!["name"]))
        .Select(check => $"{check!["name"]} {check["result"]}: {check["message"]}"));
}
