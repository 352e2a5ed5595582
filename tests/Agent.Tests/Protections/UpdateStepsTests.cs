using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Protections;

public sealed class UpdateStepsTests : IAsyncLifetime
{
    private const string Installed = "probes, fetch, before, install app:web=2";
    private const string Whole = $"{Installed}, after succeeded, probes, tidy app:web=2";

    private StepsMachine machine = null!;

    public async ValueTask InitializeAsync() => machine = await StepsMachine.Start();

    public ValueTask DisposeAsync() => machine.DisposeAsync();

    [Fact]
    public async Task The_steps_run_in_their_order_and_print_one_log()
    {
        var end = await machine.Run(machine.Job);

        Assert.Equal((JobOutcome.Succeeded, null, Whole), (end.Outcome, end.Warning, machine.Trace));
        Assert.Matches(
            "(?s)^== Download.*of fetch.*of before.*== Installation.*of install.*of after.*== Cleanup.*of tidy\n$",
            end.StandardError);
        var live = machine.Live.Where(piece => piece.Channel is OutputChannel.StandardError).ToArray();
        Assert.Equal(end.StandardError, string.Concat(live.Select(piece => piece.Text)));
        Assert.Equal(live.SkipLast(1).Select(piece => piece.Offset + piece.Length), live.Skip(1).Select(piece => piece.Offset));
        Assert.Contains("\"changed\"", end.StandardOutput);
        Assert.Equal([(CommandMoment.Before, true), (CommandMoment.After, true)], end.Commands!.Select(run => (run.When, run.Succeeded)));
    }

