using System.Text.Json.Nodes;
using NannyOrleans.Lab.RealCeph;

namespace NannyOrleans.Lab.Commands;

/// <summary>Proxmox VE's routes for a real Ceph, after <c>PVE/API2/Ceph.pm</c> and <c>PVE/Ceph/Services.pm</c> of pve-manager.</summary>
internal sealed class CephApi(LabHost host)
{
    private static readonly CommandSpec RestartSpec = Spec(CommandOption.Text("service"));

    private static readonly CommandSpec BulkSpec = Spec(
        CommandOption.Text("service-type"), CommandOption.Integer("timeout", 30),
        CommandOption.Boolean("set-noout"), CommandOption.Boolean("force"), CommandOption.Boolean("resume"));

    private readonly CephSystem system = new(host.Directory);
    private readonly CephServices services = new(host.Directory, host.Plan);

    private bool HasBulkRestart => Version.Parse(host.Release.Manager.Replace('-', '.')) >= new Version(9, 2, 5);

    private string CheckpointKey => $"pve/ceph-bulk-restart/node/{host.Name}";

    /// <summary>/nodes/NODE/ceph.</summary>
    public JsonArray Index()
    {
        string[] names = ["cmd-safety", "cfg", "crush", "fs", "init", "log", "mds", "mgr", "mon", "osd", "pool", "restart"];
        names = [.. names, .. HasBulkRestart ? ["restart-bulk"] : (string[])[], "rules", "start", "status", "stop"];
        return new([.. names.Select(name => PerlJson.Object(("name", name)))]);
    }

    /// <summary>/cluster/ceph/status; null when Ceph does not answer in time.</summary>
    /// <remarks>
    /// Agents ask every few seconds, and each start of <c>ceph</c> costs a quarter of a second of processor time. The lab's client asks
    /// twice a second over a connection that stays: its next answer is taken, if that comes soon.
    /// </remarks>
    public JsonNode? Status()
    {
        var (file, asked) = ($"{system.Shared}/status.json", DateTime.UtcNow);
        for (; DateTime.UtcNow - asked < TimeSpan.FromSeconds(2); Thread.Sleep(50))
        {
            if (File.GetLastWriteTimeUtc(file) >= asked) { return JsonNode.Parse(File.ReadAllText(file)); }
        }

        return Ask("status");
    }

    /// <summary>`pvesh create /nodes/NODE/ceph/ROUTE`, with the words after the path.</summary>
    public Answer Create(string path, string route, IReadOnlyList<string> words)
    {
        if (route is not "restart" && (route is not "restart-bulk" || !HasBulkRestart))
        {
            return Answer.Dies(1, $"No 'create' handler defined for '{path}'");
        }

        var arguments = Arguments.Parse(route is "restart" ? RestartSpec : BulkSpec, words);
        if (arguments.Wrong is { } wrong) { return wrong; }
        if (route is "restart")
        {
            var service = arguments.Options.GetValueOrDefault("service", "ceph");
            return Work(service, _ => Restart(service));
        }

        if (arguments.Options.GetValueOrDefault("service-type") is not "osd")
        {
            return Answer.Dies(255, "400 Parameter verification failed.\nservice-type: it must be 'osd'");
        }

        return Work($"{host.Name}-osd", say => RestartOsds(arguments, say));
    }

    /// <summary>Runs a task. `pvesh` prints its output and its name, and ends with 0 also when the task has failed.</summary>
    private Answer.Ends Work(string id, Func<Action<string>, string?> work)
    {
        var task = HostTask.Begin(host.Directory, host.Name, "srvrestart", id);
        var failure = work(text =>
        {
            task.Log(text + "\n");
            Linux.Native.Write(1, text + "\n");
        });
        task.End(failure);
        return new(0, $"{task.Upid}\n", failure is null ? "" : $"{failure}\n");
    }

    /// <summary>Asks Ceph nothing, and does not wait until the daemons are up.</summary>
    /// <returns>Why it failed; null when it did not.</returns>
    private string? Restart(string service)
    {
        var daemons = services.On(host.Name).FindAll(daemon => service is "ceph" || service == daemon.Kind || service == daemon.Name);
        if (daemons.Count is 0) { return $"command '/bin/systemctl restart ceph-{service.Replace('.', '@')}' failed: exit code 1"; }
        services.Stop(daemons);
        foreach (var daemon in daemons) { services.Start(daemon); }
        return null;
    }

