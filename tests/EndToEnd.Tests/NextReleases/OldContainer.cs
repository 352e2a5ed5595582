using System.Text.Json.Nodes;
using NannyOrleans.EndToEnd.Tests.Protections;

namespace NannyOrleans.EndToEnd.Tests.NextReleases;

/// <summary>A running container of Debian 12 on the lab's bridge: the requests for its upgrade, and direct looks at it.</summary>
internal sealed class OldContainer(ProtectionLab lab, int vmid)
{
    /// <summary>The number that a copy gets: the highest that the lab has free.</summary>
    public const int Copy = 999_999;

    // A real upgrade on two shared cores.
    private static readonly TimeSpan Limit = TestSize.Of(usual: Waiting.Limit, whenLong: TimeSpan.FromMinutes(30));

    public int Vmid => vmid;

    /// <summary>Starts one on a storage with snapshots, prepares it, and waits until the server knows its release.</summary>
    public static async Task<OldContainer> Start(ProtectionLab lab, int vmid, string prepare = ":")
    {
        Cluster.NeedContainers();
        await lab.Lab.Verb("conf", $"{vmid}", "rootfs", $"thin:vm-{vmid}-disk-0,size=4G");
        await lab.Pct("set", $"{vmid}", "--onboot", "1", "--memory", "1024");
        await lab.Pct("start", $"{vmid}");
        var container = new OldContainer(lab, vmid);
        await container.Run(prepare);
        await container.IsKnownAs("12");
        return container;
    }

    public Task<string> Run(string script) => lab.Lab.Inside(vmid, "sh", "-ec", script);

    /// <summary>Waits until the server has it running with this release.</summary>
    public async Task IsKnownAs(string release)
    {
        await lab.Server.Client.PostAsync($"/api/agents/{vmid}/discover", content: null);
        await lab.Server.Until(
            () => lab.Server.Get($"/api/agents/{vmid}"),
            row => (string?)row["status"] is "running" && $"{row["release"]}" == $"Debian {release}",
            $"{vmid} to be known as Debian {release}");
    }

    public Task<string> Plan() => Ask(new() { ["mode"] = "dry-run" });

    public Task<string> Rehearse(string source = "release") => Ask(new() { ["mode"] = "dry-run", ["rehearse"] = true }, source);

    public Task<string> Upgrade(JsonNode? plan = null) => Ask(new() { ["mode"] = "apply", ["plan"] = (string?)plan?["operation_id"] });

    /// <summary>Waits for a task's end, whichever it is.</summary>
    public async Task<JsonNode> End(Task<string> started)
    {
        var id = await started;
        return await Waiting.Until(
            () => lab.Server.Get($"/api/patches/{id}"), task => task["completed_at"] is not null, $"the end of {id}", Limit);
    }

    /// <summary>Waits for a task's end, which must have this failure, or none.</summary>
    public async Task<JsonNode> Ends(Task<string> started, string? code)
    {
        var ended = await End(started);
        var details = $"{ended["failure"]} {ended["rehearsal"]} {ended["evidence"]} {ended["stderr"]}";
        Assert.True((string?)ended["failure"]?["code"] == code, details);
        return ended;
    }

    /// <summary>Its release and the suites of its sources, such as <c>12 bookworm</c>. A half-installed package adds to it.</summary>
    public async Task<string> Release() => (await Run("""
        . /etc/os-release
        echo $VERSION_ID $(cat /etc/apt/sources.list /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources 2>/dev/null |
            grep -v '^#' | grep -oE 'bookworm|trixie' | sort -u) $(dpkg --audit)
        """)).Trim();

    /// <summary>Its start, and checksums of its packages and of <c>/etc</c>: all stay the same while it is left alone.</summary>
    public async Task<string> Fingerprint() =>
        await lab.Lab.Start(vmid) + await Run("find /etc /var/lib/dpkg/status -type f | sort | xargs cat | sha256sum");

    /// <summary>What a rehearsal or an upgrade has left on the host, but for an upgrade's own snapshot.</summary>
    public string[] Leftovers()
    {
        var host = $"{lab.Lab.RootOf("pve1")}/etc/pve/lxc/{Copy}.conf";
        var disk = $"{lab.Lab.RootOf("pve1")}/../../lxc/{Copy}";
        var lines = lab.Conf(vmid).Split('\n').Where(line => line.Split(':')[0] is "lock" or "snapstate" || line.Contains("nanny-copy-"));
        return [.. new[] { host, disk }.Where(Path.Exists), .. lines];
    }

    /// <summary>Asserts that the bridge has heard this container, and no sender that is not a guest of the lab's plan.</summary>
    public async Task WasHeardAndNoCopy()
    {
        // A copy gets a random address. The plan's guests have their number in theirs.
        var senders = (await lab.Lab.Verb("heard")).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split(' ')[0]).ToList();
        Assert.Contains($"BC:24:11:00:00:{vmid:X2}", senders);
        Assert.All(senders, sender => Assert.StartsWith("BC:24:11:00:00:", sender));
    }

    private Task<string> Ask(JsonObject request, string source = "release")
    {
        request["agent_id"] = $"{vmid}";
        request["source"] = source;
        return lab.Server.StartPatch(request);
    }
}
