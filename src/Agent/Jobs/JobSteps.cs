using System.Globalization;
using System.Text;
using System.Text.Json;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Jobs;

/// <summary>A step of protection can't be done. The message says why, for people.</summary>
internal sealed class StepException(string message) : Exception(message);

/// <summary>
/// The journal of a job of several steps. A restarted agent runs the job's code again from the top: a step that has ended gives what it
/// gave, and a command that was begun is found again.
/// </summary>
internal sealed class JobSteps(Host host, JournalEntry entry, TimeProvider clock, CancellationToken stopping)
{
    private const int MostAttempts = 3;

    // For a command that an agent of an earlier release began.
    private const int UnnotedLimitSeconds = 86400;
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(1);

    /// <summary>Whether an earlier agent had begun with the steps.</summary>
    public bool IsResumed { get; } = entry.HasSteps;

    /// <summary>The journal of a part of the job that has steps of its own.</summary>
    public JobSteps Of(JournalEntry part) => new(host, part, clock, stopping);

    public bool Has(string step) => File.Exists(At(step));

    /// <summary>When a step ended; null if it hasn't.</summary>
    public DateTimeOffset? EndedAt(string step) => Has(step) ? File.GetLastWriteTimeUtc(At(step)) : null;

    /// <summary>Whether the command of a step was started, by this agent or an earlier one.</summary>
    public bool HasBegun(string step) => File.Exists(StartOf(step, 1));

    /// <summary>Whether the command of a step was ended by us, for its time limit or a cancel.</summary>
    public bool WasEnded(string step) => Has(EndOf(step));

    /// <summary>Whether the host has booted since a run began.</summary>
    public bool IsOfEarlierBoot(JobStart? started) => started?.BootId is { } then && host.BootId() is { } now && then != now;

    /// <summary>Throws a <see cref="TooLateException"/> when the time by which the job had to begin has come.</summary>
    public void ThrowIfTooLate() => entry.ThrowIfTooLate();

    public async Task<string> Once(string step, Func<Task<string>> work)
    {
        if (!Has(step))
        {
            Write(At(step), await work());
        }

        return await File.ReadAllTextAsync(At(step), stopping);
    }

    public Task<string> Once(string step, string value) => Once(step, () => Task.FromResult(value));

    public async Task<Evidence> Once(string step, Func<Task<Evidence>> work)
    {
        var json = await Once(step, async () => JsonSerializer.Serialize(await work(), ProtocolJson.Default.Evidence));
        return JsonSerializer.Deserialize(json, ProtocolJson.Default.Evidence)!;
    }

    /// <summary>
    /// Runs a command that outlives the agent. After a power cut has taken its end, <paramref name="next"/> is asked again.
    /// </summary>
    /// <param name="step">Its name in the journal.</param>
    /// <param name="next">Asks the world, and gives the command if one is needed. Its argument is true after a lost attempt.</param>
    /// <param name="cancelled">Ends the command.</param>
    /// <returns>What a failed command said; null otherwise.</returns>
    public Task<string?> Command(string step, Func<bool, Task<string[]?>> next, CancellationToken cancelled = default) =>
        Command(step, next, limit: null, cancelled);

    /// <summary>The same with a time limit of its own. A command that is ended for its limit or a cancel is not run again.</summary>
    public async Task<string?> Command(string step, Func<bool, Task<string[]?>> next, TimeSpan? limit, CancellationToken cancelled)
    {
        for (var attempt = 1; ; attempt++)
        {
            if (File.Exists(StartOf(step, attempt + 1)))
            {
                continue;
            }

            var start = StartOf(step, attempt);
            var run = new DetachedRun(Path.GetDirectoryName(start)!);
            var resumed = File.Exists(start);
            var limitFile = At($"{step}-limit-{attempt}");
            if (!resumed)
            {
                if (await next(attempt > 1) is not { } command)
                {
                    return null;
                }

                if (attempt > MostAttempts)
                {
                    return $"{command[0]} was interrupted {MostAttempts} times";
                }

                var allowed = limit ?? CommandLimits.Of(command);
                Write(limitFile, ((int)allowed.TotalSeconds).ToString(CultureInfo.InvariantCulture));
                Write(start, JsonSerializer.Serialize(new(clock.GetUtcNow(), host.BootId()), AgentJson.Default.JobStart));
                if (await run.Start(host, "/dev/null", command) is { } problem)
                {
                    return problem;
                }
            }

            var started = JsonSerializer.Deserialize(await File.ReadAllTextAsync(start, stopping), AgentJson.Default.JobStart)!;
            var seconds = UnnotedLimitSeconds;
            if (File.Exists(limitFile))
            {
                seconds = int.Parse(await File.ReadAllTextAsync(limitFile, stopping), CultureInfo.InvariantCulture);
            }

            var seen = await Watch(step, new(host, run, started, resumed, seconds, clock), seconds, cancelled);
            if (seen.ExitCode is 0)
            {
                return null;
            }

            if (WasEnded(step))
            {
                return await File.ReadAllTextAsync(At(EndOf(step)), stopping);
            }

            // A host that shuts down ends its commands with an error, which says nothing about the guest.
            if (seen.ExitCode is not null && !seen.AnotherBoot)
            {
                return CommandWords.Of(seen.Output, seen.Error);
            }
        }
    }

    private async Task<CommandSeen> Watch(string step, CommandWatch watch, int limitSeconds, CancellationToken cancelled)
    {
        var began = clock.GetTimestamp();
        long? ending = null;
        while (true)
        {
            var seen = watch.Look();
            if (seen.NeverRan || !seen.Runs)
            {
                return seen;
            }

            bool isDue;
            if (ending is { } since)
            {
                isDue = clock.GetElapsedTime(since) > Grace;
            }
            else
            {
                isDue = seen.IsLate || cancelled.IsCancellationRequested;
            }

            if (isDue && seen.Runner is { } runner)
            {
                var why = seen.IsLate ? $"did not finish within {limitSeconds / 60} minutes, and was ended" : "was cancelled";
                await Once(EndOf(step), $"the {step} {why}");
                DetachedRun.End(runner, force: ending is not null);
                ending = clock.GetTimestamp();
            }

            var pause = Math.Clamp(clock.GetElapsedTime(began).TotalMilliseconds / 50, 25, 2000);
            await Task.Delay(TimeSpan.FromMilliseconds(pause), clock, stopping);
        }
    }

    private static string EndOf(string step) => $"{step}-was-ended";

    private string At(string step) => Path.Combine(entry.Steps, step);

    // The directory names the command's systemd unit.
    private string StartOf(string step, int attempt) => At($"{entry.Id}-{step}-{attempt}/started");

    private void Write(string path, string text)
    {
        DurableFile.MakeDirectory(Path.GetDirectoryName(path)!);
        DurableFile.Write(path, Encoding.UTF8.GetBytes(text));
        DurableFile.SyncDirectory(entry.Steps);
        DurableFile.SyncDirectory(Path.GetDirectoryName(entry.Steps)!);
    }
}
