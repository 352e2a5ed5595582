using NannyOrleans.Health.Checks;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Observations;

/// <summary>Reads the systemd units and the containers from the output of <c>observe.sh</c>.</summary>
internal static class UnitReader
{
    public static Dictionary<CheckId, UnitState> Read(FactSheet facts)
    {
        var units = new Dictionary<CheckId, UnitState>();
        var asking = facts.FindNames("@password");
        var clients = facts.FindNames("@client");
        foreach (var fields in facts.Find("@unit").Where(fields => fields.Length >= 13))
        {
            var unit = ReadUnit(fields) with { AsksForPassword = asking.Contains(fields[0]), IsClient = clients.Contains(fields[0]) };
            units[unit.Id] = unit;
        }

        // Of the replicas of a Swarm service, a running one stands for all.
        var containers = facts.Find("@container").Select(fields => ReadContainer(fields, units)).OfType<UnitState>();
        foreach (var container in containers.OrderBy(container => container.IsRunning).ToArray())
        {
            units[container.Id] = container;
        }

        return units;
    }

    private static UnitState ReadUnit(string[] fields)
    {
        var age = ReadSeconds(fields[11]);
        if (age is null && fields[10] is not ("" or "0"))
        {
            age = TimeSpan.Zero; // its main process has exited since systemd named it
        }

        var flags = fields.ElementAtOrDefault(13)?.Split(' ') ?? [];
        var wasStopped = fields[2] is "failed" && flags.Contains("exited-after-stop") && IsFailedStop(type: fields[1], result: fields[4]);
        return new(CheckId.Unit(fields[0]))
        {
            Type = fields[1],
            State = wasStopped ? "inactive" : fields[2],
            SubState = fields[3],
            Result = PlainText.Of(fields[4], 40),
            FileState = fields[5],
            TriggeredBy = fields[6],
            IsSkipped = fields[7] is "1" || fields[4] is "exec-condition",
            Restarts = ReadCount(fields[8]),
            Invocation = PlainText.Of(fields[9], 32),
            MainProcess = PlainText.Of(fields[10], 10),
            Age = age,
            RemainsAfterExit = fields[12] is "yes",
            IsQueued = flags.Contains("queued"),
            HasTriedToStart = flags.Contains("tried"),
            HasExitedByItself = flags.Contains("exited"),
            WasStartedByBoot = flags.Contains("at-boot"),
            IsWanted = flags.Contains("wanted"),
            HasFailedReload = flags.Contains("reload-failed") && fields[2] is "active",
            IsSuspended = flags.Contains("suspended"),
        };
    }

    // systemd marks a service as failed if it has to be killed, or answers a stop with an error code, as Java does with 143. A service of
    // another type can begin its own stop, with STOPPING=1 or by giving up its D-Bus name, so its error code may be a crash.
    private static bool IsFailedStop(string type, string result) =>
        result is "timeout" || (result is ("exit-code" or "signal") && type is ("simple" or "exec" or "idle" or "forking"));

    // Null for an incomplete row, and for a container that belongs to a job.
    private static UnitState? ReadContainer(string[] fields, Dictionary<CheckId, UnitState> units)
    {
        if (fields is not [var name, var status, var health, var code, var restarts, var run, var process, var age, var policy, var keeper]
            || units.GetValueOrDefault(CheckId.Unit(keeper)) is { IsJob: true })
        {
            return null;
        }

        var container = new UnitState(CheckId.Container(name))
        {
            FileState = policy is "always" or "unless-stopped" ? "enabled" : "disabled",
            Restarts = ReadCount(restarts),
            Invocation = PlainText.Of(run, 40),
            MainProcess = PlainText.Of(process, 10),
            Age = ReadSeconds(age) ?? TimeSpan.Zero,
        };
        var ending = PlainText.Of($"exit code {code}", 40);
        return (status, health) switch
        {
            ("running", "unhealthy") => container with { State = "failed", Result = "unhealthy" },
            ("running", "starting") => container with { State = "activating" },
            ("running", _) => container,
            ("restarting", _) => container with { State = "failed", Result = $"it restarts again and again, {ending}" },
            _ => container with { State = "inactive", Result = code is "0" ? "success" : ending },
        };
    }

    private static int ReadCount(string field) => (int)Math.Clamp(FactSheet.ReadNumber(field) ?? 0, 0, int.MaxValue);

    private static TimeSpan? ReadSeconds(string field) =>
        FactSheet.ReadNumber(field) is { } seconds ? TimeSpan.FromSeconds(Math.Clamp(seconds, 0, int.MaxValue)) : null;
}
