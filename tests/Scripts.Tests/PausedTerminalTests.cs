namespace NannyOrleans.Scripts.Tests;

/// <summary>The pause before a rollback, for a program that runs in an interactive shell, as game servers do in tmux.</summary>
[Long]
[Collection(nameof(FamilyLab))]
public sealed class PausedTerminalTests(FamilyLab lab)
{
    [Fact]
    public async Task A_job_in_a_terminal_is_frozen_and_then_runs_in_the_foreground_again()
    {
        var functions = CatalogueScript.ReadPart("written-files.sh") + CatalogueScript.ReadPart("observe-writes.sh");
        var container = await lab.Container("apt");
        await container.Run("""
            timeout 120 sh -c 'until systemctl is-active --quiet multi-user.target; do sleep 0.2; done'
            echo 'echo $$ >/run/job; exec cat' >/run/game
            systemd-run --quiet sh -c '{ echo sh /run/game; sleep infinity; } | script -qc bash /dev/null'
            timeout 60 sh -c 'until [ -s /run/job ]; do sleep 0.1; done'
            """);

        Assert.DoesNotContain("unknown", await container.Run($"{functions}\nobserve_writes $(date +%s) container"));
        Assert.Contains("frozen 1", await ReadState());

        await container.Run($"{functions}\nresume_services");
        Assert.EndsWith("frozen 0\nforeground\n", await ReadState());

        Task<string> ReadState() => container.Run("""
            job=/proc/$(cat /run/job)
            cat "$(findmnt -nfo TARGET -t cgroup2)$(sed -n 's/^0:://p' $job/cgroup)/cgroup.events"
            awk '$3 != "T" && $5 == $8 { print "foreground" }' $job/stat
            """);
    }
}
