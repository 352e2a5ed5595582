using System.Diagnostics;
using Spectre.Console;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>
/// Waits until tasks have ended and says meanwhile how far they are: on a terminal in one line that changes, elsewhere with a line for
/// each that ends. It says so on standard error, where it is no part of the result.
/// </summary>
internal sealed class TaskWait(IAnsiConsole screen)
{
    private static readonly TimeSpan First = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(2);

    public static TaskWait OnStandardError()
    {
        var console = AnsiConsole.Create(new() { Out = new AnsiConsoleOutput(Console.Error) });
        if (Console.IsErrorRedirected)
        {
            console.Profile.Width = 10_000;
            console.Profile.Capabilities.Ansi = false;
            console.Profile.Capabilities.Interactive = false;
        }

        return new(console);
    }

    /// <summary>Where it speaks.</summary>
    public IAnsiConsole Screen { get; } = screen;

    /// <summary>The tasks, once all have ended.</summary>
    /// <param name="doing">What goes on, such as <c>Installing updates on 3 machines</c>.</param>
    /// <param name="look">Reads how they stand.</param>
    /// <param name="cancellation">A person who has seen enough: the tasks go on.</param>
    public async Task<IReadOnlyList<TaskSeen>> ForAll(
        string doing, Func<Task<IReadOnlyList<TaskSeen>>> look, CancellationToken cancellation)
    {
        try
        {
            if (Screen.Profile.Capabilities is { Interactive: true, Ansi: true })
            {
                return await Screen.Status().StartAsync(Markup.Escape(Safe.Line(doing)), status => Poll(
                    look, tasks =>
                        status.Status = Markup.Escape(
                            Safe.Line($"{doing}: {tasks.Count(task => task.IsOver)} of {tasks.Count} done{Steps(tasks) ?? Last(tasks)}")),
                    cancellation));
            }

            Screen.WriteLine(Safe.Line(doing));
            var told = new HashSet<string>();
            var lastSteps = new Dictionary<string, string?>();
            return await Poll(look, tasks =>
            {
                foreach (var task in tasks.Where(task => task.Step is { } step && step != lastSteps.GetValueOrDefault(task.Subject)))
                {
                    lastSteps[task.Subject] = task.Step;
                    Screen.WriteLine(Safe.Line($"{task.Subject}: {task.Step}"));
                }

                foreach (var task in tasks.Where(task => task.IsOver && told.Add(task.Id ?? task.Subject)))
                {
                    Screen.WriteLine(Safe.Line($"{task.Subject}: {task.StatusText}"));
                }
            }, cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            Screen.WriteLine("Tasks that have started keep running. To see them: nannyctl task --running");
            throw;
        }
    }

    private static string? Steps(IReadOnlyList<TaskSeen> tasks)
    {
        if (tasks.FirstOrDefault(task => task.Step is not null) is not { } first)
        {
            return null;
        }

        var percent = first.View.Steps!.Percent is { } done ? $", {done} %" : null;
        return $"; {first.Name}: {first.Step}{percent}";
    }

    // Who is waited for says why it takes so long.
    private static string Last(IReadOnlyList<TaskSeen> tasks) =>
        tasks.Where(task => !task.IsOver).Select(task => task.Name).Distinct().ToArray() is { Length: > 0 and <= 3 } few
        && tasks.Count > 1
        ? $", waiting for {string.Join(", ", few)}"
        : string.Empty;

    private async Task<IReadOnlyList<TaskSeen>> Poll(
        Func<Task<IReadOnlyList<TaskSeen>>> look, Action<IReadOnlyList<TaskSeen>> tell, CancellationToken cancellation)
    {
        var (away, isTold) = ((Stopwatch?)null, false);
        for (var pause = First; ; pause = pause < Longest ? pause * 1.5 : Longest)
        {
            try
            {
                var tasks = await look();
                (away, isTold) = (null, false);
                tell(tasks);
                if (tasks.All(task => task.IsOver))
                {
                    return tasks;
                }
            }
            catch (CtlFailure failure) when (failure.IsAway && (away ??= Stopwatch.StartNew()).Elapsed < NannyServer.MostAway)
            {
                if (!isTold)
                {
                    Screen.WriteLine(
                        Safe.Line(Sentences.Join(failure.Message, $"Trying again for {NannyServer.MostAway.TotalMinutes:F0} minutes.")));
                }

                isTold = true;
            }

            await Task.Delay(pause, TimeProvider.System, cancellation);
        }
    }
}
