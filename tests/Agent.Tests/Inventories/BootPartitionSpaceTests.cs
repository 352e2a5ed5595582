using System.Globalization;
using System.Text.RegularExpressions;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Tests.Inventories;

/// <summary>The partitions are images that the real mkfs.vfat makes. mtools fills them, and says how much is free.</summary>
[NotQuick]
public sealed partial class BootPartitionSpaceTests : IDisposable
{
    private readonly LabHost host = new();
    private readonly SettableClock clock = new();
    private readonly BootPartitionSpace space;

    public BootPartitionSpaceTests()
    {
        host.Write("var/lib/dpkg/status", string.Empty);
        space = new(host.Host, clock) { WaitInRound = TimeSpan.FromMinutes(1) };
    }

    public void Dispose() => host.Dispose();

    private void List(string text) => host.Write("etc/kernel/proxmox-boot-uuids", text);

    private string Device(string uuid) => host.Host.At($"/dev/disk/by-uuid/{uuid}");

    private async Task<string> Shell(string script)
    {
        var line = $"PATH=$PATH:/usr/sbin:/sbin; cd {host.Directory} && mkdir -p dev/disk/by-uuid && {script}";
        var end = await new Programs(host.Host).Run("sh", ["-c", line], TimeSpan.FromMinutes(1), 4096, default);
        Assert.True(end.Problem is null, $"This needs the Debian packages dosfstools and mtools. {end.Problem}");
        return end.Output;
    }

    private Task<string> Make(string uuid, string options = "-F 32") => Shell($"mkfs.vfat {options} -C {Device(uuid)} 524288");

    private async Task<long> AddKernel(string uuid, string name, int kibibytes)
    {
        var listing = await Shell($"truncate -s {kibibytes}K {name} && mcopy -i {Device(uuid)} {name} :: && mdir -i {Device(uuid)} ::");
        return long.Parse(FreeBytes().Match(listing).Groups[1].Value.Replace(" ", string.Empty), CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"([\d ]+) bytes free")]
    private static partial Regex FreeBytes();

    [Theory]
    [InlineData("-F 32")]
    [InlineData("-F 32 -S 4096 -s 1")]
    [InlineData("-F 16")]
    public async Task The_fullest_partition_counts_and_that_of_a_replaced_disk_does_not(string options)
    {
        List("1111-AAAA\n\n2222-BBBB\n3333-CCCC\n");
        await Make("1111-AAAA", options);
        await Make("3333-CCCC", options);
        await AddKernel("1111-AAAA", "vmlinuz", 100);
        var free = await AddKernel("3333-CCCC", "vmlinuz", 3001);

        Assert.Equal(new BootPartitions(free, null), await space.Read(default));
    }

    [Fact]
    public async Task A_host_without_such_partitions_reports_none()
    {
        Assert.Null(await space.Read(default));
        List("\n");
        Assert.Null(await space.Read(default));
    }

    [Fact]
    public async Task What_cannot_be_measured_is_unknown_and_is_tried_again_soon()
    {
        List("1111-AAAA\n");
        Assert.Equal(new(null, "no partition of /etc/kernel/proxmox-boot-uuids exists"), await space.Read(default));

        await Shell($"truncate -s 1M {Device("1111-AAAA")}");
        clock.Advance(TimeSpan.FromMinutes(6));
        Assert.Equal(new(null, "partition 1111-AAAA has no FAT16 or FAT32 file system"), await space.Read(default));

        File.Delete(Device("1111-AAAA"));
        await Make("1111-AAAA");
        await Shell($"truncate -s 100K {Device("1111-AAAA")}");
        clock.Advance(TimeSpan.FromMinutes(6));
        Assert.Equal(new(null, "partition 1111-AAAA could not be read"), await space.Read(default));
    }

    [Fact]
    public async Task It_is_measured_again_after_an_installation_and_after_an_hour()
    {
        List("1111-AAAA\n");
        await Make("1111-AAAA");
        var first = await AddKernel("1111-AAAA", "first", 100);
        Assert.Equal(first, (await space.Read(default))?.FreeBytes);

        var second = await AddKernel("1111-AAAA", "second", 100);
        Assert.Equal(first, (await space.Read(default))?.FreeBytes);
        File.SetLastWriteTimeUtc(host.Host.At("/var/lib/dpkg/status"), DateTime.UtcNow.AddMinutes(1));
        Assert.Equal(second, (await space.Read(default))?.FreeBytes);

        var third = await AddKernel("1111-AAAA", "third", 100);
        clock.Advance(TimeSpan.FromMinutes(61));
        Assert.Equal(third, (await space.Read(default))?.FreeBytes);
    }

    [Fact]
    public async Task A_disk_that_hangs_holds_up_no_report_and_is_asked_once()
    {
        List("1111-AAAA\n");
        host.Write("dev/disk/by-uuid/1111-AAAA", string.Empty);
        host.Write("hangs", string.Empty);
        host.Command("od", "echo >> $root/od.calls; while [ -e $root/hangs ]; do sleep 0.05; done; echo 'I/O error' >&2; exit 1");
        var impatient = new BootPartitionSpace(host.Host, clock) { WaitInRound = TimeSpan.FromMilliseconds(50) };

        Assert.Equal(new(null, "they are still being measured"), await impatient.Read(default));
        Assert.Equal(new(null, "they are still being measured"), await impatient.Read(default));

        File.Delete(host.Host.At("/hangs"));
        string? problem;
        do
        {
            problem = (await impatient.Read(default))?.Problem;
        }
        while (problem is "they are still being measured");
        Assert.Equal("reading partition 1111-AAAA: exit code 1: “I/O error”", problem);
        Assert.Equal("\n", host.Read("od.calls"));
    }
}
