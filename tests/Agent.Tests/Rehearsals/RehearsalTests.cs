using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Agent.Tests.Rehearsals.RehearsalLab;

namespace NannyOrleans.Agent.Tests.Rehearsals;

[NotQuick]
public sealed class RehearsalTests(RehearsalLab lab) : IClassFixture<RehearsalLab>
{
    [Fact]
    public async Task Packages_are_installed_on_a_copy_that_is_not_heard_and_then_gone()
    {
        await lab.Begin();
        await lab.Pct("exec", $"{Original}", "--", "sh", "-c", NoteQuestions);
        var job = lab.Job() with { Source = null, HasStages = false, Script = lab.RealScript("apt-update.sh") };

        await lab.SendUntil(job, $"{Copy}-stop");
        var copy = await File.ReadAllTextAsync(lab.ConfFile(Copy));
        Assert.Equal("1.24.0", await lab.Pct("exec", $"{Copy}", "--", "dpkg-query", "-W", "-f", "${Version}", "lab-web"));
        await lab.Pct("exec", $"{Original}", "--", "perl", "-MIO::Socket::INET", "-e", Shout);
        await lab.Pct("exec", $"{Copy}", "--", "perl", "-MIO::Socket::INET", "-e", Shout);
        Assert.DoesNotContain("nanny-copy", lab.Conf);
        Assert.Contains("asked-dns", await lab.Pct("exec", $"{Original}", "--", "ls", "/"));
        Assert.DoesNotContain("asked-dns", await lab.Pct("exec", $"{Copy}", "--", "ls", "/"));
        lab.Release();
        var end = await lab.End(job);

        Assert.Equal((JobOutcome.Succeeded, null, null), (end.Outcome, end.Detail, end.Warning));
        Assert.Contains("\"fetched\":true", end.StandardOutput);
        Assert.Empty(end.Rehearsal!.Failed);
        Assert.Equal("1.18.0", await lab.Pct("exec", $"{Original}", "--", "dpkg-query", "-W", "-f", "${Version}", "lab-web"));
        var heard = await lab.Verb("heard");
        Assert.Contains(MacOf(lab.Conf), heard, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain(MacOf(copy), heard, StringComparison.OrdinalIgnoreCase);
        await lab.AssertNothingStays();
    }

    [Theory]
    [Long]
    [InlineData("", "touch /broken", JobCode.RehearsalFailed, "the copy failed its health checks after the update: command test ! -e /broken")]
    [InlineData("", "exit 100", JobCode.RehearsalFailed, "the installation failed on the copy: exit code 100")]
    [InlineData("more=", "", JobCode.NoCopy, "the script has not downloaded")]
    [InlineData("""more=',"release":{"obstacles":[{"message":"No room.","blocks":true}]}'""", "", JobCode.UpgradeBlocked, "No room.")]
    [InlineData("packages=", "", null, "")]
    public async Task Each_end_leaves_nothing(string onPlan, string onInstall, string? code, string detail)
    {
        await lab.Begin(onPlan, onInstall);
        var job = lab.Job();
        await lab.Server.Send(job);
        var end = await lab.End(job);

        Assert.Equal((code, null), (end.Code, end.Warning));
        Assert.StartsWith(detail, end.Detail ?? "");
        Assert.Equal(onInstall is not "", end.Rehearsal is not null);
        Assert.Contains("\"packages\"", end.StandardOutput);
        await lab.AssertNothingStays();
    }

    [Theory]
    [Long]
    [InlineData("7300-exec")]
    [InlineData("7300-snapshot-locked")]
    [InlineData("7300-clone-reserved")]
    [InlineData("7300-clone-locked")]
    [InlineData("999999-set")]
    [InlineData("7300-delsnapshot-locked")]
    [InlineData("999999-start")]
    [InlineData("999999-exec")]
    [InlineData("999999-shutdown")]
    [InlineData("999999-stop")]
    [InlineData("999999-destroy-locked")]
    public async Task A_restarted_agent_goes_on_and_reports_no_copy(string point)
    {
        await lab.Begin();
        var job = lab.Job();
        await lab.SendUntil(job, point);
        await lab.StopAgent();
        await lab.StartAgent();
        await lab.Server.Ask(new(null));
        var inventory = await lab.Server.NextInventory();
        lab.Release();
        var end = await lab.End(job);

        Assert.DoesNotContain(inventory.Guests!, guest => guest.Vmid.Value is Copy);
        Assert.Equal((JobOutcome.Succeeded, null, null), (end.Outcome, end.Detail, end.Warning));
        Assert.Equal(["/etc/web.conf.dpkg-dist"], end.Rehearsal!.NewConfigFiles);
        await lab.AssertNothingStays();
    }

    [Theory]
    [Long]
    [InlineData("7300-snapshot-locked", true)]
    [InlineData("7300-snapshot-locked", false)]
    [InlineData("7300-clone-reserved", true)]
    [InlineData("7300-clone-reserved", false)]
    [InlineData("7300-clone-locked", true)]
    [InlineData("7300-clone-locked", false)]
    [InlineData("999999-set", true)]
    [InlineData("999999-set", false)]
    [InlineData("7300-delsnapshot-locked", true)]
    [InlineData("7300-delsnapshot-locked", false)]
    [InlineData("999999-shutdown", true)]
    [InlineData("999999-shutdown", false)]
    [InlineData("999999-destroy-locked", true)]
    public async Task After_a_power_cut_no_twin_starts_and_nothing_stays(string point, bool keepsJournal)
    {
        await lab.Begin();
        var job = lab.Job();
        await lab.SendUntil(job, point);
        await lab.CutPower();
        Assert.DoesNotMatch($@"\n{Copy} +running", await lab.Pct("list"));
        if (!keepsJournal)
        {
            Directory.Delete($"{lab.Host.State}/jobs", recursive: true);
        }

        await lab.StartAgent();
        if (keepsJournal)
        {
            var end = await lab.End(job);
            Assert.Equal((point.Contains("destroy", StringComparison.Ordinal) ? null : JobCode.NoCopy, null), (end.Code, end.Warning));
        }
        else
        {
            await lab.Until(lab.IsClean, "the sweep");
        }

        await lab.AssertNothingStays(mayKeepDownload: !keepsJournal);
    }

    [Theory]
    [Long]
    [InlineData("7300-clone-locked")]
    [InlineData("999999-start")]
    public async Task A_cancel_leaves_nothing(string point)
    {
        await lab.Begin();
        var job = lab.Job();
        await lab.SendUntil(job, point);
        await lab.Server.Cancel(job);
        var noted = point is "999999-start" ? "cancel" : "steps/clone-was-ended";
        await lab.Until(() => File.Exists($"{lab.Host.State}/jobs/{job.Id}/{noted}"), "the cancel");
        lab.Release();
        var end = await lab.End(job);

        Assert.Equal((JobOutcome.Cancelled, null), (end.Outcome, end.Warning));
        await lab.AssertNothingStays();
    }

    [Fact]
    [Long]
    public async Task An_installation_that_takes_too_long_fails_and_leaves_nothing()
    {
        await lab.Begin(onInstall: "tail -f /dev/null");
        var job = lab.Job() with { TimeoutSeconds = 5 };
        await lab.Server.Send(job);
        var end = await lab.End(job);

        Assert.Equal((JobCode.RehearsalFailed, "the installation failed on the copy: timed out after 5 s"), (end.Code, end.Detail));
        await lab.AssertNothingStays();
    }

    [Fact]
    [Long]
    public async Task A_guest_that_takes_the_number_first_stays()
    {
        await lab.Begin();
        var job = lab.Job();
        await lab.SendUntil(job, $"{Original}-snapshot-done");
        await lab.Pct("clone", $"{Original}", $"{Copy}", "--snapname", $"nanny-copy-{job.Id}", "--description", "mine");
        var theirs = await File.ReadAllTextAsync(lab.ConfFile(Copy));
        lab.Release();
        var end = await lab.End(job);

        Assert.Equal((JobOutcome.Succeeded, null), (end.Outcome, end.Warning));
        Assert.Contains($"on the copy {Copy - 1}", end.StandardError);
        Assert.Equal(theirs, await File.ReadAllTextAsync(lab.ConfFile(Copy)));
        await lab.Pct("set", $"{Copy}", "--protection", "0");
        await lab.Pct("destroy", $"{Copy}");
        await lab.AssertNothingStays();
    }

    // The probes take the name to resolve from apt's sources. apt does not read a file with this ending.
    private const string NoteQuestions = """
        echo 'deb http://deb.example.org/debian trixie main' >/etc/apt/sources.list.old
        printf '#!/bin/sh\n[ "$1" = hosts ] || exec /usr/bin/getent "$@"\ntouch /asked-dns\n' >/usr/local/bin/getent
        chmod +x /usr/local/bin/getent
        """;

    // To the bridge's own address.
    private const string Shout = "IO::Socket::INET->new(PeerAddr => q(10.99.255.254:80), Timeout => 0.2)";

    private static string MacOf(string conf) => GuestConf.Parse(Protocol.Inventories.GuestType.Lxc, conf).Networks[0].Mac!;
}
