namespace NannyOrleans.EndToEnd.Tests.Protections;

[Collection(nameof(ProtectionLab))]
public sealed class SnapshotTests(ProtectionLab lab)
{
    [Theory]
    [InlineData("thin", "/srv,mp=/srv", "mp0 is a bind mount")]
    [InlineData("local", null, "storage local (dir) can't take snapshots of rootfs")]
    [InlineData("full", null, "storage full has 8 GiB free, and a snapshot needs 9 GiB", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("worn", null, "the metadata of thin pool worn is over 80 % full, or its size is unknown",
        Traits = [TestSize.Trait, TestSize.Long])]
    public async Task Without_its_snapshot_an_update_runs_only_if_that_is_allowed(string storage, string? mount, string reason)
    {
        var vmid = await lab.Guest(storage, breaks: null);
        await lab.Put($"{vmid}", """{"method":"snapshot"}""");
        await (mount is null ? Task.CompletedTask : lab.Lab.Verb("conf", $"{vmid}", "mp0", mount));
        Assert.Equal(reason, $"{(await lab.Ends(lab.Start(vmid), "no-protection"))["failure"]!["message"]}");
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(vmid));
        var allowed = await lab.Ends(lab.Start(vmid, """{"need":"if-possible"}"""), null);
        Assert.Contains($"Installed without a snapshot or backup: {reason}.", PatchingTests.Texts(allowed["warnings"]));
    }

    [Fact]
    [Long] // RollbackTests has a backup, and BackupStorageTests the choice of its storage
    public async Task A_backup_stands_in_for_a_snapshot_and_only_a_verified_one_is_used_again()
    {
        var vmid = await lab.Guest("local", breaks: null);
        var offers = 0;
        Assert.Contains("(dir) can't take snapshots", $"{(await lab.Server.Get($"/api/protections/{vmid}"))["no_snapshot"]}");
        var first = await Backup("""{"method":"snapshot-or-backup","storage":"nas"}""");
        Assert.StartsWith("nas:backup/", first);
        Assert.Equal(await Backup("""{"method":"backup","storage":"pbs"}"""), await Backup("""{"method":"backup"}"""));
        Assert.Equal(2, lab.Tasks("vzdump", vmid));
        await OfferAnotherUpdate();
        var last = (await lab.Ends(lab.Start(vmid, """{"method":"backup","storage":"nas","keep_backups":1}"""), null))["evidence"]!;
        var listed = await lab.Lab.OnHost("pve1", "pvesm", "list", "nas");
        Assert.Contains($"{last["backup"]!["name"]}", listed);
        Assert.DoesNotContain(first, listed);
        Assert.Equal([first], PatchingTests.Texts(last["removed_backups"]));
        Assert.Equal(3, lab.Tasks("vzdump", vmid));
        await OfferAnotherUpdate();
        await lab.Ends(lab.Start(vmid, """{"method":"backup","storage":"local"}"""), "no-protection");

        // Offering the same package again would look like the owner's downgrade, so it would be held and nothing would be backed up.
        Task OfferAnotherUpdate() => lab.OfferUpdateOf(vmid, $"extra{++offers}");

        async Task<string> Backup(string protection)
        {
            await OfferAnotherUpdate();
            return $"{(await lab.Ends(lab.Start(vmid, protection), null))["evidence"]!["backup"]!["name"]}";
        }
    }

    [Fact]
    public async Task Our_snapshots_go_at_their_end_for_space_and_after_a_good_update_and_a_persons_stay()
    {
        var (vmid, crowded) = (await lab.Guest(breaks: null), await lab.Guest("bursting", breaks: null));
        string[] names = [.. "123".Select(last => $"nanny-01JDMT2Q4N000000000000000{last}")];
        await lab.Pct("snapshot", $"{vmid}", "mine", "--description", Until(2020));
        await lab.Pct("snapshot", $"{vmid}", names[0], "--description", "keep this one");
        await lab.Pct("snapshot", $"{vmid}", names[1], "--description", Until(2999));
        await lab.Pct("snapshot", $"{vmid}", names[2], "--description", Until(2020));
        await lab.Pct("snapshot", $"{crowded}", names[1], "--description", Until(2999));
        await lab.Server.Until(() => Task.FromResult(lab.Snapshots(vmid).Length + lab.Snapshots(crowded).Length), left =>
            left < 4, "a sweep");
        Assert.Equal(["mine", names[0], names[1]], lab.Snapshots(vmid));

        var patch = await lab.Ends(lab.Start(vmid), null);
        Assert.Equal(["mine", names[0], $"nanny-{patch["operation_id"]}"], lab.Snapshots(vmid));
        Assert.Matches(
            @"^`-> mine .*\n `-> nanny.*\n  `-> nanny.* by admin\n   `-> current +You", await lab.Pct("listsnapshot", $"{vmid}"));

        static string Until(int year) => $"NannyOrleans removes this snapshot after {year}-01-01 00:00 UTC. Made before an update by admin";
    }

    // The storage has 12 GiB free: a guest of 4 GiB needs 9, and each other update may take 2.
    [Fact]
    [Long] // SnapshotMakingTests has the room for one guest
    public async Task Guests_side_by_side_take_no_more_room_than_their_storage_has()
    {
        var guests = new List<int>();
        while (guests.Count < ProtectionLab.Many)
        {
            guests.Add(await lab.Guest("tight", breaks: null));
        }

        var (ids, most) = (new List<string>(), 0);
        foreach (var vmid in guests)
        {
            ids.Add(await lab.Start(vmid, """{"method":"snapshot","keep_days":0,"settle_seconds":2}"""));
        }

        foreach (var id in ids)
        {
            var ending = lab.Ends(Task.FromResult(id), null);
            while (!ending.IsCompleted)
            {
                most = Math.Max(most, guests.Where(HasSnapshot).ToArray().Count(HasSnapshot));
                await Task.Delay(100);
            }

            await ending;
        }

        Assert.InRange(most, 1, 2);
        Assert.All(guests, vmid => Assert.Equal((1, false), (lab.Tasks("vzsnapshot", vmid), HasSnapshot(vmid))));

        bool HasSnapshot(int vmid) => lab.Snapshots(vmid) is not [];
    }
}
