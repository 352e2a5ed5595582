using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>What a task has found beside its packages, as sentences.</summary>
internal static class TaskNotes
{
    private const int MostWarnings = 20;

    public static IEnumerable<string> Of(TaskSeen task)
    {
        foreach (var line in ReleaseLines.Of(task))
        {
            yield return line;
        }

        if (Sentences.All(task.Patch.ServicesRestarted) is { } restarted)
        {
            yield return $"Restarted services: {restarted}.";
        }

        if (Sentences.All(task.Patch.ServicesFailed) is { } failed && task.Why is not JobCode.ServiceFailed)
        {
            yield return $"These services did not start again: {failed}.";
        }

        if (Sentences.All(task.Patch.ServicesToRestart) is { } left)
        {
            yield return $"These services still use outdated libraries: {left}. {CureOfOldCode(task)}";
        }

        if (Sentences.All(task.Patch.SecurityLeftOpen) is { } open && task.Why is not "security-left-open")
        {
            yield return $"These security updates can't be installed: {open}.";
        }

        foreach (var gap in task.Patch.Gaps ?? [])
        {
            yield return $"Fixes can't arrive: {gap.Message}";
        }

        if (Sentences.All(task.Patch.ListUnchecked()) is { } unknown)
        {
            yield return $"Not checked: {unknown}. To see why: nannyctl applications {task.Name}";
        }

        if (Sentences.All(task.Patch.NewConfigFiles) is { } files)
        {
            yield return $"Your changed configuration files were kept. Compare them with their new versions: {files}.";
        }

        if (task.View.Evidence?.Isolation?.Obstacle is { } obstacle)
        {
            yield return $"It was not isolated, because {obstacle}.";
        }

        // The message of a failure already says so.
        if (task.View.Failure is null && task.View.Evidence?.Isolation?.Breach is { } breach)
        {
            yield return $"Its isolation did not hold, because {breach}.";
        }

        if (task.View.Evidence?.Isolation?.Blocked is not null && JobCode.IsUndone(task.Why))
        {
            var source = task.Source is null ? null : $" --source {task.Source}";
            yield return $"To update it once without isolation, run `nannyctl release NAME --on {task.Name}` and then "
                + $"`nannyctl install {task.Name}{source} --no-isolate`.";
        }

        foreach (var volume in task.View.Evidence?.RemovedBackups ?? [])
        {
            yield return $"Removed the older backup {volume}.";
        }

        var warnings = task.Patch.ListOtherWarnings().Append(task.View.Warning).OfType<string>();
        foreach (var warning in warnings.TakeLast(MostWarnings))
        {
            yield return $"Warning: {warning}";
        }
    }

    /// <summary>The helper script of a task, and how each command before and after it has ended.</summary>
    public static IEnumerable<string> OfCommands(TaskSeen task)
    {
        if (task.Patch.HelperScript is { } address)
        {
            yield return $"Helper script: {address}";
        }

        foreach (var answer in task.Answer.Each(view => view.Commands))
        {
            var run = answer.Value;
            var command = Enum.IsDefined(run.When) ? CommandRun.NameOf(run.When) : $"the command {answer.Text(row => row.When)}";
            yield return $"{Wording.Capital(command)} {(run.Succeeded ? "succeeded." : $"failed: {run.Problem}")}";
        }
    }

    /// <summary>Says of updates that have just ended which ones are probed again; null when none is.</summary>
    public static string? OfSecondRound(IEnumerable<TaskSeen> ended)
    {
        var watched = ended.Where(task => task is { IsGood: true, View.Evidence.Watched: [_, ..] });
        string[] names = [.. watched.Select(task => task.Name).Distinct()];
        if (names is [])
        {
            return null;
        }

        return $"A second health check follows the update of {Sentences.Some(names)}. "
            + "A machine that fails it is marked as unhealthy. To see that later: nannyctl status";
    }

    private static string CureOfOldCode(TaskSeen task)
    {
        if (task.Patch.OnHost)
        {
            return "Reboot the node, or run a rolling update.";
        }

        if (task.Patch.ServicesRestarted is not null)
        {
            return "Reboot the machine when you can.";
        }

        return $"Restart them: nannyctl restart --services {task.Name}";
    }
}
