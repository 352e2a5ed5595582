using System.Text.Json.Nodes;
using CliWrap;
using CliWrap.Buffered;

namespace NannyOrleans.Lab.Tests;

/// <summary>Rows of Proxmox VE's API that readers stumble over: without a status, without an old version, without a value.</summary>
[NotQuick]
public sealed class ResourceTests
{
    [Fact]
    public async Task A_pool_is_a_row_without_a_status_and_a_word_in_its_members()
    {
        await using var lab = await LabUnderTest.Up("--simulated", "--hosts", "2", "--containers", "2");
        const string pools = "user:root@pam:1:0:::a@example.invalid::\npool:prod:all that earns money:100,200:backup-nfs:\npool:empty::::\n";
        await (PipeSource.FromString(pools) | lab.VerbCommand("write", "user.cfg")).ExecuteBufferedAsync();
        var rows = JsonNode.Parse(await lab.Must("pve2", "pvesh get /cluster/resources --output-format json"))!.AsArray();
        Assert.Equal(["lxc/100", "qemu/200"], rows.Where(r => (string?)r!["pool"] is "prod" && r["vmid"] is not null)
            .Select(r => (string?)r!["id"]).Order(StringComparer.Ordinal));
        var prod = rows.Single(r => (string?)r!["id"] is "/pool/prod")!.AsObject();
        Assert.Equal("cpu id maxcpu maxmem mem pool type uptime", string.Join(' ', prod.Select(k => k.Key)));
        Assert.Equal(512L << 20, (long)prod["maxmem"]!); // 200 is off
        Assert.Equal("id pool type", string.Join(' ', rows.Single(r => (string?)r!["id"] is "/pool/empty")!.AsObject().Select(k => k.Key)));
        Assert.DoesNotContain("/pool/", await lab.Must("pve1", "pvesh get /cluster/resources --type vm --output-format json"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_update_that_comes_new_has_no_old_version()
    {
        await using var lab = await LabUnderTest.Up("--simulated", "--hosts", "1", "--containers", "0");
        var rows = JsonNode.Parse(await lab.Must("pve1", "pvesh get /nodes/pve1/apt/update --output-format json"))!.AsArray();
        Assert.Equal(["proxmox-kernel-6.17.4-2-pve-signed"], rows.Where(r => !r!.AsObject().ContainsKey("OldVersion"))
            .Select(r => (string?)r!["Package"]));
    }

    [Fact]
    public async Task A_vm_that_is_off_is_shut_down_with_a_remark()
    {
        await using var lab = await LabUnderTest.Up("--simulated", "--hosts", "1", "--containers", "0");
        var said = await lab.Run("pve1", "qm shutdown 200");
        Assert.Equal((0, "", "VM 200 not running\n\n"), (said.ExitCode, said.StandardOutput, said.StandardError));
    }

    [Fact]
    public async Task A_kernel_that_is_pinned_for_one_boot_runs_in_that_one_and_its_pin_is_gone()
    {
        await using var lab = await LabUnderTest.Up("--simulated", "--hosts", "1", "--containers", "0");
        var root = lab.Root("pve1");
        var newest = await File.ReadAllTextAsync($"{root}/proc/sys/kernel/osrelease");
        var older = Directory.EnumerateFiles($"{root}/boot", "vmlinuz-*")
            .Select(f => Path.GetFileName(f)["vmlinuz-".Length..] + "\n").Single(k => k != newest);
        Directory.CreateDirectory($"{root}/etc/kernel");
        await File.WriteAllTextAsync($"{root}/etc/kernel/next-boot-pin", older);
        foreach (var kernel in new[] { older, newest })
        {
            Assert.Equal(0, (await lab.Verb("power-off", "pve1")).ExitCode);
            Assert.Equal(0, (await lab.Verb("power-on", "pve1")).ExitCode);
            Assert.Equal(kernel, await File.ReadAllTextAsync($"{root}/proc/sys/kernel/osrelease"));
            Assert.False(File.Exists($"{root}/etc/kernel/next-boot-pin"));
        }
    }
}