    private string? RestartOsds(Arguments arguments, Action<string> say)
    {
        var isResumed = arguments.Is("resume");
        if (!isResumed && HealthProblem(arguments.Is("force")) is { } problem) { return problem; }
        var saved = Ceph("config-key", "get", CheckpointKey) is (0, var json) ? JsonNode.Parse(json) : null;
        var next = (int?)saved?["next_index"] ?? 0;
        if (isResumed && saved is null) { return $"no resumable bulk-restart state found for node '{host.Name}'"; }
        if (!isResumed && next > 0) { return $"resumable bulk-restart state already exists for node '{host.Name}'"; }

        var osds = services.On(host.Name).FindAll(daemon => daemon.Kind is "osd");
        var names = osds.ConvertAll(osd => osd.Name);
        var setsNoOut = isResumed ? (int)saved!["noout_active"]! is 1 : arguments.Is("set-noout", unlessGiven: true);
        var limit = TimeSpan.FromSeconds(int.Parse(arguments.Options.GetValueOrDefault("timeout", "600"), null));
        Save();
        if (setsNoOut) { Ceph(["osd", "set-group", "noout", .. names]); }
        string? failure = null;
        while (next < osds.Count && (failure = RestartOsd(osds[next], limit, say)) is null)
        {
            next++;
            Save();
        }

        if (setsNoOut) { Ceph(["osd", "unset-group", "noout", .. names]); }
        if (failure is null) { Ceph("config-key", "rm", CheckpointKey); }
        return failure;

        void Save() => Ceph("config-key", "set", CheckpointKey, PerlJson.Line(PerlJson.Object(
            ("next_index", next),
            ("noout_active", setsNoOut ? 1 : 0),
            ("plan", new JsonArray([.. names.Select(name => (JsonNode)name)])))));
    }

    /// <summary>Stricter than Proxmox VE, which lets some warnings pass without force.</summary>
    private string? HealthProblem(bool isForced) => (string?)Ask("health")?["status"] switch
    {
        "HEALTH_OK" => null,
        "HEALTH_WARN" when isForced => null,
        var other => $"Ceph cluster is in {other ?? "an unknown"} state, refusing rolling restart of 'osd' daemons",
    };

    private string? RestartOsd(CephDaemon osd, TimeSpan limit, Action<string> say)
    {
        if ((string?)Ask("health")?["status"] is "HEALTH_ERR") { return "Ceph cluster degraded to HEALTH_ERR mid-restart, aborting"; }
        if (!Within(limit, () => Ceph("osd", "ok-to-stop", osd.Id).Code is 0)) { return $"Ceph reports '{osd.Name}' is not safe to stop"; }
        say($"restarting {osd.Name}");
        Restart(osd.Name);
        if (!Within(limit, () => IsUp(osd))) { return $"daemon '{osd.Name}' did not come up within {limit.TotalSeconds} seconds"; }
        say($"{osd.Name} is up");
        return null;
    }

    private bool IsUp(CephDaemon osd) =>
        Ask("osd", "dump")?["osds"]!.AsArray().Any(row => $"{row!["osd"]}" == osd.Id && (int)row["up"]! is 1) is true;

    private static bool Within(TimeSpan limit, Func<bool> isThere)
    {
        for (var began = Environment.TickCount64; !isThere(); Thread.Sleep(2000))
        {
            if (Environment.TickCount64 - began > limit.TotalMilliseconds) { return false; }
        }

        return true;
    }

    private JsonNode? Ask(params string[] words) => Ceph([.. words, "--format", "json"]) is (0, var json) ? JsonNode.Parse(json) : null;

    private (int Code, string Out) Ceph(params string[] words)
    {
        var result = system.Try(["timeout", "30", "ceph", "--connect-timeout", "10", .. words]);
        return (result.ExitCode, result.StandardOutput);
    }

    private static CommandSpec Spec(params CommandOption[] options) => new(
        "create", TakesVmid: false, TakesRest: false,
        [.. options, CommandOption.Text("output-format"), CommandOption.Boolean("noproxy")],
        "pvesh create <api_path> [OPTIONS] [FORMAT_OPTIONS]");
}
