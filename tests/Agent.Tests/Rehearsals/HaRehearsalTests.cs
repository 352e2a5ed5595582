using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Rehearsals;

/// <summary>The original is HA's, and on a storage where its clone is a full one. Only HA starts it after a boot.</summary>
public sealed class HaLab : RehearsalLab
{
    public string Resources => File.ReadAllText(Host.At("/etc/pve/ha/resources.cfg"));

    protected override async Task Prepare()
    {
        await Verb("conf", $"{Original}", "rootfs", $"local-zfs:subvol-{Original}-disk-0,size=1G");
        await Pct("set", $"{Original}", "--onboot", "0");
        await Run(Host.At("/usr/sbin/ha-manager"), ["add", $"ct:{Original}"]);
    }
}

[Long]
public sealed class HaRehearsalTests(HaLab lab) : IClassFixture<HaLab>
{
    private const string Locked = "7300-clone-locked";

    [Fact]
    public async Task Without_the_choice_it_is_refused_before_its_plan()
    {
        await lab.Begin(onPlan: "touch /installed");
        var job = lab.Job();
        await lab.Server.Send(job);
        var end = await lab.End(job);

        Assert.Equal(JobCode.NoCopy, end.Code);
        Assert.Contains("--pause-ha", end.Detail);
        await AssertAsBefore();
    }

    [Fact]
    public async Task A_restarted_agent_gives_the_original_back_before_the_copy_starts()
    {
        var job = await PausedJob();
        await lab.StopAgent();
        await lab.StartAgent();
        lab.Release();
        await lab.Until(() => File.Exists($"{lab.Host.State}/jobs/{job.Id}/steps/isolated"), "the copy");
        Assert.Contains("state started", lab.Resources);
        var end = await lab.End(job);

        Assert.Equal((JobOutcome.Succeeded, null, null), (end.Outcome, end.Detail, end.Warning));
        Assert.Contains("HA was paused", end.StandardError);
        await AssertAsBefore();
    }

    [Fact]
    public async Task A_cancel_gives_the_original_back()
    {
        var job = await PausedJob();
        await lab.Server.Cancel(job);
        await lab.Until(() => File.Exists($"{lab.Host.State}/jobs/{job.Id}/steps/clone-was-ended"), "the cancel");
        lab.Release();
        var end = await lab.End(job);

        Assert.Equal((JobOutcome.Cancelled, null), (end.Outcome, end.Warning));
        await AssertAsBefore();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_a_power_cut_the_original_runs_under_HA(bool keepsJournal)
    {
        var job = await PausedJob();
        await lab.CutPower();
        if (!keepsJournal)
        {
            Directory.Delete($"{lab.Host.State}/jobs", recursive: true);
        }

        await lab.StartAgent();
        if (keepsJournal)
        {
            var end = await lab.End(job);
            Assert.Equal((JobCode.NoCopy, null), (end.Code, end.Warning));
        }
        else
        {
            await lab.Until(lab.IsClean, "the sweep");
        }

        await AssertAsBefore(mayKeepDownload: !keepsJournal);
    }

    private async Task<PatchGuest> PausedJob()
    {
        await lab.Begin();
        var job = lab.Job() with { PauseHa = true };
        await lab.SendUntil(job, Locked);
        Assert.Contains("state ignored", lab.Resources);
        return job;
    }

    private async Task AssertAsBefore(bool mayKeepDownload = false)
    {
        Assert.Contains("state started", lab.Resources);
        Assert.Empty(Directory.GetFiles(lab.Host.State, "ha-paused-*"));
        await lab.AssertNothingStays(mayKeepDownload);
    }
}