    [Theory]
    [InlineData("current", null, "probes, fetch", "\"packages\":[]")]
    [InlineData("fail-fetch", JobCode.ScriptFailed, "probes, fetch", """{"mode":"apply","effect":"nothing","error":{"code":"own",""")]
    [InlineData("fail-before", JobCode.CommandBeforeFailed, "probes, fetch, before, after failed, probes", "")]
    [InlineData("fail-install", JobCode.ProbeFailed, $"{Installed}, after failed, probes", "broken")]
    [InlineData("fail-after", JobCode.CommandAfterFailed, $"{Installed}, after succeeded, probes", "changed")]
    [InlineData("fail-tidy", null, Whole, "changed", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task Each_failure_has_its_end(string file, string? code, string trace, string document)
    {
        machine.Files.Write(file, string.Empty);
        var end = await machine.Run(machine.Job);

        Assert.Equal((code, trace), (end.Code, machine.Trace));
        Assert.Contains(document, end.StandardOutput);
        Assert.Equal(file is "fail-tidy", end.Warning is not null);
        Assert.Equal(file is "fail-install" ? [new("application", "Its words")] : [], end.Evidence!.Failed ?? []);
    }

    [Fact]
    public async Task Without_a_protection_the_script_runs_once_and_a_command_may_only_warn()
    {
        machine.Files.Write("fail-before", string.Empty);
        var onlyWarning = machine.Job.CommandBefore! with { OnFailure = CommandFailure.Warn };
        var job = machine.Job with { Protection = null, CommandBefore = onlyWarning };
        var end = await machine.Run(job);

        Assert.Equal((JobOutcome.Succeeded, null, "before, whole, after succeeded"), (end.Outcome, end.Evidence, machine.Trace));
        Assert.Equal("the command before the update failed: exit code 1: “output of before”", end.Warning);
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task Nothing_runs_unless_server_and_agent_allow_commands(bool server, bool agent)
    {
        machine.AllowsCommands = agent;
        var end = await machine.Run(machine.Job with { AllowsCommands = server });
        Assert.Equal((JobCode.CommandsNotAllowed, ""), (end.Code, machine.Trace));
    }

    [Fact]
    public async Task An_error_that_stays_between_the_commands_ends_the_update_with_the_command_after()
    {
        machine.ErrorAt = "== Installation";
        var job = machine.Job with { Protection = null };
        await Assert.ThrowsAsync<InvalidOperationException>(() => machine.Run(job));
        await Assert.ThrowsAsync<InvalidOperationException>(() => machine.Run(job));
        Assert.Equal("before", machine.Trace);

        var end = await machine.Run(job);

        Assert.Equal((JobCode.StateUnknown, "before, after failed"), (end.Code, machine.Trace));
        Assert.Contains("a fault", end.Detail);
    }

    [Fact]
    [Long]
    public async Task An_error_that_passes_does_not_end_the_update()
    {
        machine.ErrorAt = "== Installation";
        await Assert.ThrowsAsync<InvalidOperationException>(() => machine.Run(machine.Job));
        machine.ErrorAt = null;

        Assert.Equal((JobOutcome.Succeeded, Whole), ((await machine.Run(machine.Job)).Outcome, machine.Trace));
    }

    [Fact]
    public void No_command_runs_on_a_host() => Assert.Equal(
        JobCode.UnsupportedJob, Agent.Jobs.PatchChecks.Unsupported(machine.Job, isHost: true, runsUpdateCommands: true)?.Code);

    [Fact]
    [Long]
    public async Task A_guest_that_only_the_commands_have_made_worse_is_not_green_and_holds_nothing()
    {
        var end = await machine.Run(machine.Job with { CommandBefore = new($"touch {machine.Files.Directory}/down; false") });
        Assert.Equal((JobCode.ProbeFailed, false), (end.Code, end.Evidence!.BlamesUpdate()));
    }

    [Theory]
    [InlineData("fetch", "probes, fetch", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("before", "probes, fetch, before, after cancelled, probes", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("install", $"{Installed}, after cancelled, probes", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_cancel_ends_the_step_and_the_command_after_still_runs(string step, string trace)
    {
        machine.Files.Write($"hold-{step}", string.Empty);
        using var cancel = new CancellationTokenSource();
        var running = machine.Run(machine.Job, cancel.Token);
        await machine.Reaches(step);
        await cancel.CancelAsync();

        // This script dies without a document, so its application may be half updated.
        var outcome = step is "install" ? JobOutcome.Failed : JobOutcome.Cancelled;
        Assert.Equal((outcome, trace), ((await running).Outcome, machine.Trace));
    }

    [Fact]
    public async Task An_agent_that_is_restarted_at_each_step_runs_each_once()
    {
        string[] steps = ["fetch", "before", "install", "after", "tidy"];
        Array.ForEach(steps, step => machine.Files.Write($"hold-{step}", string.Empty));
        foreach (var step in steps)
        {
            await StopAt(step);
            File.Delete($"{machine.Files.Directory}/hold-{step}");
        }

        var end = await machine.Run(machine.Job);
        Assert.Equal((JobOutcome.Succeeded, Whole, 2), (end.Outcome, machine.Trace, end.Commands!.Count));
    }

    [Theory]
    [Long] // a run of an earlier boot is waited for some seconds
    [InlineData("fetch", null, "probes, fetch, fetch, before, install app:web=2, after succeeded, probes, tidy app:web=2")]
    [InlineData("before", JobCode.CommandBeforeFailed, "probes, fetch, before, after failed, probes")]
    [InlineData("install", JobCode.ProbeFailed, $"{Installed}, after failed, probes")]
    [InlineData("after", null, $"{Installed}, after succeeded, after succeeded, probes, tidy app:web=2")]
    [InlineData("tidy", null, $"{Whole}, tidy app:web=2")]
    public async Task After_a_power_cut_only_what_may_be_repeated_is(string step, string? code, string trace)
    {
        machine.Files.Write($"hold-{step}", string.Empty);
        await StopAt(step);
        machine.CutPower();
        File.Delete($"{machine.Files.Directory}/hold-{step}");

        Assert.Equal((code, trace), ((await machine.Run(machine.Job)).Code, machine.Trace));
    }

    [Fact]
    [Long]
    public async Task A_command_has_no_input_and_a_clean_environment_and_what_it_leaves_behind_is_not_waited_for()
    {
        machine.Files.Write("hold-daemon", string.Empty);
        var line = $"sh {machine.Files.Directory}/step daemon & cat; echo 'it''s' \"$NANNY_JOB\"; env | sort | tr '\\n' ' '";
        var end = await machine.Run(machine.Job with { Protection = null, CommandBefore = new(line), CommandAfter = null });

        Assert.Equal(JobOutcome.Succeeded, end.Outcome);
        Assert.Contains($"its {machine.Job.Id}\n", end.StandardError);
        Assert.Contains($"HOME=/root LANG=C.UTF-8 NANNY_JOB={machine.Job.Id} NANNY_SOURCE=app ", end.StandardError);
        Assert.DoesNotContain("DOTNET", end.StandardError);
    }

    [Fact]
    [Long]
    public async Task The_time_limit_kills_all_that_a_command_has_started()
    {
        var line = $"cd {machine.Files.Directory}; setsid sh -c 'trap \"\" TERM; echo $$ >one; exec sleep 600' & "
            + "(sh -c 'echo $$ >two; exec sleep 600' &); sleep 600";
        var end = await machine.Run(machine.Job with { Protection = null, CommandBefore = new(line) { TimeoutSeconds = 1 } });

        Assert.Equal((JobCode.CommandBeforeFailed, "after failed"), (end.Code, machine.Trace));
        Assert.Contains("did not end within its time limit", end.Detail);
        foreach (var stat in ((string[])["one", "two"]).Select(name => $"/proc/{machine.Files.Read(name).Trim()}/stat"))
        {
            Assert.True(!File.Exists(stat) || (await File.ReadAllTextAsync(stat)).Contains(") Z ", StringComparison.Ordinal), stat);
        }
    }

    [Theory]
    [InlineData(true, Whole, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(false, "probes, fetch, before, after failed")]
    public async Task An_update_in_several_jobs_runs_the_command_after_once(bool installs, string trace)
    {
        var update = machine.Job.Id;
        var prepare = machine.Job with { Id = UpdatePart.PreparationOf(update), Part = new(update, UpdateStep.Prepare) };
        Assert.NotNull((await machine.Run(prepare)).Evidence!.Before);
        machine.Entry(prepare).MarkReported();
        if (installs)
        {
            var end = await machine.Run(machine.Job with { Part = new(update, UpdateStep.Install) });
            Assert.Matches("(?s)of fetch.*of before.*of install", end.StandardError);
        }

        var conclusion = machine.Job with { Id = update.Derive("conclude"), Part = new(update, UpdateStep.Conclude) { Result = "failed" } };
        await machine.Run(conclusion);
        Assert.Equal(trace, machine.Trace);
    }

    private async Task StopAt(string step)
    {
        using var stopping = new CancellationTokenSource();
        var running = machine.Run(machine.Job, stopping: stopping.Token);
        await machine.Reaches(step);
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }
}
