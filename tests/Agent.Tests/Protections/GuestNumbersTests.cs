using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;

namespace NannyOrleans.Agent.Tests.Protections;

public sealed class GuestNumbersTests : IDisposable
{
    private readonly StorageHost host = new();

    public void Dispose() => host.Dispose();

    [Theory]
    [InlineData("etc/pve/datacenter.cfg", "keyboard: de\n", 999_999)]
    [InlineData("etc/pve/datacenter.cfg", "keyboard: de\nnext-id: lower=200,upper=300\n", 299)]
    [InlineData("etc/pve/.vmlist", """{"ids": {"999999": {"node": "pve2", "type": "qemu", "version": 1}}}""", 999_998)]
    [InlineData("content-zfs", """[{"volid":"zfs:subvol-999999-disk-0","vmid":999999,"content":"rootdir"}]""", 999_998)]
    [InlineData("content-pbs", """[{"volid":"pbs:backup/ct/999999/1","vmid":999999,"content":"backup"}]""", 999_998)]
    [InlineData("content-pbs", "storage 'pbs' is not online", 999_999)]
    [InlineData("etc/pve/jobs.cfg", "vzdump: nightly\n\tvmid 100,999999,999998\n", 999_997)]
    [InlineData("etc/pve/vzdump.cron", "0 2 * * * root vzdump 999999 --quiet 1\n", 999_998)]
    [InlineData("etc/pve/replication.cfg", "local: 999999-0\n\ttarget pve2\n", 999_998)]
    [InlineData("etc/pve/ha/resources.cfg", "ct: 999999\n", 999_998)]
    [InlineData("etc/pve/user.cfg", "pool:web::999999::\nacl:1:/vms/999998:ann@pve:PVEVMUser:\n", 999_997)]
    public async Task A_copy_gets_the_highest_number_that_nothing_names(string file, string text, int number)
    {
        host.Files.Write(file, text);

        Assert.Equal(number, (await new GuestNumbers(host.Node).Highest(["zfs"])).Value);
    }

    [Theory]
    [InlineData("next-id: unique=1,enforce=1\n", 999_989)]
    [InlineData("next-id: enforce=1\n", 999_999)] // or rehearsals would use up a small range
    public async Task A_used_ID_is_skipped_if_the_datacenter_wants_unique_ones(string datacenter, int number)
    {
        host.Files.Write("etc/pve/datacenter.cfg", datacenter);
        host.Files.Write("etc/pve/virtual-guest/used-guest-ids", "100\n999990-999998\n\n999999\n");

        Assert.Equal(number, (await new GuestNumbers(host.Node).Highest(["zfs"])).Value);
    }

    [Fact]
    public async Task A_restored_guest_does_not_get_the_number_of_a_deleted_one_that_has_backups()
    {
        host.Container("hostname: web\n");
        host.Files.Write("content-pbs", """[{"volid":"pbs:backup/ct/101/1","vmid":101,"content":"backup"}]""");

        Assert.Equal(102, (await new GuestNumbers(host.Node).Lowest(["zfs"])).Value);
    }

    [Fact]
    public async Task No_number_outside_the_clusters_range_is_taken()
    {
        host.Files.Write("etc/pve/.vmlist", """{"ids": {"200": {"node": "pve2", "type": "lxc", "version": 1}}}""");
        host.Files.Write("etc/pve/datacenter.cfg", "next-id: upper=201,lower=200\n");

        await Assert.ThrowsAsync<StepException>(() => new GuestNumbers(host.Node).Highest([]));
    }
}
