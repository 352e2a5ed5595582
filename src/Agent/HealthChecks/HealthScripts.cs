using System.Globalization;
using System.Text;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>
/// Builds the commands that run the agent's own scripts inside a machine. The fourth word names the script in a process list.
/// </summary>
internal static class HealthScripts
{
    private static readonly string[] FailureFacts = ["repair-services.sh", "observe-failure.sh"];
    private static readonly string[] IsolationFacts =
        ["observe.sh", "external-data.sh", "written-files.sh", "stored-files.sh", "observe-isolation.sh"];

    private static readonly string[] Pause = ["observe.sh", "pause-guest.sh"];
    private static readonly string[] ServiceRules = ["services.sh", "service-kinds.sh"];
    private static readonly string[] WriteRules = ["written-files.sh", "observe-writes.sh"];

    /// <summary>Observes the machine, and runs the owner's commands.</summary>
    public static string[] Observe(IEnumerable<string> commands, bool isFirst, bool hasNetwork)
    {
        var call = $"is_first={(isFirst ? "1" : "")} has_no_network={(hasNetwork ? "" : "1")}\nobserve_machine";
        return Build(["observe.sh"], call, "probes", commands);
    }

    /// <summary>Observes the units of a Proxmox VE node, and runs the owner's commands.</summary>
    public static string[] ObserveNode(IEnumerable<string> commands) => Build(["observe.sh"], "observe_node", "probes", commands);

    /// <summary>Prints those of the files that exist.</summary>
    public static string[] ListExisting(IEnumerable<string> paths) => Build(["observe.sh"], "list_existing", "devices", paths);

    /// <summary>Lists the facts that decide about an unattended reboot.</summary>
    public static string[] ObserveReboot(bool isContainer)
    {
        var kind = isContainer ? "container" : "machine";
        return Build([.. ServiceRules, "observe.sh", "observe-reboot.sh"], "observe_reboot", "restart-check", [kind]);
    }

    /// <summary>Lists the facts that decide about an isolation.</summary>
    public static string[] ObserveIsolation() => Build(IsolationFacts, "observe_isolation", "isolation", []);

    /// <summary>Holds back cron jobs and timers until <see cref="EndPause"/>, which the guest runs by itself after the limit.</summary>
    public static string[] PauseJobs(TimeSpan limit) =>
        Build(Pause, "pause_jobs", "pause", [((int)limit.TotalSeconds).ToString(CultureInfo.InvariantCulture), EndPause()[2]]);

    /// <summary>Stops the applications of a paused guest, and then its databases.</summary>
    public static string[] StopApplications(IEnumerable<string> services, IEnumerable<string> databases, IEnumerable<string> containers) =>
        Build(Pause, "stop_applications", "stop", [string.Join(' ', services), string.Join(' ', databases), string.Join(' ', containers)]);

    /// <summary>Starts what <see cref="StopApplications"/> has stopped.</summary>
    public static string[] StartApplications() => Build(Pause, "start_applications", "start", []);

    /// <summary>Restarts services and containers together.</summary>
    public static string[] RestartApplications(IEnumerable<string> services, IEnumerable<string> containers) =>
        Build(Pause, "restart_applications", "restart", [string.Join(' ', services), string.Join(' ', containers)]);

    /// <summary>Lists the logins and jobs that may have written since <see cref="PauseJobs"/>.</summary>
    public static string[] ObservePause() => Build(Pause, "observe_pause", "paused", []);

    /// <summary>Starts whatever is still stopped, and makes up for the jobs that were held back.</summary>
    /// <param name="startsAgain">True to also start the applications whose start has failed without the network.</param>
    public static string[] EndPause(bool startsAgain = false) => Build(Pause, "end_pause", "resume", startsAgain ? ["again"] : []);

    /// <summary>Takes fingerprints of these SQLite databases and of all open ones.</summary>
    public static string[] ObserveDatabases(IEnumerable<CheckId> databases) =>
        Build(["observe.sh", "observe-databases.sh"], "observe_databases", "databases", databases.Select(id => id.Name));

    /// <summary>Prints those of the units that no longer exist.</summary>
    public static string[] ListRemovedUnits(IEnumerable<string> units) => Build(["observe.sh"], "list_removed_units", "dropped", units);

    /// <summary>Restarts those of the services that the restart rules permit.</summary>
    public static string[] RepairServices(ServiceRestart order, IEnumerable<string> services) =>
        Build([.. ServiceRules, "repair-services.sh"], "repair_services", "repair", [string.Join(',', order.Never), .. services]);

    /// <summary>Prints the same rows, and restarts nothing.</summary>
    public static string[] ListRepairableServices(ServiceRestart order, IEnumerable<string> services) => Build(
        [.. ServiceRules, "repair-services.sh"], "is_dry_run=1\nrepair_services", "repairable",
        [string.Join(',', order.Never), .. services]);

    /// <summary>Prints the last log lines of units and containers.</summary>
    public static string[] PrintLogs(IEnumerable<CheckId> units) => Build(FailureFacts, "print_logs", "logs", units.Select(id => $"{id}"));

    /// <summary>Lists when units and containers were stopped, and which packages they belong to.</summary>
    public static string[] ObserveStops(IEnumerable<CheckId> units) =>
        Build(FailureFacts, "observe_stops", "stops", units.Select(id => $"{id}"));

    /// <summary>Prints the machine's Unix time.</summary>
    public static string[] ReadClock() => Build([], "date +%s; :", "clock", []);

    /// <summary>Lists the data that was written since a time of the machine's own clock.</summary>
    public static string[] ObserveWrites(decimal unixTime) =>
        Build(WriteRules, "observe_writes", "writes", [unixTime.ToString(CultureInfo.InvariantCulture)]);

    // Comments and indentation are removed, because the script has to fit into one argument of a command.
    private static string[] Build(string[] files, string call, string name, IEnumerable<string> arguments)
    {
        var lines = files.SelectMany(file => Encoding.UTF8.GetString(BuiltInScripts.Read(file)).Split('\n'));
        var code = lines.Select(line => line.TrimStart(' ')).Where(line => line is not ("" or ['#', ..]));
        return ["sh", "-c", string.Join('\n', code.Append($"{call} \"$@\"")), name, .. arguments];
    }
}
