using System.Security.Cryptography;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>Publishes signed Debian archives. Each guest has its own, so that a shared library need not be pending in all.</summary>
internal sealed class Archive(Template template, ArchiveKey key)
{
    /// <summary>Writes the archives of all guests below a directory.</summary>
    public async Task Publish(string root, IEnumerable<Update> updates)
    {
        Dictionary<Update, string> entries = [];
        foreach (var update in updates.Where(update => update.Service != Service.Shop))
        {
            entries[update] = await Repack(update);
        }

        var originals = (await File.ReadAllTextAsync(template.IndexFile)).Split("\n\n", StringSplitOptions.RemoveEmptyEntries);
        foreach (var guest in Guest.All)
        {
            var folder = Directory.CreateDirectory($"{root}/{guest}").FullName;
            File.CreateSymbolicLink($"{folder}/pool", $"{template.Folder}/pool");

            // As in Debian, the old version stays available after a security update, but a point release replaces it.
            var pending = entries.Keys.Where(update => update.Guests.Contains(guest)).ToLookup(update => update.IsSecurity);
            var replaced = pending[false].Select(update => $"Package: {update.Package}").ToHashSet();
            var kept = originals.Where(entry => !replaced.Contains(entry.Split('\n')[0]));
            await key.WriteSuite(folder, "trixie", "Debian", kept.Concat(pending[false].Select(update => entries[update])));
            await key.WriteSuite(folder, "trixie-updates", "Debian", []);
            await key.WriteSuite(folder, "trixie-security", "Debian-Security", pending[true].Select(update => entries[update]));
        }
    }

    /// <summary>Returns the index entry of a package, whose file name is relative to its archive.</summary>
    public static async Task<string> DescribePackage(string archive, string name)
    {
        var file = $"{archive}/{name}";
        await using var content = File.OpenRead(file);
        var checksum = Convert.ToHexStringLower(await SHA256.HashDataAsync(content));
        return $"{await Command.Run("dpkg-deb", "--field", file)}Filename: {name}\nSize: {content.Length}\nSHA256: {checksum}";
    }

    /// <summary>Builds the update's package unless an earlier night has, and returns its entry for the index.</summary>
    private async Task<string> Repack(Update update)
    {
        var service = update.Service;
        string[] settings =
        [
            $"UNIT={service?.Unit}", $"PROGRAMS={service?.Programs}", $"PORT={service?.Port}", $"REPLY={service?.ErrorReply}",
            $"DATA={service?.Data}", $"DELAY={update.Delay}",
            $"RESTART={(service is { NeedsRestartAdded: true } && service.Package == update.Package ? "yes" : "no")}",
        ];
        var name = $"pool/{update.Package}_{Scripts.ComputeKey(["repack.sh", "fault.c"], [.. settings, $"{update.Breakage}"])}.deb";
        var file = $"{template.Folder}/{name}";
        if (!File.Exists(file))
        {
            var building = $"{file}.{Guid.NewGuid()}";
            var script = Scripts.BuildCommand("repack.sh", $"{template.Folder}/pool/{update.Package}.deb", building, $"{update.Breakage}");
            await Command.Run(["env", .. settings, $"SOURCE={Scripts.GetPath("fault.c")}", .. script]);

            // A night that runs in parallel may have published its own copy, whose checksum must stay valid.
            await Command.Try(["ln", building, file]);
            File.Delete(building);
        }

        return await DescribePackage(template.Folder, name);
    }
}
