using NannyOrleans.Agent.Hosts;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Inventories;

public sealed class ImageContainerTests
{
    private const string NoCat =
        "lxc-attach: 100: ../src/lxc/attach.c: lxc_attach_run_command: 1841 No such file or directory - Failed to exec \"cat\"";

    [Theory]
    [InlineData("entrypoint: /docker-entrypoint.sh nginx -g 'daemon off;'", "/docker-entrypoint.sh")]
    [InlineData("entrypoint: redis-server\t--requirepass secret", "redis-server")]
    [InlineData("entrypoint: /init", "/init")]
    [InlineData("entrypoint: /sbin/init", null)]
    [InlineData("entrypoint: /sbin/init --log-level=debug", null)]
    [InlineData("entrypoint: /lib/systemd/systemd", null)]
    [InlineData("#entrypoint: /app", null)]
    [InlineData("cores: 1\n[before]\nentrypoint: /app", null)]
    public void An_entrypoint_that_is_no_init_marks_an_image(string conf, string? program) =>
        Assert.Equal(program, GuestConf.Parse(GuestType.Lxc, conf).Entrypoint);

    [Theory]
    [InlineData("/app", NoCat, 127, true, true)]
    [InlineData("/app", "cat: /etc/os-release: No such file or directory", 1, false, true)]
    [InlineData("/app", "lxc-attach: 100: No such file or directory - Failed to get init pid", 1, false, false)]
    [InlineData("/sbin/init", NoCat, 127, false, false)]
    public async Task An_image_without_a_system_is_entered_once_and_has_no_problem(
        string entrypoint, string error, int exitCode, bool hasNoShell, bool isSettled)
    {
        using var host = new LabHost();
        host.WriteFacts();
        host.Container(100, $"entrypoint: {entrypoint}\n");
        host.Runs(100);
        host.Command("lxc-attach", $"echo \"$*\" >> $root/lxc-attach.calls; echo '{error}' >&2; exit {exitCode}");
        var collector = new InventoryCollector(
            host.Host,
            NodeName.Parse("pve1"),
            new BoundedReads(Eventually.Limit),
            new([new("https://nanny.example.com")], null, TimeSpan.FromSeconds(77), TimeSpan.FromSeconds(30)),
            "0.1.0",
            new SettableClock());

        await collector.Collect(default);
        var seen = Assert.Single((await collector.Collect(default)).Whole.Guests!);

        Assert.Equal((entrypoint is "/app" ? entrypoint : null, hasNoShell), (seen.Entrypoint, seen.HasNoShell));
        Assert.Equal((isSettled, isSettled), (seen.Problem is null, host.Calls("lxc-attach") is 1));
    }

    [Fact]
    public void An_update_that_finds_no_shell_says_so_and_has_changed_nothing()
    {
        var job = RunningAgent.Job(new("apt-update.sh", new('a', 64)));
        var cause = PatchVerdict.Of(job, 127, TimeSpan.Zero, NoCat.Replace("cat", "env", StringComparison.Ordinal))!;
        Assert.Equal("no-shell", cause.Code);
        var report = new JobReport(job.Id, JobOutcome.Failed, cause.Text) { Code = cause.Code, StartedAt = DateTimeOffset.UnixEpoch };
        Assert.Equal(PatchEffect.Nothing, PatchResult.Of(report));
    }
}
