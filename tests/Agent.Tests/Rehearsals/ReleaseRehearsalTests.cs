using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Agent.Tests.Rehearsals.RehearsalLab;

namespace NannyOrleans.Agent.Tests.Rehearsals;

public sealed class Debian12Lab : RehearsalLab
{
    protected override string Kind => "debian12";
}

[Long]
public sealed class ReleaseRehearsalTests(Debian12Lab lab) : IClassFixture<Debian12Lab>
{
    [Fact]
    public async Task The_copy_becomes_Debian_13_and_the_original_stays_12_without_the_download()
    {
        await lab.Begin();
        var job = lab.Job() with { Script = lab.RealScript("release-update.sh") };

        await lab.SendUntil(job, $"{Copy}-stop");
        Assert.StartsWith("13", await lab.Pct("exec", $"{Copy}", "--", "cat", "/etc/debian_version"));
        lab.Release();
        var end = await lab.End(job);

        Assert.Equal((JobOutcome.Succeeded, null, null), (end.Outcome, end.Detail, end.Warning));
        Assert.Contains(end.Rehearsal!.NewConfigFiles, file => file.Contains("lab-web", StringComparison.Ordinal));
        const string Check = "test ! -e /var/cache/nannyorleans/release && cat /etc/debian_version";
        Assert.StartsWith("12", await lab.Pct("exec", $"{Original}", "--", "sh", "-c", Check));
        await lab.AssertNothingStays();
    }
}
