using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>The update of a VM's own agent, whose host makes the snapshot between its two jobs.</summary>
public sealed class DownloadFirstTests : IAsyncLifetime
{
    private StepsMachine machine = null!;

    private PatchJob Update => machine.PackagesJob;

    private PatchJob Preparation => Update with { Id = UpdatePart.PreparationOf(Update.Id), Part = new(Update.Id, UpdateStep.Prepare) };

    public async ValueTask InitializeAsync() => machine = await StepsMachine.Start();

    public ValueTask DisposeAsync() => machine.DisposeAsync();

    [Fact]
    public async Task The_download_runs_once_before_the_snapshot_though_the_agent_is_restarted()
    {
        machine.Files.Write("hold-download", string.Empty);
        using var stopping = new CancellationTokenSource();
        var running = machine.Run(Preparation, stopping: stopping.Token);
        await machine.Reaches("download");
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        File.Delete($"{machine.Files.Directory}/hold-download");

        Assert.NotNull((await machine.Run(Preparation)).Evidence!.Before);
        var end = await machine.Run(Update with { Part = new(Update.Id, UpdateStep.Install) });

        Assert.Equal((JobOutcome.Succeeded, "probes, download, install, probes"), (end.Outcome, machine.Trace));
        Assert.Matches("(?s)^== Download.*of download.*== Installation.*of install", end.StandardError);
    }

    [Fact]
    public async Task With_nothing_to_install_or_restart_the_update_is_not_ready_for_a_snapshot()
    {
        machine.Files.Write("current", string.Empty);

        var end = await machine.Run(Preparation with { RestartServices = new(["db"]) });

        Assert.Equal((JobOutcome.Succeeded, 0, null, "probes, download db"), (end.Outcome, end.ExitCode, end.Evidence, machine.Trace));
        Assert.Equal("""{"mode":"apply","packages":[],"removed":[],"services_restarted":[]}""", end.StandardOutput);
        Assert.NotNull(end.StartedAt);
    }

    [Fact]
    public async Task An_update_that_an_older_agent_has_taken_past_this_step_goes_on()
    {
        machine.Files.Write("current", string.Empty);
        var steps = Directory.CreateDirectory(machine.Entry(Preparation).Steps).FullName;
        await File.WriteAllTextAsync($"{steps}/boot", string.Empty);

        Assert.NotNull((await machine.Run(Preparation)).Evidence);
        Assert.Equal("probes", machine.Trace);
    }

    [Fact]
    public async Task An_update_that_comes_after_its_snapshot_is_one_run()
    {
        await machine.Run(Update);

        Assert.Equal("probes, install, probes", machine.Trace);
    }
}
