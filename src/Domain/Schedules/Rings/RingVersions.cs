using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Schedules;

/// <summary>
/// Says under which name a ring passes a version on, and what is tested for a check. A digest is tested for its image and tag: projects
/// and services have other names on other machines, and the same name may run another image.
/// </summary>
/// <param name="tested">The versions that the earlier ring has tested, the newest last.</param>
public sealed class RingVersions(IEnumerable<PackageVersion> tested)
{
    private const int LongestImage = 256;

    private readonly ILookup<(string System, string Name), string> versions =
        tested.ToLookup(version => (version.System, version.Name), version => version.Version);

    /// <summary>Lists what an installation passes on to the next ring.</summary>
    public static IEnumerable<PackageVersion> InstalledBy(OperationRecord installation, string system)
    {
        foreach (var package in installation.Findings?.Packages ?? [])
        {
            if (NameOf(package, installation) is not { } name || package.To.Length > PackagePattern.MaxLength)
            {
                continue;
            }

            yield return new(system, name, package.To);

            // Digests have no order. All that is known of it is which one an installation has replaced.
            if (HasDigests(installation) && package.From is { Length: > 0 and <= PackagePattern.MaxLength } replaced)
            {
                yield return new(system, Before(name, package.To), replaced);
            }
        }
    }

    /// <summary>Lists the versions of some items of an installation.</summary>
    public static IEnumerable<PackageVersion> Of(IEnumerable<PackageChange> items, OperationRecord installation, string system) =>
        from item in items
        let name = NameOf(item, installation)
        where name is not null
        select new PackageVersion(system, name, item.To);

    /// <summary>The image or address of an item; null when its script has named none.</summary>
    public static string? OriginOf(PackageChange package, PatchFindings found) =>
        package.Origin ?? found.Applications?.FirstOrDefault(item => item.Name == package.Name)?.Origin;

    /// <summary>Lists the updates of a check that are not tested, each with the tested version that it may get; null for none.</summary>
    public IEnumerable<(string Name, string? Tested)> Untested(OperationRecord check, string system)
    {
        foreach (var package in check.Findings!.Packages)
        {
            if (NameOf(package, check) is not { } name || HasNoKnownVersion(package, check))
            {
                yield return (package.Name, null);
                continue;
            }

            var known = versions[(system, name)];
            if (known.Contains(package.To))
            {
                continue;
            }

            // A package manager refuses to go back. An image would, and run its old program on data that a newer one has migrated.
            var newest = known.LastOrDefault();
            var mayGoBack = HasDigests(check) && newest is not null && !IsOlder(package.From, newest, system, name);
            yield return (package.Name, mayGoBack ? null : newest);
        }
    }

    private bool IsOlder(string? running, string digest, string system, string image)
    {
        var older = new HashSet<string> { digest };
        var open = new Queue<string>(older);
        while (open.TryDequeue(out var newer))
        {
            foreach (var replaced in versions[(system, Before(image, newer))].Where(older.Add))
            {
                open.Enqueue(replaced);
            }
        }

        return running is not null && running != digest && older.Contains(running);
    }

    private static bool HasNoKnownVersion(PackageChange package, OperationRecord check) =>
        check.Findings!.Applications?.Any(item => item.Name == package.Name && item.State is ApplicationState.Unknown) is true
        && UpdateSourceKind.Of(check.Source).InstallsUnknownVersions;

    private static bool HasDigests(OperationRecord operation) => UpdateSourceKind.Of(operation.Source).VersionsAreDigests;

    // No image has a blank in its name.
    private static string Before(string image, string digest) => $"{image} before {digest}";

    private static string? NameOf(PackageChange package, OperationRecord operation)
    {
        if (!HasDigests(operation))
        {
            return PackagePattern.IsItem(package.Name) ? package.Name : null;
        }

        if (OriginOf(package, operation.Findings!) is not { Length: > 0 and <= LongestImage } image || image.Any(char.IsWhiteSpace))
        {
            return null;
        }

        return InFull(image);
    }

    /// <summary>Gives an image's name with registry and tag: nginx, library/nginx:latest and docker.io/nginx are one image.</summary>
    public static string InFull(string image)
    {
        var parts = image.Split('/').ToList();
        var hasRegistry = parts.Count > 1 && (parts[0].Contains('.') || parts[0].Contains(':') || parts[0] is "localhost");
        if (!hasRegistry)
        {
            parts.Insert(0, "docker.io");
        }

        if (parts[0] is "docker.io" or "index.docker.io" or "registry-1.docker.io")
        {
            parts[0] = parts.Count is 2 ? "docker.io/library" : "docker.io";
        }

        var name = string.Join('/', parts);
        return parts[^1].Contains(':') ? name : $"{name}:latest";
    }
}
