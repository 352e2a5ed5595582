using System.Globalization;

namespace NannyOrleans.Bench.Patch;

/// <summary>New versions of the containers' four packages, filled with random bytes, which no compression makes smaller.</summary>
internal sealed class LargeUpdates(LabHost host, Guests guests, int megabytes)
{
    private const string NewVersion = "99.0";
    private static readonly string[] Names = ["lab-db", "lab-slow", "lab-tls", "lab-web"];

    private const string MakeRepository = """
        set -e
        mkdir -p "$REPOSITORY"
        cd "$REPOSITORY"
        for name in $NAMES; do
            mkdir -p "../$name/DEBIAN" "../$name/usr/share/$name"
            head -c "$BYTES" /dev/urandom >"../$name/usr/share/$name/content"
            cp "$PROGRAM" "../$name/usr/share/$name/server"
            printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: bench\nDescription: bench\n' "$name" "$VERSION" \
                >"../$name/DEBIAN/control"
            chmod -R u=rwX,go=rX "../$name"
            dpkg-deb -Znone --root-owner-group --build "../$name" "${name}_${VERSION}_all.deb"
        done
        dpkg-scanpackages --multiversion . >Packages
        printf 'Date: %s\nSHA256:\n %.64s %s Packages\n' "$(LC_ALL=C date -Ru)" "$(sha256sum Packages)" "$(stat -c %s Packages)" >Release
        printf 'Label: Debian\nVersion: 13\nSuite: stable\n' >>Release # only updates of a stable release are reverted
        """;

    /// <summary>The directory of the repository.</summary>
    public string Repository { get; } = Path.Combine(guests.Directory, "repository");

    /// <summary>What one container has to download.</summary>
    public long BytesOfOne => Directory.GetFiles(Repository, "*.deb").Sum(path => new FileInfo(path).Length);

    private long ContentBytes => megabytes * 1_000_000L / Names.Length;

    public Task Make() => Publish(NewVersion, "/bin/sleep");

    /// <summary>Adds later versions whose program fails at once.</summary>
    public Task MakeBad() => Publish("100.0", "/bin/false");

    /// <summary>Every package has its new version and its content, by the container's own files.</summary>
    public void MustBeInstalled(int[] ids, string contender)
    {
        foreach (var id in ids)
        {
            var versions = guests.Status(id).ToDictionary();
            foreach (var name in Names)
            {
                var content = new FileInfo($"{host.LxcPath}/{id}/upper/usr/share/{name}/content");
                if (versions.GetValueOrDefault(name) is not NewVersion || !content.Exists || content.Length != ContentBytes)
                {
                    throw new InvalidOperationException($"{contender} has not installed {name} in container {id}.");
                }
            }
        }
    }

    /// <summary>No container has a new version.</summary>
    public void MustBePending(int[] ids)
    {
        if (ids.Any(id => guests.Status(id).Any(package => package.Value is NewVersion)))
        {
            throw new InvalidOperationException("The download has installed packages.");
        }
    }

    private Task<string> Publish(string version, string program) => Shell.Run(
        MakeRepository, host, ("REPOSITORY", Repository), ("NAMES", string.Join(' ', Names)), ("VERSION", version), ("PROGRAM", program),
        ("BYTES", ContentBytes.ToString(CultureInfo.InvariantCulture)));
}
