using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Tasks;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Ctl.Schedules;

/// <summary>Prints what a run would install, and until when it can be approved.</summary>
internal static class RunPlan
{
    public static async Task Print(Invocation call, RunView run)
    {
        if (run.Report is { } plan)
        {
            ReportCommand.Print(call, plan);
        }

        foreach (var target in run.Targets.Where(target => target.Status is TargetStatus.Waiting))
        {
            foreach (var line in await LinesOf(call, target))
            {
                Console.WriteLine(line);
            }
        }

        if (run.Run.Status is RunStatus.AwaitingApproval)
        {
            Console.WriteLine($"Its window opens at {Times.Exact(run.Run.Start, TimeForm.Minute)}.");
            Console.WriteLine($"Without approval by {Times.Exact(run.Run.End, TimeForm.Minute)} the run is skipped.");
        }
    }

    private static async Task<IEnumerable<string>> LinesOf(Invocation call, RunTargetView target)
    {
        var check = new TaskSeen(target.Plan is { } id ? await call.Get<TaskView>($"api/patches/{id}") : new([]));
        var title = check.Source is null ? $"{target.Name}:" : $"{target.Name} ({check.Source}):";
        var lines = PlanLines.Of(check).DefaultIfEmpty("no packages").Concat(ReleaseLines.Of(check));
        return lines.Select(line => $"  {Safe.Line(line)}").Prepend(Safe.Line(title));
    }
}
