namespace NannyOrleans.Bench.Applications;

/// <summary>Publishes real releases as packages, images and archives, which it keeps in the lab's cache.</summary>
/// <param name="mirror">The directory that the guests download from.</param>
/// <param name="key">Signs the apt repositories.</param>
/// <param name="scratch">A directory for unfinished downloads.</param>
internal sealed class Vendor(string mirror, ArchiveKey key, string scratch)
{
    private const string Cache = "/var/cache/nanny-lab/applications";

    /// <summary>Publishes a case's releases as <c>CASE/APPLICATION/old</c> and <c>latest</c>, and returns the latest version.</summary>
    public async Task<string> Publish(Case upgrade)
    {
        foreach (var neighbour in upgrade.Neighbours.Where(neighbour => neighbour.Application.Source is not Source.Guest))
        {
            var packed = await Pack(neighbour);
            await Offer($"{mirror}/{upgrade.Name}/{neighbour.Application.Name}", neighbour.Channel, packed, packed);
        }

        var folder = $"{mirror}/{upgrade.Name}/{upgrade.Application.Name}";
        var latest = new Release(upgrade.Application, upgrade.To, upgrade.Channel);
        var old = await Pack(latest with { Version = upgrade.From }, upgrade.OldUnitLine);
        await Offer(folder, upgrade.Channel, old, upgrade.DownloadFails ? null : await Pack(latest));
        if (upgrade.OwnBuild is not null)
        {
            Link($"{folder}/own", await Pack(upgrade.OwnBuild));
        }

        return (await File.ReadAllTextAsync($"{await Fetch(latest)}/VERSION")).Trim();
    }

    private async Task Offer(string folder, Channel channel, string old, string? latest)
    {
        Link($"{folder}/old", old);
        if (latest is not null)
        {
            Link($"{folder}/latest", latest);
        }

        if (channel is Channel.Package)
        {
            var oldEntry = await Archive.DescribePackage(folder, "old/release.deb");
            var latestEntry = await Archive.DescribePackage(folder, "latest/release.deb");
            await key.WriteSuite(folder, "stable", "Vendor", [oldEntry, latestEntry], origin: "Vendor");
        }
    }

    private async Task<string> Fetch(Release release)
    {
        var (application, version, _) = release;
        var files = $"{Cache}/{application.Name}-{version.TrimEnd('+')}";
        await BuildOnce(files, "fetch.sh", $"{application.Source}", application.SourcePackage, application.Name, version, scratch);
        return files;
    }

    private async Task<string> Pack(Release release, string unitLine = "")
    {
        var (application, _, channel) = release;
        var files = await Fetch(release);
        var recipe = await File.ReadAllTextAsync($"{Round.ScriptFolder}/pack.sh");
        var packed = $"{files}-{channel}-{Scripts.ComputeKey([], [recipe, unitLine])}";
        await BuildOnce(packed, "pack.sh", $"{channel}", application.Name, files, $"{!application.IsRuntime}", unitLine);
        return packed;
    }

    private static async Task BuildOnce(string target, string script, params string[] arguments)
    {
        if (Directory.Exists(target))
        {
            return;
        }

        var building = Directory.CreateDirectory($"{target}.{Environment.ProcessId}").FullName;
        try
        {
            await Command.Run(["/bin/sh", $"{Round.ScriptFolder}/{script}", building, .. arguments]);

            // Another run may have been faster.
            if (!Directory.Exists(target))
            {
                Directory.Move(building, target);
            }
        }
        finally
        {
            await Command.Run("rm", "-rf", building);
        }
    }

    private static void Link(string path, string target)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        Directory.CreateSymbolicLink(path, target);
    }
}
