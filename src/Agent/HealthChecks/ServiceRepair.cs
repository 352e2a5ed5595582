using NannyOrleans.Agent.Jobs;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>The first steps of every repair: it saves the logs of the failed services, and restarts them at most once.</summary>
internal sealed class ServiceRepair(MachineObserver observer, JobSteps journal)
{
    private const int RestartSeconds = 600;
    private const int LogSeconds = 60;
    private const int MostLogs = 5;
    private const int MostLogLines = MostLogs * 31;

    /// <summary>Returns the last log lines of the failed units. They can contain secrets, so never put them in a message.</summary>
    public async Task<string[]> ReadLogs(IReadOnlyList<HealthResult> failed, IReadOnlyList<HealthResult> before)
    {
        var units = RunComparison.ListFailedUnits(failed, before).Take(MostLogs).ToArray();
        if (units.Length is 0)
        {
            return [];
        }

        var output = await journal.Once("logs", async () =>
        {
            try
            {
                return await observer.RunInside(HealthScripts.PrintLogs(units), LogSeconds);
            }
            catch (StepException failure)
            {
                return $"== The logs of the failed services could not be read: {failure.Message}";
            }
        });
        return [.. output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Take(MostLogLines).Select(line => PlainText.Of(line, 400))];
    }

    /// <summary>Restarts those of the services that the restart rules permit, and returns the rows of <c>repair-services.sh</c>.</summary>
    public async Task<string> Restart(string step, ServiceRestart order, IReadOnlyList<string> services)
    {
        // It is noted before it begins, so that a restarted agent doesn't restart anything a second time.
        var wasCutOff = journal.Has($"{step}-begun");
        await journal.Once($"{step}-begun", string.Empty);
        return await journal.Once(step, async () =>
        {
            try
            {
                var script = wasCutOff
                    ? HealthScripts.ListRepairableServices(order, services)
                    : HealthScripts.RepairServices(order, services);
                return await observer.RunInside(script, RestartSeconds);
            }
            catch (StepException failure)
            {
                return $"left\t{string.Join(", ", services)}\t{failure.Message}";
            }
        });
    }
}
