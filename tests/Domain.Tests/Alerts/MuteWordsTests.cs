using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;

namespace NannyOrleans.Domain.Tests.Alerts;

public sealed class MuteWordsTests
{
    private const string Lab = "c0218a0a69b96c714";

    private static readonly Dictionary<string, string> Names = new() { [Lab] = "lab" };
    private static readonly Alert Open = new("load", AlertLevel.Warning, $"load/{Lab}/pve1/load", "lab: load on pve1 is above 150 %", "/");

    [Theory]
    [InlineData($"load/{Lab}/pve1/load", "lab: load on pve1 is above 150 %")]
    [InlineData($"storage-unknown/{Lab}//backup-pbs", "Storages do not answer: lab, backup-pbs")]
    [InlineData($"patch-failed/{Lab}/{Lab}-lxc-614/no-space", "Updates failed: lab, guest 614, no-space")]
    [InlineData("ceph/c0000000000000000//", "Ceph is not healthy: a removed cluster")]
    [InlineData("schedule-missed/01MAQNM8GWM28G0FHFQS3HHWJN", "Schedules did not run")]
    [InlineData("target/mail", "Notifications do not arrive: mail")]
    public void The_mute_of_one_alert_is_told_without_ids_also_when_that_alert_has_ended(string key, string words) =>
        Assert.Equal(words, MuteWords.Of(new() { Key = key }, [Open], Names));

    [Fact]
    public void The_mute_of_many_names_their_kinds_clusters_and_groups()
    {
        var mute = new Mute { Kinds = ["disk", "load"], Clusters = [Lab], Groups = ["db"] };

        Assert.Equal("Disks are filling up; High load, in lab, for group db", MuteWords.Of(mute, [Open], Names));
        Assert.Equal("All alerts", MuteWords.Of(new(), [Open], Names));
    }
}
